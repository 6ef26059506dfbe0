if(NOT TARGET proa_cli)
  return()
endif()

proa_executable(proa
  LAYER   10
  DEPS    cli
  SOURCES main.cpp)

if(TARGET PkgConfig::jemalloc)
  target_sources(proa PRIVATE jemalloc_options.cpp)
  target_link_libraries(proa PRIVATE PkgConfig::jemalloc)
elseif(PROA_JEMALLOC AND NOT PROA_SANITIZE)
  message(STATUS "The program proa may keep several copies of its data in memory without jemalloc, which "
                 "pkg-config does not find (Debian: libjemalloc-dev)")
endif()
