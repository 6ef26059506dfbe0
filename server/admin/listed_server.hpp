#pragma once

#include "proa/founding/listed_server.hpp"

namespace proa::server {

using founding::ListedServer;
using founding::name_of;
using founding::to_string;

}  // namespace proa::server
