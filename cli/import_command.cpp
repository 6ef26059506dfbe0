#include "cli/commands.hpp"

namespace proa::cli {

void add_import(CLI::App&, Run&) {}

}  // namespace proa::cli
