#include "server/process/import_service.hpp"

#include <cstdint>
#include <utility>

#include "kv/batch.hpp"
#include "kv/imports/pieces.hpp"
#include "proa/transport/calls/call_codec.hpp"
#include "server/admin/call_kinds.hpp"
#include "server/replica/request_errors.hpp"

namespace proa::server {
namespace {

/// Pieces need no order from the replica, so each is a client of its own, above those of Redis.
constexpr std::uint64_t kFirstImportClient = std::uint64_t{1} << 62;

/// The name of the only command.
Result<std::string_view> import_command_of(ByteView body) {
  kv::Batch batch;
  PROA_TRY(batch.decode(body));
  if (batch.steps.size() != 1 || !batch.steps.front().command->name.starts_with("proa.import."))
    return refused(Errc::protocol_error, "the call has no piece of an import");
  return batch.steps.front().command->name;
}

Result<SharedBytes> import_answer(const Replica* replica, const Result<kv::Replies>& replies) {
  if (!replies) return fail(replies.error());
  if (replica == nullptr) return fail(Errc::shutdown, "the server stops");
  return CallWriter{}
      .u64(replica->status().store.all.keys)
      .u64(replica->stored_bytes())
      .u64(replica->memory_limit())
      .bytes(kv::encode(*replies))
      .take();
}

}  // namespace

void serve_imports(CallServer& server, const std::shared_ptr<Replica>& replica) {
  server.on(number_of(CallKind::import),
            [&server, weak = std::weak_ptr{replica}, client = kFirstImportClient](
                const CallHello& caller, SharedBytes body, CallRespond respond) mutable {
              const auto alive = weak.lock();
              if (alive == nullptr) return respond(fail(stopped_error()));
              const Result<std::string_view> name = import_command_of(body);
              if (!name) return respond(fail(name.error()));
              if (*name == kv::imports::kBeginCommand)
                server.log_request(caller, "begin an import");
              if (*name == kv::imports::kEndCommand) server.log_request(caller, "end the import");
              auto done = [weak,
                           respond = std::move(respond)](Result<kv::Replies> replies) mutable {
                respond(import_answer(weak.lock().get(), replies));
              };
              alive->write({.batch = std::move(body), .done = std::move(done), .client = client++});
            });
}

}  // namespace proa::server
