// Boost.JSON itself, for builds without its compiled library.
#ifndef __clang__
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"  // about the union in its strings
#endif
#include <boost/json/src.hpp>
