# Server processes under SIGKILL and SIGSTOP. Unsynced writes are lost when a process is killed.
if(TARGET proa_cli)
  proa_executable(torture
    LAYER   11
    DEPS    cli testing
    SOURCES clients.cpp nemesis.cpp pipelined_counters.cpp torture.cpp
            ../redis/client_history.cpp ../redis/requests.cpp
    LINK    CLI11::CLI11)
  # The second shows that the first can find a lost write: its servers do not sync their logs.
  add_test(NAME torture.short
           COMMAND torture --program $<TARGET_FILE:proa> --rounds 3)
  add_test(NAME torture.without_syncs
           COMMAND torture --program $<TARGET_FILE:proa> --without-syncs --limit 60)
  set_tests_properties(torture.short torture.without_syncs PROPERTIES TIMEOUT 300 RUN_SERIAL ON)
endif()
