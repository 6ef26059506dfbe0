# The files that stand in for ISA-L, OpenSSL and the compiled Boost.JSON. The linker takes them before those in
# the libraries, so a function without a substitute is a duplicate or missing.
proa_test(without_libraries
  LAYER   11
  DEPS    runtime
  SOURCES ${PROJECT_SOURCE_DIR}/proa/base/checksum_without_isal.cpp
          ${PROJECT_SOURCE_DIR}/proa/runtime/tls/without_tls.cpp
          ${PROJECT_SOURCE_DIR}/proa/store/format/boost_json.cpp
          without_libraries_test.cpp)
