#include "server/process/export_service.hpp"

#include <cstdint>
#include <string>
#include <utility>

#include "proa/base/checksum.hpp"
#include "proa/transport/calls/call_codec.hpp"
#include "server/admin/call_kinds.hpp"
#include "server/replica/exports.hpp"
#include "server/replica/request_errors.hpp"

namespace proa::server {
namespace {

class ExportService : public std::enable_shared_from_this<ExportService> {
 public:
  ExportService(std::shared_ptr<Runtime> runtime, std::weak_ptr<Replica> replica)
      : runtime_(std::move(runtime)), replica_(std::move(replica)) {}

  void begin(CallRespond respond) {
    const auto replica = replica_.lock();
    if (replica == nullptr) return respond(fail(stopped_error()));
    replica->await_acknowledged([weak = weak_from_this(), respond = std::move(respond)](
                                    const Result<void>& caught_up) mutable {
      const auto self = weak.lock();
      if (!caught_up) return respond(fail(caught_up.error()));
      respond(self == nullptr ? fail(stopped_error()) : self->open());
    });
  }

  void send_piece(ByteView body, CallRespond respond) {
    if (file_ == nullptr || CallReader{body}.u64() != number_) {
      return respond(refused(Errc::busy,
                             "another export has begun on this server, or this one "
                             "has paused for " +
                                 proa::to_string(Exports::kPauseMax) + "; begin again"));
    }
    runtime_->cancel_timer(timer_);
    file_->next([weak = weak_from_this(), number = number_,
                 respond = std::move(respond)](const Result<Export::Piece>& piece) mutable {
      if (const auto self = weak.lock(); self != nullptr && self->number_ == number)
        self->drop_after(piece && !piece->bytes.empty() ? Exports::kPauseMax : Duration{});
      if (!piece) return respond(fail(piece.error()));
      CallWriter answer;
      answer.u64(piece->keys_passed).u64(piece->keys).u32(crc32c(piece->bytes));
      respond(answer.bytes(piece->bytes).take());
    });
  }

 private:
  Result<SharedBytes> open() {
    const auto replica = replica_.lock();
    if (replica == nullptr) return fail(stopped_error());
    file_.reset();
    PROA_TRY(file_, replica->begin_export(kv::rdb::Contents::all));
    number_ = runtime_->seed();  // also after a restart no older client has it
    drop_after(Exports::kPauseMax);
    return CallWriter{}.u64(number_).take();
  }

  void drop_after(Duration time) {
    runtime_->cancel_timer(timer_);
    timer_ = runtime_->start_timer(runtime_->now() + time, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->file_.reset();
    });
  }

  std::shared_ptr<Runtime> runtime_;
  std::weak_ptr<Replica> replica_;
  std::unique_ptr<Export> file_ = {};
  std::uint64_t number_ = 0;
  TimerId timer_ = {};
};

}  // namespace

void serve_exports(CallServer& server, std::shared_ptr<Runtime> runtime,
                   const std::shared_ptr<Replica>& replica) {
  const auto service = std::make_shared<ExportService>(std::move(runtime), replica);
  server.on(number_of(CallKind::begin_export),
            [&server, service](const CallHello& caller, const SharedBytes&, CallRespond respond) {
              server.log_request(caller, "export the data");
              service->begin(std::move(respond));
            });
  server.on(number_of(CallKind::export_piece),
            [service](const CallHello&, const SharedBytes& body, CallRespond respond) {
              service->send_piece(body, std::move(respond));
            });
}

}  // namespace proa::server
