#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kv/definitions.hpp"
#include "proa/base/bytes.hpp"
#include "proa/base/result.hpp"

// The payload of FUNCTION DUMP, as in Redis: for each library the byte 245 and its code as a string
// of RDB, in the frame of kv/rdb/dump_frame.hpp.

namespace proa::kv::scripts {

SharedBytes dump_libraries(const Definitions& definitions);
/// The code of each library. The detail of an error is the reply of Redis.
Result<std::vector<std::string>> codes_of_dump(std::string_view dump);

}  // namespace proa::kv::scripts
