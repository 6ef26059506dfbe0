proa_executable(wal_campaign
  LAYER   11
  DEPS    store testing
  SOURCES wal_campaign.cpp wal_seed.cpp)

proa_executable(crash_exhaustion
  LAYER   11
  DEPS    store testing
  SOURCES crash_exhaustion.cpp exhaustion.cpp outcomes.cpp snapshot_traces.cpp
          stable_traces.cpp wal_traces.cpp)

proa_test(wal_threads
  LAYER   11
  DEPS    runtime store
  SOURCES wal_threads_test.cpp)
proa_define_folders(wal_threads_test.cpp)

# Under a sanitizer a run takes ten times as long.
if(PROA_SANITIZE)
  set(seeds 20)
  set(exhaustion_seconds 3000)
else()
  set(seeds 200)
  set(exhaustion_seconds 300)
endif()
add_test(NAME wal.campaign COMMAND wal_campaign --seeds ${seeds})
set_tests_properties(wal.campaign PROPERTIES TIMEOUT 300)
add_test(NAME wal.crash_exhaustion COMMAND crash_exhaustion)
set_tests_properties(wal.crash_exhaustion PROPERTIES TIMEOUT ${exhaustion_seconds})
