#pragma once

#include <cstddef>
#include <deque>
#include <future>
#include <optional>
#include <string>

#include "cli/client/admin_client.hpp"
#include "cli/import/import_display.hpp"
#include "cli/import/import_state.hpp"
#include "kv/imports/pieces.hpp"

namespace proa::cli {

/// Sends the pieces of an import to the leader, several at a time. After an error it asks the
/// cluster for its progress, and sends the later pieces again. Blocking. Threads: one.
///
/// Errors of all functions: import_refusal; not_leader, no piece was committed for `patience`.
class PieceSender {
 public:
  PieceSender(AdminClient& client, ImportDisplay& display, Duration patience);

  /// Asks the cluster. The next piece continues this state; open pieces are forgotten.
  Result<ImportState> look();
  /// `batch_of` makes the piece for the move to `next`. Waits while too many pieces are open.
  Result<void> send(ImportProgress next, Fn<SharedBytes(kv::imports::Move)> batch_of);
  Result<void> send_progress(ImportProgress next);  ///< a piece without data
  /// These two wait for the commit. `end` fails if another import has replaced that of look().
  Result<void> begin(ImportProgress first, kv::imports::PresentKeys present);
  Result<void> end(ImportProgress::Phase phase);
  Result<void> take_answers();  ///< those that have arrived
  Result<void> flush();
  /// Without open pieces: fails if another process has moved the progress.
  Result<void> check_progress();

  bool is_idle() const { return open_.empty(); }
  const ImportProgress& committed() const { return state_.progress; }
  /// After an error: the progress that another process has stored, if that was the cause.
  const std::optional<ImportProgress>& overtaken_by() const { return overtaken_by_; }

 private:
  struct Open {
    ImportProgress next = {};
    SharedBytes batch = {};
    std::future<Result<SharedBytes>> answer = {};
  };

  Result<ImportState> ask_once(const SharedBytes& batch);
  Result<ImportState> ask(const SharedBytes& batch);
  Result<void> pause_after(const Error& error);
  void start(Open& piece);
  Result<void> settle_first();
  Result<void> send_again();
  Result<void> accept(ImportState state);

  AdminClient& client_;
  ImportDisplay& display_;
  Duration patience_;
  std::uint64_t run_;
  std::optional<ServerAddress> leader_ = {};
  ImportState state_ = {};
  std::deque<Open> open_ = {};
  std::size_t open_bytes_ = 0;
  std::optional<Instant> failing_since_ = {};
  std::optional<ImportProgress> overtaken_by_ = {};
};

}  // namespace proa::cli
