proa_library(transport
  LAYER   3
  DEPS    base model port wire
  HEADERS call_client.hpp call_codec.hpp call_frames.hpp call_options.hpp call_server.hpp
          detail/awaited_stream.hpp detail/backoff.hpp detail/call_connection.hpp detail/chunk_pool.hpp
          detail/direct_connection.hpp detail/flush_list.hpp detail/make_room.hpp detail/net_channel.hpp
          detail/net_context.hpp detail/net_inbound.hpp detail/net_peer.hpp
          detail/pre_vote_support.hpp detail/receive_buffer.hpp detail/send_queue.hpp detail/snapshot_body.hpp
          detail/snapshot_send.hpp direct_transport.hpp leader_peer.hpp net_options.hpp net_transport.hpp
          peeked_stream.hpp split_streams.hpp
  SOURCES call_client.cpp call_codec.cpp call_connection.cpp call_frames.cpp call_server.cpp
          chunk_pool.cpp direct_connection.cpp direct_transport.cpp leader_peer.cpp net_channel.cpp
          net_inbound.cpp net_peer.cpp net_transport.cpp peeked_stream.cpp receive_buffer.cpp send_queue.cpp
          snapshot_body.cpp snapshot_send.cpp split_streams.cpp
  TESTS   call_frames_test.cpp calls_sim_test.cpp calls_test.cpp direct_transport_test.cpp leader_peer_test.cpp
          net_golden_test.cpp net_inbound_test.cpp net_parts_test.cpp net_peer_test.cpp
          net_sim_test.cpp net_snapshot_test.cpp pre_vote_support_test.cpp split_streams_test.cpp
  TEST_DEPS testing)
proa_define_folders(net_golden_test.cpp)
