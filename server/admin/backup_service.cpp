#include "server/admin/backup_service.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "kv/store.hpp"
#include "proa/base/checksum.hpp"
#include "proa/transport/call_codec.hpp"

namespace proa::server {
namespace {

constexpr std::size_t kPieceBytes = std::size_t{1} << 20;
/// An upload whose client is gone is dropped after this time without a piece.
constexpr Duration kUploadPause = std::chrono::seconds{60};

Failure replaced(const char* what) {
  return refused(Errc::busy, std::string{"another "} + what + " has begun on this server, or the " +
                                 "leadership has changed; begin again");
}

Result<SharedBytes> next_piece(ByteSource& source) {
  std::vector<std::byte> piece(kPieceBytes);
  std::size_t filled = 0;
  while (filled < piece.size()) {
    PROA_TRY(const std::size_t count, source.read(std::span{piece}.subspan(filled)));
    if (count == 0) break;
    filled += count;
  }
  piece.resize(filled);
  return CallWriter{}.u32(crc32c(piece)).bytes(piece).take();
}

class PiecesSource final : public ByteSource {
 public:
  explicit PiecesSource(std::vector<SharedBytes> pieces) : pieces_(std::move(pieces)) {}
  Result<std::size_t> read(std::span<std::byte> buffer) override {
    while (at_ < pieces_.size() && offset_ == pieces_[at_].size()) {
      pieces_[at_++] = {};
      offset_ = 0;
    }
    if (at_ == pieces_.size()) return std::size_t{0};
    const std::size_t count = std::min(buffer.size(), pieces_[at_].size() - offset_);
    std::memcpy(buffer.data(), pieces_[at_].data() + offset_, count);
    offset_ += count;
    return count;
  }

