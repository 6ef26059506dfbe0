# Optional: the library and its users build without prometheus-cpp.
if(NOT PROA_PROMETHEUS)
  return()
endif()

proa_library(prometheus
  LAYER   1
  DEPS    base
  SOURCES prometheus_sink.cpp recent_quantiles.cpp series.cpp
  LINK    PkgConfig::prometheus
  TESTS   prometheus_sink_test.cpp)
