#include "cli/commands.hpp"

namespace proa::cli {

void add_export(CLI::App&, Run&) {}

}  // namespace proa::cli
