#include <CLI/CLI.hpp>

#include "cli/commands.hpp"
#include "cli/terminal/output.hpp"
#include "server/process/version.hpp"

namespace proa::cli {

void add_version(CLI::App& app, Run& run) {
  const std::string version = std::string{"proa "} + server::kVersion;
  app.set_version_flag("--version", version, "Print the version and exit");
  app.add_subcommand("version", "Print the version.")->callback([&run, version] {
    run = [version] {
      line(version);
      return Exit::ok;
    };
  });
}

}  // namespace proa::cli
