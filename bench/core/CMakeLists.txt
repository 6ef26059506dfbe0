# The protocol alone, without disk, network and commands.
proa_executable(core_speed
  LAYER   11
  DEPS    core
  SOURCES core_speed.cpp
  LINK    CLI11::CLI11)
add_test(NAME bench.CoreCommits COMMAND core_speed --seconds 0.001)