 private:
  std::vector<SharedBytes> pieces_;
  std::size_t at_ = 0;
  std::size_t offset_ = 0;
};

/// Restores the state into a store of its own. Blocking.
Result<void> check_state(std::vector<SharedBytes> pieces) {
  PiecesSource source{std::move(pieces)};
  const Result<void> read = kv::Store{}.restore(source);
  if (read) return {};
  const Error& why = read.error();
  const bool is_newer = why.code == Errc::unsupported_protocol;
  return refused(is_newer ? Errc::unsupported_by_leader : Errc::corrupt,
                 "the leader cannot read the backup, and no data has changed: " +
                     why.detail.substr(0, why.detail.find("; ")) +
                     (is_newer ? "; update all servers to the version that wrote the backup"
                               : "; take another backup file"));
}

}  // namespace

BackupService::BackupService(std::shared_ptr<Runtime> runtime, Raft& raft,
                             std::shared_ptr<SnapshotStore> snapshots)
    : runtime_(std::move(runtime)),
      raft_(raft),
      snapshots_(std::move(snapshots)),
      lane_(runtime_->make_lane(Lane::snapshot)) {}

void BackupService::serve(CallServer& server) {
  const auto on = [&server, weak = weak_from_this()](CallKind kind, auto handle) {
    server.on(static_cast<std::uint8_t>(kind),
              [weak, handle](const CallHello&, const SharedBytes& body, CallRespond respond) {
                if (const auto self = weak.lock()) return handle(*self, body, std::move(respond));
                respond(refused(Errc::shutdown, "this server stops"));
              });
  };
  on(CallKind::snapshot, [](BackupService& self, const SharedBytes&, CallRespond respond) {
    self.take_snapshot(std::move(respond));
  });
  on(CallKind::backup, [](BackupService& self, const SharedBytes&, CallRespond respond) {
    self.begin_backup(std::move(respond));
  });
  on(CallKind::backup_piece, [](BackupService& self, const SharedBytes& body, CallRespond respond) {
    self.read_backup(body, std::move(respond));
  });
  on(CallKind::restore, [](BackupService& self, const SharedBytes& body, CallRespond respond) {
    respond(self.begin_upload(body));
  });
  on(CallKind::restore_piece,
     [](BackupService& self, const SharedBytes& body, CallRespond respond) {
       self.add_to_upload(body, std::move(respond));
     });
}

void BackupService::take_snapshot(CallRespond respond) {
  raft_.snapshot().then([respond = std::move(respond)](Result<SnapshotMeta> taken) mutable {
    if (!taken) return respond(fail(std::move(taken).error()));
    respond(CallWriter{}.u64(taken->last.index.value).take());
  });
}

// ---- Backup ----

// The barrier makes sure that this server still leads and has applied every acknowledged write.
void BackupService::begin_backup(CallRespond respond) {
  raft_.barrier().then(
      [weak = weak_from_this(), respond = std::move(respond)](Result<LogIndex> reached) mutable {
        const auto self = weak.lock();
        if (!reached) return respond(fail(std::move(reached).error()));
        if (self == nullptr) return respond(refused(Errc::shutdown, "this server stops"));
        self->raft_.snapshot().then(
            [weak, respond = std::move(respond)](Result<SnapshotMeta> taken) mutable {
              const auto again = weak.lock();
              const bool has_one = taken || taken.error().code == Errc::nothing_new_to_snapshot;
              if (!has_one) return respond(fail(std::move(taken).error()));
              if (again == nullptr) return respond(refused(Errc::shutdown, "this server stops"));
              again->open_newest(std::move(respond));
            });
      });
}

void BackupService::open_newest(CallRespond respond) {
  backup_ = std::make_shared<Backup>(Backup{.id = ++last_id_});
  lane_->post([backup = backup_, snapshots = snapshots_, runtime = runtime_,
               respond = std::move(respond)]() mutable {
    const auto open = [&]() -> Result<SharedBytes> {
      PROA_TRY(const std::vector<SnapshotMeta> all, snapshots->list());
      if (all.empty()) return fail(Errc::snapshot_not_found, "there is no snapshot");
      PROA_TRY(backup->snapshot, snapshots->open(all.front().id));
      const SnapshotMeta& meta = backup->snapshot.meta;
      return CallWriter{}
          .u64(backup->id)
          .u64(meta.last.term.value)
          .u64(meta.last.index.value)
          .u64(meta.size)
          .take();
    };
    runtime->loop().post(
        [respond = std::move(respond), answer = open()]() mutable { respond(std::move(answer)); });
  });
}

void BackupService::read_backup(const SharedBytes& body, CallRespond respond) {
  CallReader reader{body};
  const std::uint64_t id = reader.u64();
  if (backup_ == nullptr || backup_->id != id) return respond(replaced("backup"));
  lane_->post([backup = backup_, runtime = runtime_, respond = std::move(respond)]() mutable {
    ByteSource* const state = backup->snapshot.state.get();  // nullptr: the backup has failed
    Result<SharedBytes> piece =
        state != nullptr ? next_piece(*state) : Result<SharedBytes>{replaced("backup")};
    runtime->loop().post([respond = std::move(respond), piece = std::move(piece)]() mutable {
      respond(std::move(piece));
    });
  });
}

// ---- Restore ----

Result<SharedBytes> BackupService::begin_upload(const SharedBytes& body) {
  CallReader reader{body};
  SnapshotMeta meta;
  meta.last.term = {reader.u64()};
  meta.last.index = {reader.u64()};
  meta.size = reader.u64();
  PROA_TRY(reader.finish("a call to restore a backup"));
  upload_ = {.id = ++last_id_, .meta = std::move(meta)};
  drop_upload_later();
  return CallWriter{}.u64(upload_.id).take();
}

void BackupService::add_to_upload(const SharedBytes& body, CallRespond respond) {
  CallReader reader{body};
  const std::uint64_t id = reader.u64();
  const std::uint32_t checksum = reader.u32();
  const ByteView piece = reader.bytes();
  if (auto whole = reader.finish("a piece of a backup"); !whole)
    return respond(fail(std::move(whole).error()));
  if (id != upload_.id) return respond(replaced("restore"));
  if (crc32c(piece) != checksum || upload_.received + piece.size() > upload_.meta.size)
    return respond(fail(
        Errc::corrupt,
        "a piece of the backup arrived damaged, and no data has changed; run proa restore again"));
  upload_.received += piece.size();
  if (!piece.empty()) upload_.pieces.push_back(SharedBytes::copy_of(piece));
  if (upload_.received < upload_.meta.size) {
    drop_upload_later();
    return respond(SharedBytes{});
  }
  runtime_->cancel_timer(upload_timer_);
  check_and_restore(std::exchange(upload_, {}), std::move(respond));
}

// Raft replaces the log before the store reads the state, so a refusal by the store comes too late.
void BackupService::check_and_restore(Upload whole, CallRespond respond) {
  lane_->post([weak = weak_from_this(), runtime = runtime_, whole = std::move(whole),
               respond = std::move(respond)]() mutable {
    Result<void> checked = check_state(whole.pieces);
    runtime->loop().post([weak, checked = std::move(checked), whole = std::move(whole),
                          respond = std::move(respond)]() mutable {
      if (!checked) return respond(fail(std::move(checked).error()));
      const auto self = weak.lock();
      if (self == nullptr) return respond(refused(Errc::shutdown, "this server stops"));
      self->restore(std::move(whole), std::move(respond));
    });
  });
}

void BackupService::restore(Upload whole, CallRespond respond) {
  raft_.restore(std::move(whole.meta), std::make_unique<PiecesSource>(std::move(whole.pieces)))
      .then([respond = std::move(respond)](Result<void> done) mutable {
        if (!done) return respond(fail(std::move(done).error()));
        respond(SharedBytes{});
      });
}

void BackupService::drop_upload_later() {
  runtime_->cancel_timer(upload_timer_);
  upload_timer_ = runtime_->start_timer(runtime_->now() + kUploadPause, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->upload_ = {};
  });
}

}  // namespace proa::server
