#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/client/cluster_view.hpp"
#include "cli/commands.hpp"
#include "cli/terminal/output.hpp"
#include "proa/runtime/tls.hpp"

namespace proa::cli {

/// Flags for the certificate that a command shows to servers with TLS.
struct TlsFlags {
  std::optional<std::string> directory = {};
  std::string name = {};
  std::optional<TlsOptions> options() const;  ///< nothing: no encryption
};
void add_tls_flags(CLI::App& command, TlsFlags& flags);

/// Flags of every command that talks to a running cluster.
struct ClusterOptions {
  std::string endpoints = "127.0.0.1:7401";
  TlsFlags tls = {};
  bool json = false;
};
std::shared_ptr<ClusterOptions> add_cluster_options(CLI::App& command);

/// Takes a time above 0. `time` must outlive the parsing.
void add_time_option(CLI::App& command, const std::string& name, Duration& time,
                     const std::string& description);

std::vector<std::string> split_list(std::string_view text);  ///< at commas

/// Connects to the cluster, then runs `use(AdminClient&, const ClusterView&)`.
template <class Use>
Exit with_cluster(const ClusterOptions& options, Use use) {
  const auto client = AdminClient::create(split_list(options.endpoints), options.tls.options());
  if (!client) return report(client.error());
  const auto view = look_at_cluster(**client);
  if (!view) return report(view.error());
  return use(**client, *view);
}

}  // namespace proa::cli
