# Processes of the program, used as by people and scripts.
if(TARGET proa)
  find_package(Python3 COMPONENTS Interpreter REQUIRED)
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
  add_test(NAME program.Commands
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py
                   $<TARGET_FILE:proa>)
  set_tests_properties(program.Commands PROPERTIES TIMEOUT 300)
  add_test(NAME program.ClientConnection
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/connection_test.py
                   $<TARGET_FILE:proa>)
  set_tests_properties(program.ClientConnection PROPERTIES TIMEOUT 300
                       ENVIRONMENT "SANITIZERS=${PROA_SANITIZE}")
  add_test(NAME program.Tls
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tls_test.py $<TARGET_FILE:proa>)
  set_tests_properties(program.Tls PROPERTIES TIMEOUT 300)
  add_test(NAME program.Http
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/http_test.py $<TARGET_FILE:proa>)
  set_tests_properties(program.Http PROPERTIES TIMEOUT 300)
  add_test(NAME program.Membership
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/membership_test.py
                   $<TARGET_FILE:proa>)
  set_tests_properties(program.Membership PROPERTIES TIMEOUT 300)
  add_test(NAME program.NewerCommand
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/newer_command_test.py
                   $<TARGET_FILE:proa>)
  set_tests_properties(program.NewerCommand PROPERTIES TIMEOUT 300)
  foreach(suite AlertRules Dashboard)
    add_test(NAME program.${suite}
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/alerts_test.py
                     $<TARGET_FILE:proa> ${suite})
    set_tests_properties(program.${suite} PROPERTIES TIMEOUT 300
                         SKIP_REGULAR_EXPRESSION "promtool is not installed")
  endforeach()
endif()
