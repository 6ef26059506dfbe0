#pragma once

#include <string_view>
#include <type_traits>

#include "proa/wire/frames.hpp"
#include "proa/wire/msgpack_reader.hpp"
#include "proa/wire/msgpack_writer.hpp"

namespace proa::wire {

bool read_value(MsgpackReader& in, Text& value);
inline bool read_value(MsgpackReader& in, bool& value) { return in.boolean(value); }
inline bool read_value(MsgpackReader& in, std::int64_t& value) { return in.signed_number(value); }
inline bool read_value(MsgpackReader& in, std::uint64_t& value) {
  return in.unsigned_number(value);
}

void write_value(MsgpackWriter& out, const Text& value);
inline void write_value(MsgpackWriter& out, bool value) { out.boolean(value); }
inline void write_value(MsgpackWriter& out, std::int64_t value) { out.signed_number(value); }
inline void write_value(MsgpackWriter& out, std::uint64_t value) { out.unsigned_number(value); }

inline bool read_own(MsgpackReader& in, Text& value) { return read_value(in, value); }
template <class Number>
bool read_own(MsgpackReader& in, std::optional<Number>& value) {
  return read_value(in, value.emplace());
}
inline void write_own(MsgpackWriter& out, const Text& value) { write_value(out, value); }
template <class Number>
void write_own(MsgpackWriter& out, const std::optional<Number>& value) {
  write_value(out, *value);
}

/// Reads the value of the field `name`, or skips it if the name is unknown. AppendDecoder reads
/// entries, which may arrive in pieces.
template <class Frame>
bool read_field(MsgpackReader& in, std::string_view name, Frame& frame) {
  bool is_known = false;
  bool is_read = false;
  Frame::visit(frame, [&]<class Value>(std::string_view field, Value& value) {
    if constexpr (!std::is_same_v<Value, EntryList>) {
      if (is_known || field != name) return;
      is_known = true;
      is_read = read_value(in, value);
    }
  });
  if (is_known) return is_read;
  RpcHeader::visit_own(frame.header, [&](std::string_view field, auto& value) {
    if (field != name) return;
    is_known = true;
    is_read = read_own(in, value);
  });
  return is_known ? is_read : in.skip();
}

template <class Frame>
bool read_frame(MsgpackReader& in, Frame& frame) {
  return read_struct(in, Frame::kDeclared,
                     [&](std::string_view name) { return read_field(in, name, frame); });
}

/// Writes a frame as a map. Calls `write_entries` for entries.
template <class Frame, class WriteEntries>
void write_frame(MsgpackWriter& out, const Frame& frame, WriteEntries&& write_entries) {
  std::size_t fields = Frame::kDeclared.size();
  RpcHeader::visit_own(frame.header,
                       [&](std::string_view, const auto& value) { fields += value ? 1 : 0; });
  out.map_header(fields);
  Frame::visit(frame, [&]<class Value>(std::string_view name, const Value& value) {
    out.key(name);
    if constexpr (std::is_same_v<Value, EntryList>) {
      write_entries(value);
    } else {
      write_value(out, value);
    }
  });
  RpcHeader::visit_own(frame.header, [&](std::string_view name, const auto& value) {
    if (!value) return;
    out.key(name);
    write_own(out, value);
  });
}

}  // namespace proa::wire
