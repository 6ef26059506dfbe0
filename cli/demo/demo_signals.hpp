#pragma once

namespace proa::cli {

/// After this call the first SIGINT, SIGTERM or SIGHUP only asks the demo to end, so that it can
/// delete its data. A second one ends it at once.
void catch_signals_for_demo();

bool demo_is_asked_to_end();

}  // namespace proa::cli
