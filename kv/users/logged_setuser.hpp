#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kv/commands/command_table.hpp"
#include "proa/base/result.hpp"

namespace proa::kv {

/// The arguments of a client's ACL SETUSER as the log gets them: passwords are hashes, and a
/// selector is one argument. It checks all that does not depend on the stored user, above all the
/// names of commands and categories, which differ between versions.
///
/// `default_hash`, unless empty, is the password that `default` has instead of `nopass`. A rule
/// that adds or removes a password of this user stores it first.
///
/// Errors: invalid_config; the detail is the error reply.
Result<std::vector<std::string>> logged_setuser(Args args, const CommandTable& commands,
                                                std::string_view default_hash = {});

}  // namespace proa::kv
