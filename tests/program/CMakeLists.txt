# Processes of the program, used as by people and scripts.
if(TARGET proa)
  find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
  set(with_jemalloc "")
  if(TARGET PkgConfig::proa_jemalloc)
    set(with_jemalloc Jemalloc)
  endif()
  foreach(suite CommandLine InvalidConfig RefusedStarts Signals FailingDisk FullDisk UnusualDisk
                Bootstrap MalformedBytes Connections Administration Recovery Backup Demo
                ${with_jemalloc})
    add_test(NAME program.${suite}
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/program_test.py
                     $<TARGET_FILE:proa> ${suite})
    set_tests_properties(program.${suite} PROPERTIES TIMEOUT 300
                         ENVIRONMENT "SANITIZERS=${PROA_SANITIZE}"
                         SKIP_REGULAR_EXPRESSION "no file system of its own here")
  endforeach()
  add_test(NAME program.ClientConnection
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/connection_test.py
                   $<TARGET_FILE:proa>)
  set_tests_properties(program.ClientConnection PROPERTIES TIMEOUT 300
                       ENVIRONMENT "SANITIZERS=${PROA_SANITIZE}")
  set(suites BlockedFiles Commands DamagedLog DamagedSnapshot Http Membership NewerCommand
             RepeatedRecovery Replacement Tls)
  set(scripts blocked_files commands damaged_log damaged_snapshot http membership newer_command
              recovery replacement tls)
  foreach(suite script IN ZIP_LISTS suites scripts)
    add_test(NAME program.${suite}
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py
                     $<TARGET_FILE:proa>)
    set_tests_properties(program.${suite} PROPERTIES TIMEOUT 300)
  endforeach()
  add_test(NAME program.SlowDisk
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/slow_disk_test.py
                   $<TARGET_FILE:proa> $<TARGET_FILE:slow_sync>)
  set_tests_properties(program.SlowDisk PROPERTIES TIMEOUT 300)
  foreach(suite AlertRules Dashboard)
    add_test(NAME program.${suite}
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/alerts_test.py
                     $<TARGET_FILE:proa> ${suite})
    set_tests_properties(program.${suite} PROPERTIES TIMEOUT 300
                         SKIP_REGULAR_EXPRESSION "promtool is not installed")
  endforeach()
endif()
