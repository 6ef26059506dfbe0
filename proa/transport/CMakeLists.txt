proa_library(transport
  LAYER   3
  DEPS    base model port wire
  SOURCES calls/call_client.cpp calls/call_codec.cpp calls/call_connection.cpp calls/call_frames.cpp
          calls/call_server.cpp calls/leader_peer.cpp calls/peeked_stream.cpp calls/split_streams.cpp
          direct/direct_connection.cpp direct/direct_transport.cpp
          net/net_channel.cpp net/net_inbound.cpp net/net_peer.cpp net/net_transport.cpp net/snapshot_body.cpp
          net/snapshot_send.cpp
          streams/chunk_pool.cpp streams/receive_buffer.cpp streams/send_queue.cpp
  TESTS   calls/call_frames_test.cpp calls/calls_sim_test.cpp calls/calls_test.cpp calls/leader_peer_test.cpp
          calls/split_streams_test.cpp
          direct/direct_transport_test.cpp
          net/net_golden_test.cpp net/net_inbound_test.cpp net/net_parts_test.cpp net/net_peer_test.cpp
          net/net_sim_test.cpp net/net_snapshot_test.cpp net/pre_vote_support_test.cpp
  TEST_DEPS testing)
proa_define_folders(net/net_golden_test.cpp)
