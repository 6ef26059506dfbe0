if(TARGET PkgConfig::isal)
  set(checksum checksum.cpp)
  set(isal PkgConfig::isal)
else()
  set(checksum checksum_without_isal.cpp)
  set(isal "")
endif()

proa_library(base
  LAYER   0
  HEADERS assert.hpp bounded_queue.hpp bytes.hpp checksum.hpp detail/ascii.hpp detail/byte_order.hpp
          detail/hex.hpp detail/noted_exception.hpp detail/prefetch.hpp detail/round_trip.hpp
          detail/table_crc.hpp error.hpp fn.hpp guarded.hpp
          host_port.hpp ids.hpp logger.hpp metrics.hpp metrics_sink.hpp random.hpp result.hpp time.hpp
  SOURCES assert.cpp bytes.cpp ${checksum} error.cpp hex.cpp host_port.cpp ids.cpp time.cpp
  TESTS   base_test.cpp host_port_test.cpp metrics_test.cpp round_trip_test.cpp
  LINK    Boost::headers ${isal})
proa_define_folders(metrics_test.cpp)
