# What a write costs in figures that do not depend on the speed of the machine.
set(cluster ${PROJECT_SOURCE_DIR}/bench/library/cluster_load)
set_source_files_properties(counted_calls.cpp PROPERTIES UNITY_GROUP counted)  # it replaces operator new
proa_executable(write_costs
  LAYER   11
  DEPS    node runtime store transport
  SOURCES write_costs.cpp counted_calls.cpp ${cluster}/process.cpp ${cluster}/server.cpp
  LINK    CLI11::CLI11 Boost::json)

# A sanitizer has allocations of its own.
if(NOT PROA_SANITIZE)
  proa_test(costs LAYER 11 DEPS runtime SOURCES counted_calls.cpp syncs_test.cpp)
  find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
  add_test(NAME costs.Writes
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/costs_test.py
                   $<TARGET_FILE:write_costs>)
  set_tests_properties(costs.Writes PROPERTIES TIMEOUT 900)
endif()
