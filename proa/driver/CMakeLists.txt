proa_library(driver
  LAYER   3
  DEPS    base model port core wire
  HEADERS applier.hpp call_forwarder.hpp calls.hpp command_forwarder.hpp command_queue.hpp deadline_timer.hpp
          driver.hpp errors.hpp follower_order.hpp fsm_call.hpp fsm_restore.hpp fsm_snapshot.hpp hard_state.hpp
          header_check.hpp inbox.hpp lane_task.hpp leader_link.hpp load_metrics.hpp log.hpp log_cache.hpp
          log_writer.hpp majority_first.hpp open_requests.hpp open_snapshot.hpp peer_link.hpp peer_links.hpp
          pending_callers.hpp
          pending_entries.hpp probe.hpp proposal.hpp proposal_batcher.hpp proposer.hpp queries.hpp read_ahead.hpp
          read_entries.hpp read_load.hpp resource_use.hpp round_gathering.hpp round_pausing.hpp round_sizes.hpp
          round_splitting.hpp round_times.hpp slow_writes.hpp snapshot_installer.hpp snapshot_pause.hpp
          snapshot_receiver.hpp snapshot_sender.hpp snapshot_taker.hpp state_copier.hpp state_metrics.hpp trials.hpp
          turn.hpp user_restore.hpp
  SOURCES applier.cpp call_forwarder.cpp command_forwarder.cpp command_queue.cpp driver.cpp driver_calls.cpp
          driver_followers.cpp driver_requests.cpp driver_stop.cpp errors.cpp fsm_call.cpp fsm_restore.cpp
          fsm_snapshot.cpp hard_state.cpp header_check.cpp inbox.cpp leader_link.cpp log_cache.cpp log_writer.cpp
          open_requests.cpp open_snapshot.cpp peer_link.cpp peer_links.cpp pending_callers.cpp pending_entries.cpp
          proposal_batcher.cpp proposer.cpp queries.cpp read_ahead.cpp read_entries.cpp round_gathering.cpp
          round_pausing.cpp round_splitting.cpp round_times.cpp slow_writes.cpp snapshot_installer.cpp
          snapshot_pause.cpp snapshot_receiver.cpp snapshot_sender.cpp snapshot_taker.cpp state_copier.cpp
          state_metrics.cpp trials.cpp user_restore.cpp
  TESTS   command_queue_test.cpp deadline_timer_test.cpp driver_calls_test.cpp driver_forwarding_test.cpp
          driver_installs_test.cpp driver_limits_test.cpp driver_restore_test.cpp driver_snapshots_test.cpp
          driver_slow_disk_test.cpp driver_test.cpp errors_test.cpp follower_order_test.cpp fsm_call_test.cpp
          fsm_restore_test.cpp fsm_snapshot_test.cpp hard_state_test.cpp header_check_test.cpp inbox_test.cpp
          lane_task_test.cpp log_cache_test.cpp majority_first_test.cpp metrics_test.cpp open_snapshot_test.cpp
          peer_link_test.cpp
          pending_callers_test.cpp pending_entries_test.cpp proposal_batcher_test.cpp queries_test.cpp
          read_ahead_test.cpp read_entries_test.cpp read_load_test.cpp round_gathering_test.cpp round_pausing_test.cpp
          round_splitting_test.cpp slow_writes_test.cpp snapshot_installer_test.cpp snapshot_pause_test.cpp
          snapshot_taker_test.cpp user_restore_test.cpp
  TEST_DEPS store testing)
