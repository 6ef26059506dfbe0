# With this library in LD_PRELOAD, the syncs of a program take longer.
add_library(slow_sync MODULE slow_sync.cpp)
target_link_libraries(slow_sync PRIVATE proa_options)
set_target_properties(slow_sync PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
