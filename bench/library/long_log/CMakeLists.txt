# The time of a start with a long log.
proa_executable(long_log
  LAYER   11
  DEPS    node runtime store wire
  SOURCES long_log.cpp
  LINK    CLI11::CLI11 Boost::json)
