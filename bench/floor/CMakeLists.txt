# The lower bound for replicated writes: the same system calls without Raft.
proa_executable(bare_write_path
  LAYER   11
  DEPS    wire
  SOURCES bare_write_path.cpp follower.cpp leader.cpp log_file.cpp probes.cpp report.cpp
          requests.cpp system.cpp
  LINK    Threads::Threads)

# The commands that are due at 0, 1, ... 50 ms, however long the rounds take.
add_test(NAME bench.PacedFloor
  COMMAND bare_write_path --probes 0 --paced yes --commands 1000 --at-least 50 --json /dev/stdout)
set_tests_properties(bench.PacedFloor PROPERTIES PASS_REGULAR_EXPRESSION "\"commits\": 51,")

# The cost of the loop: a turn, a message, a post and a timer, compared with epoll.
proa_executable(runtime_bench
  LAYER   11
  DEPS    runtime
  SOURCES runtime_bench.cpp system.cpp
  LINK    benchmark::benchmark)
