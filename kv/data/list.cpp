#include "kv/data/list.hpp"

namespace proa::kv {

std::string_view List::encoding() const {
  // Redis has one listpack up to 8 KiB. The reply must not depend on the shape of the tree.
  constexpr std::size_t kListpackBytesMax = 8192;
  std::size_t listpack_bytes = 7;
  for (Cursor element = at(0); element && listpack_bytes <= kListpackBytesMax; element.next())
    listpack_bytes += (*element).size() + 2;
  return listpack_bytes <= kListpackBytesMax ? "listpack" : "quicklist";
}

void List::save(PieceSink& sink) const {
  sink.add_number(size());
  for (Cursor element = at(0); element; element.next())
    sink.add(*element);
}

Result<List> List::load(PieceSource& source) {
  PROA_TRY(const std::uint64_t count, source.next_number());
  if (count == 0) return fail(Errc::corrupt, "a list is empty");
  List list;
  for (std::uint64_t i = 0; i < count; ++i) {
    PROA_TRY(const std::string_view element, source.next());
    list.push_back(element);
    PROA_TRY(source.expect_room(list.bytes()));
  }
  return list;
}

}  // namespace proa::kv
