#pragma once

#include <string>

#include "proa/base/host_port.hpp"
#include "kv/level1/data_commands.hpp"

namespace proa::server {

struct Session;

// Commands that this server answers without the replica. Each writes its reply to the session.

// About the connection.
void run_auth(Session& session, Arguments arguments);
void run_echo(Session& session, Arguments arguments);
void run_hello(Session& session, Arguments arguments);
void run_ping(Session& session, Arguments arguments);
void run_quit(Session& session, Arguments arguments);
void run_reset(Session& session, Arguments arguments);
void run_select(Session& session, Arguments arguments);
void run_unwatch(Session& session, Arguments arguments);

// CLIENT.
void run_client_getname(Session& session, Arguments arguments);
void run_client_getredir(Session& session, Arguments arguments);
void run_client_id(Session& session, Arguments arguments);
void run_client_info(Session& session, Arguments arguments);
void run_client_kill(Session& session, Arguments arguments);
void run_client_list(Session& session, Arguments arguments);
void run_client_on_off(Session& session, Arguments arguments);  ///< NO-EVICT and NO-TOUCH
void run_client_pause(Session& session, Arguments arguments);
void run_client_reply(Session& session, Arguments arguments);
void run_client_setinfo(Session& session, Arguments arguments);
void run_client_setname(Session& session, Arguments arguments);
void run_client_unblock(Session& session, Arguments arguments);
void run_client_unpause(Session& session, Arguments arguments);

// COMMAND and CONFIG.
void run_command(Session& session, Arguments arguments);
void run_command_count(Session& session, Arguments arguments);
void run_command_docs(Session& session, Arguments arguments);
void run_command_getkeys(Session& session, Arguments arguments);  ///< also GETKEYSANDFLAGS
void run_command_info(Session& session, Arguments arguments);
void run_command_list(Session& session, Arguments arguments);
void run_config_get(Session& session, Arguments arguments);
void run_config_resetstat(Session& session, Arguments arguments);
void run_config_rewrite(Session& session, Arguments arguments);
void run_config_set(Session& session, Arguments arguments);

// About the server.
void run_bgsave(Session& session, Arguments arguments);
void run_info(Session& session, Arguments arguments);
void run_lastsave(Session& session, Arguments arguments);
void run_latency_doctor(Session& session, Arguments arguments);
void run_latency_graph(Session& session, Arguments arguments);
void run_latency_histogram(Session& session, Arguments arguments);
void run_latency_reset(Session& session, Arguments arguments);
void run_memory_doctor(Session& session, Arguments arguments);
void run_role(Session& session, Arguments arguments);
void run_save(Session& session, Arguments arguments);
void run_slowlog_get(Session& session, Arguments arguments);
void run_time(Session& session, Arguments arguments);
void run_wait(Session& session, Arguments arguments);

void run_help(Session& session, Arguments arguments);     ///< lists the subcommands
void reply_empty(Session& session, Arguments arguments);  ///< an empty array
void reply_ok(Session& session, Arguments arguments);
void reply_zero(Session& session, Arguments arguments);

/// Splits host:port. Returns an empty host and port 0 for an empty or malformed address.
HostPort parts_of(const std::string& address);

}  // namespace proa::server
