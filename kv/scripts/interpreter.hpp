#pragma once

namespace proa::kv {

/// Runs scripts and functions, and keeps them compiled. Threads: one at a time.
class Interpreter {};

}  // namespace proa::kv
