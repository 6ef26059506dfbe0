# How fast the campaign of tests/sim is, at a load that does not change.
set(campaign ${PROJECT_SOURCE_DIR}/tests/sim)
proa_executable(simulator_speed
  LAYER   11
  DEPS    testing
  SOURCES simulator_speed.cpp ${campaign}/campaign.cpp ${campaign}/oracle.cpp ${campaign}/plan.cpp
          ${campaign}/reloader.cpp ${campaign}/restarter.cpp ${campaign}/restorer.cpp)
