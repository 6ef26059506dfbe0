#include "kv/rdb/ziplist.hpp"

#include "kv/rdb/format.hpp"

namespace proa::kv::rdb {

Result<std::uint64_t> Ziplist::read_header() {
  PROA_TRY(read_frame());
  PROA_TRY(last_position_, bytes().little(4));
  return read_count();
}

Result<std::string> Ziplist::read_element() {
  constexpr std::uint64_t kLongPrevious = 254;
  const std::size_t start = position();
  PROA_TRY(std::uint64_t previous, bytes().little(1));
  if (previous > kLongPrevious) return damaged("a ziplist ends early");
  if (previous == kLongPrevious) {
    PROA_TRY(previous, bytes().little(4));
  }
  PROA_TRY(std::string element, read_content());
  if (previous != previous_bytes_ || at_end() != (start == last_position_))
    return damaged("a ziplist has a wrong link");
  previous_bytes_ = position() - start;
  return element;
}

Result<std::string> Ziplist::read_content() {
  PROA_TRY(const std::uint64_t form, bytes().big(1));
  if (form < 0x40) return text(form);
  if (form <= 0x80) {
    PROA_TRY(const std::uint64_t low, bytes().big(form == 0x80 ? 4 : 1));
    return text((form & 0x3F) << 8 | low);
  }
  if (form >= 0xF1 && form <= 0xFD) return std::to_string(form - 0xF1);
  if (form == 0xFE) return integer(1);
  if (form == 0xC0) return integer(2);
  if (form == 0xF0) return integer(3);
  if (form == 0xD0) return integer(4);
  if (form == 0xE0) return integer(8);
  return damaged("an element of a ziplist has an unknown form");
}

}  // namespace proa::kv::rdb
