# The lower bound for replicated writes: the same system calls without Raft.
proa_executable(bare_write_path
  LAYER   11
  SOURCES bare_write_path.cpp follower.cpp leader.cpp log_file.cpp system.cpp
  LINK    CLI11::CLI11)

# The commands that are due at 0, 1, ... 50 ms, however long the rounds take.
add_test(NAME bench.PacedBareWritePath
  COMMAND bare_write_path --data ${CMAKE_CURRENT_BINARY_DIR} --paced --clients 1000 --seconds 0.05)
set_tests_properties(bench.PacedBareWritePath PROPERTIES PASS_REGULAR_EXPRESSION "\"commits\": 51,")
