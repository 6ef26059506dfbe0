#include "cli/program.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <span>
#include <string>
#include <vector>

#include "cli/commands.hpp"
#include "cli/terminal/output.hpp"
#include "server/process/nearest_word.hpp"

namespace proa::cli {
namespace {

/// Reports the first word that should be a command but is not. False: each one is.
bool report_unknown_command(const CLI::App& app, std::span<char* const> words) {
  const CLI::App* at = &app;
  for (const std::string_view word : words) {
    std::vector<std::string> names;
    for (const CLI::App* const command : at->get_subcommands({}))
      names.push_back(command->get_name());
    if (names.empty() || word.starts_with('-')) return false;
    const auto found = std::ranges::find(names, word);
    if (found != names.end()) {
      at = at->get_subcommand(*found);
      continue;
    }
    const std::vector<std::string_view> known{names.begin(), names.end()};
    const std::string nearest{server::nearest_word(word, known)};
    report(Exit::usage, "'" + std::string{word} + "' is not a command",
           nearest.empty() ? "see proa --help" : "did you mean " + nearest + "?");
    return true;
  }
  return false;
}

}  // namespace

int run_program(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // a write beyond the limit on file sizes then returns an error
  CLI::App app{"A replicated key-value store that speaks the Redis protocol."};
  app.name("proa");
  app.require_subcommand(1);
  Run run;
  add_demo(app, run);
  add_serve(app, run);
  add_status(app, run);
  add_verify(app, run);
  add_member(app, run);
  add_recover(app, run);
  add_leader(app, run);
  add_backup(app, run);
  add_import(app, run);
  add_export(app, run);
  add_tls(app, run);
  add_version(app, run);
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& help) {
    return app.exit(help);
  } catch (const CLI::ParseError& error) {
    const std::span words{argv, static_cast<std::size_t>(argc)};
    if (report_unknown_command(app, words.subspan(1))) return static_cast<int>(Exit::usage);
    report(Exit::usage, error.what());
    hint("see proa --help or proa COMMAND --help");
    return static_cast<int>(Exit::usage);
  }
  return static_cast<int>(run());
}

}  // namespace proa::cli
