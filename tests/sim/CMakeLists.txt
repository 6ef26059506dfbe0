proa_executable(sim_campaign
  LAYER   11
  DEPS    testing
  SOURCES campaign.cpp coverage_tally.cpp oracle.cpp plan.cpp reloader.cpp replay.cpp restarter.cpp
          restorer.cpp sim_campaign.cpp tally.cpp)

proa_test(coverage_tally
  LAYER   11
  DEPS    testing
  SOURCES coverage_tally.cpp coverage_tally_test.cpp)
foreach(target sim_campaign coverage_tally_test)
  target_compile_definitions(${target}
    PRIVATE PROA_COVERAGE="${CMAKE_CURRENT_SOURCE_DIR}/coverage.txt")
endforeach()

proa_test(oracle
  LAYER   11
  DEPS    testing
  SOURCES oracle.cpp oracle_test.cpp)

proa_test(half_open_sim
  LAYER   11
  DEPS    testing
  SOURCES half_open_sim_test.cpp oracle.cpp)

proa_test(snapshot_sim
  LAYER   11
  DEPS    testing
  SOURCES oracle.cpp snapshot_sim_test.cpp)

proa_test(tape_sim
  LAYER   11
  DEPS    testing
  SOURCES campaign.cpp oracle.cpp plan.cpp reloader.cpp replay.cpp restarter.cpp restorer.cpp
          tape_sim_test.cpp)
target_compile_definitions(tape_sim_test PRIVATE PROA_TAPES="${CMAKE_CURRENT_SOURCE_DIR}/tapes")

# Each seed runs twice and has to leave the same trace. Under a sanitizer a run takes ten times as
# long.
if(PROA_SANITIZE)
  set(seeds 20)
else()
  set(seeds 200)
endif()
add_test(NAME sim.campaign COMMAND sim_campaign --seeds ${seeds} --twice)
set_tests_properties(sim.campaign PROPERTIES TIMEOUT 1200)
