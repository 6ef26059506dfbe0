#pragma once

#include <array>
#include <span>

#include "kv/commands/command.hpp"

// Each function returns the rows of the file with its name.

namespace proa::kv {

std::span<const Command> bitmap_commands();
std::span<const Command> counter_commands();
std::span<const Command> database_commands();
std::span<const Command> definition_commands();
std::span<const Command> draft_commands();
std::span<const Command> dump_commands();
std::span<const Command> expiry_commands();
std::span<const Command> function_commands();
std::span<const Command> geo_commands();
std::span<const Command> hash_commands();
std::span<const Command> hash_deadline_commands();
std::span<const Command> hyperloglog_commands();
std::span<const Command> import_commands();
std::span<const Command> key_commands();
std::span<const Command> list_commands();
std::span<const Command> message_commands();
std::span<const Command> script_commands();
std::span<const Command> set_commands();
std::span<const Command> settings_commands();
std::span<const Command> slot_commands();
std::span<const Command> sort_commands();
std::span<const Command> sorted_set_combining_commands();
std::span<const Command> sorted_set_commands();
std::span<const Command> sorted_set_range_commands();
std::span<const Command> stream_claim_commands();
std::span<const Command> stream_commands();
std::span<const Command> stream_group_commands();
std::span<const Command> stream_info_commands();
std::span<const Command> string_commands();
std::span<const Command> user_commands();
std::span<const Command> watch_commands();

inline constexpr std::array kFamilies = {&bitmap_commands,        &counter_commands,
                                         &database_commands,      &definition_commands,
                                         &draft_commands,         &dump_commands,
                                         &expiry_commands,        &function_commands,
                                         &geo_commands,           &hash_commands,
                                         &hash_deadline_commands, &hyperloglog_commands,
                                         &import_commands,        &key_commands,
                                         &list_commands,          &message_commands,
                                         &script_commands,        &set_commands,
                                         &settings_commands,      &slot_commands,
                                         &sort_commands,          &sorted_set_combining_commands,
                                         &sorted_set_commands,    &sorted_set_range_commands,
                                         &stream_claim_commands,  &stream_commands,
                                         &stream_group_commands,  &stream_info_commands,
                                         &string_commands,        &user_commands,
                                         &watch_commands};

}  // namespace proa::kv
