proa_test(wire_golden
  LAYER   11
  DEPS    wire
  SOURCES golden.cpp golden.hpp tolerance_test.cpp transcripts_test.cpp vectors_test.cpp
  LINK    Boost::json OpenSSL::Crypto)
proa_define_folders(golden.cpp)
