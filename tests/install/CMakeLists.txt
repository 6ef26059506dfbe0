# Projects of their own that use Proa, in each way that docs/library/start.md describes. Not with sanitizers:
# each project would need the same options.
if(PROA_SANITIZE OR NOT PROA_INSTALL)
  return()
endif()

find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
foreach(suite Installed Embedded)
  add_test(NAME install.${suite}
           COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/install_test.py
                   ${PROJECT_BINARY_DIR} ${suite})
  set_tests_properties(install.${suite} PROPERTIES TIMEOUT 300)
endforeach()

# The service may do little besides its work: 0 is best, 100 worst. Debian 12 and later can check a file.
find_program(SYSTEMD_ANALYZE systemd-analyze)
if(SYSTEMD_ANALYZE AND TARGET proa)
  add_test(NAME install.Service COMMAND ${SYSTEMD_ANALYZE} security --offline=true --threshold=20
           ${PROJECT_BINARY_DIR}/packaging/proa.service)
endif()
