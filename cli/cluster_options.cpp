#include "cli/cluster_options.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdlib>

#include "server/process/settings.hpp"

namespace proa::cli {

std::optional<TlsOptions> TlsFlags::options() const {
  // CLI11 skips an empty variable. It must not turn TLS off: tls_stream_layer refuses it.
  if (!directory && std::getenv("PROA_TLS") == nullptr) return {};
  TlsOptions options = tls_files_in(directory.value_or(""));
  options.server_name = name;
  return options;
}

void add_tls_flags(CLI::App& command, TlsFlags& flags) {
  command
      .add_option_function<std::string>(
          "--tls", [&flags](const std::string& path) { flags.directory = path; },
          "directory with ca.crt, tls.crt and tls.key, if the servers use TLS")
      ->type_name("DIR")
      ->envname("PROA_TLS");
  command.add_option("--tls-name", flags.name, "name that the certificates of all servers have")
      ->type_name("NAME")
      ->envname("PROA_TLS_NAME");
}

std::shared_ptr<ClusterOptions> add_cluster_options(CLI::App& command) {
  auto options = std::make_shared<ClusterOptions>();
  command
      .add_option("--endpoint", options->endpoints,
                  "servers of the cluster, by their address in --cluster; the first that answers "
                  "with the members is used")
      ->type_name("HOST:PORT,...")
      ->envname("PROA_ENDPOINT")
      ->capture_default_str();
  add_tls_flags(command, options->tls);
  command.add_flag("--json", options->json, "print JSON");
  return options;
}

void add_time_option(CLI::App& command, const std::string& name, Duration& time,
                     const std::string& description) {
  const auto what_is_wrong = [](const std::string& text) -> std::string {
    const Result<Duration> given = server::parse_duration(text);
    if (!given) return given.error().detail;
    return *given == Duration{} ? "it must be above 0" : "";
  };
  command
      .add_option_function<std::string>(
          name, [&time](const std::string& text) { time = *server::parse_duration(text); },
          description)
      ->type_name("TIME")
      ->check(what_is_wrong);
}

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> items;
  while (!text.empty()) {
    const std::string_view item = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), item.size() + 1));
    if (!item.empty()) items.emplace_back(item);
  }
  return items;
}

}  // namespace proa::cli
