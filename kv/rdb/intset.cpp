#include "kv/rdb/intset.hpp"

#include "kv/rdb/format.hpp"

namespace proa::kv::rdb {

Result<std::uint64_t> Intset::read_header() {
  PROA_TRY(width_, bytes().little(4));
  if (width_ != 2 && width_ != 4 && width_ != 8) return damaged("an intset has a wrong width");
  return bytes().little(4);
}

}  // namespace proa::kv::rdb
