proa_library(port
  LAYER   2
  DEPS    base model
  HEADERS applied.hpp byte_pipe.hpp byte_source.hpp call_port.hpp file_system.hpp fsm.hpp future.hpp log_store.hpp
          query.hpp read_all.hpp response_codec.hpp runtime.hpp snapshot_store.hpp stable_store.hpp stream_layer.hpp transport.hpp
          value_codec.hpp value_fsm.hpp
  SOURCES byte_pipe.cpp future.cpp read_all.cpp value_fsm.cpp
  TESTS   future_test.cpp read_all_test.cpp value_fsm_test.cpp
  LINK    Threads::Threads)
