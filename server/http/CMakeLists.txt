proa_library(server_http
  LAYER   7
  DEPS    base model port transport
  SOURCES http_connection.cpp http_message.cpp http_server.cpp
  LINK    Boost::headers
  TESTS   http_server_test.cpp
  TEST_DEPS testing)
