if(NOT TARGET proa_cli)
  return()
endif()

proa_executable(proa
  LAYER   10
  DEPS    cli
  SOURCES main.cpp)

if(TARGET PkgConfig::proa_jemalloc)
  target_sources(proa PRIVATE jemalloc_options.cpp)
  target_link_libraries(proa PRIVATE PkgConfig::proa_jemalloc)
endif()
