# What was released opens and is accepted (README.md of this folder).
proa_executable(stored_log
  LAYER   11
  DEPS    runtime store wire
  SOURCES log-kinds/stored_log.cpp)

if(TARGET proa)
  find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
  foreach(suite CommandLine ExitCodes Settings StoredData)
    add_test(NAME released.${suite}
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/released_test.py
                     $<TARGET_FILE:proa> $<TARGET_FILE:counter> $<TARGET_FILE:stored_log>
                     ${suite})
    set_tests_properties(released.${suite} PROPERTIES TIMEOUT 300 RESOURCE_LOCK stored_addresses)
  endforeach()
endif()
