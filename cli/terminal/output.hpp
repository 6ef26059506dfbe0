#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/terminal/exit.hpp"
#include "proa/base/error.hpp"

namespace proa::cli {

/// Writes `error: ... [code]` and `hint: ...` to standard error. The hint is the part of
/// Error::detail after its last semicolon, or else a general one for the code. Returns the exit
/// code.
Exit report(const Error& error);
Exit report(const Error& error, Exit exit);
/// The same without an Error.
Exit report(Exit exit, std::string_view sentence, std::string_view advice = {});
/// For the error of a call that changes the cluster: Exit::unknown_outcome if the change may have
/// been made. `advice` is the hint for that case.
Exit report_change(const Error& error, std::string_view advice);
/// For an error of ClusterView::find.
Exit report_not_found(const Error& error);
void hint(std::string_view text);
/// Writes `warning: ...` to standard error.
void warn(std::string_view text);
/// Whether the user types yes. False, too, without a terminal or another input.
bool asks_for_yes();
/// Writes a line to standard output.
void line(std::string_view text);
/// For a command whose only result is its output: Exit::failed if a line could not be written. A
/// reader that has closed its pipe has got what it wanted.
Exit unless_output_is_lost(Exit exit);

/// Aligns the columns, with two spaces between them.
std::string table(const std::vector<std::vector<std::string>>& rows);
/// Groups of three digits: `184 223`.
std::string grouped(std::uint64_t number);

}  // namespace proa::cli
