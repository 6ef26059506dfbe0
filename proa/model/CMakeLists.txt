proa_library(model
  LAYER   1
  DEPS    base
  HEADERS config.hpp configuration.hpp damage_advice.hpp entry.hpp hard_state.hpp log_summary.hpp
          long_work.hpp messages.hpp peer_progress.hpp protocol_events.hpp replaced_log.hpp snapshot_meta.hpp
  SOURCES config.cpp configuration.cpp entry.cpp long_work.cpp protocol_events.cpp
  TESTS   model_test.cpp)

# The tests of Proa run with the defaults of a release build.
if(NOT PROA_TESTS)
  target_compile_definitions(proa_model PRIVATE $<$<CONFIG:Debug>:PROA_CHECK_SNAPSHOTS>)
endif()
