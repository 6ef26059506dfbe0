proa_library(founding
  LAYER   4
  DEPS    base model port transport
  SOURCES cluster_bootstrap.cpp listed_server.cpp membership.cpp
  TESTS   cluster_bootstrap_test.cpp
  TEST_DEPS testing)
