# What was released compiles unchanged, opens and is accepted (README.md of this folder).
add_library(released_programs OBJECT
  programs/counter.cpp programs/counter_six_parts.cpp programs/sim_counter.cpp
  programs/waiting_room.cpp programs/interop/cpp_peer/control.cpp programs/interop/cpp_peer/machine.cpp
  programs/interop/cpp_peer/main.cpp)
target_include_directories(released_programs BEFORE PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/programs)
target_link_libraries(released_programs PRIVATE proa::testing proa::runtime CLI11::CLI11 Boost::json)

add_executable(released_counter programs/counter.cpp)
target_link_libraries(released_counter PRIVATE proa::runtime)

proa_executable(stored_log
  LAYER   11
  DEPS    runtime store wire
  SOURCES log-kinds/stored_log.cpp)

# Each path of a public header that was released, in one source.
file(STRINGS ${PROJECT_SOURCE_DIR}/cmake/moved_headers.txt rows REGEX "^[^#]")
list(TRANSFORM rows REPLACE "^([^ ]+) .*" "#include <\\1>")
list(JOIN rows "\n" includes)
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/moved_headers.cpp CONTENT "${includes}\n")
target_sources(released_programs PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/moved_headers.cpp)

if(TARGET proa)
  find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
  foreach(suite CommandLine ExitCodes Settings StoredData)
    add_test(NAME released.${suite}
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/released_test.py
                     $<TARGET_FILE:proa> $<TARGET_FILE:released_counter> $<TARGET_FILE:stored_log>
                     ${suite})
    set_tests_properties(released.${suite} PROPERTIES TIMEOUT 300 RESOURCE_LOCK stored_addresses)
  endforeach()
endif()
