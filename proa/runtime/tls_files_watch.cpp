#include "proa/runtime/detail/tls_files_watch.hpp"

#include <openssl/x509.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "proa/runtime/detail/asio_context.hpp"
#include "proa/runtime/detail/clock.hpp"
#include "proa/runtime/detail/tls_errors.hpp"

namespace proa::detail {
namespace {

constexpr Duration kPauseMin = std::chrono::milliseconds{100};  ///< between two reads
constexpr Duration kWarnBefore = std::chrono::hours{14 * 24};
constexpr Duration kWarnEvery = std::chrono::hours{24};

bool is_after(const ASN1_TIME* date, std::time_t time) {
  return ::ASN1_TIME_cmp_time_t(date, time) > 0;
}

bool is_valid_at(const X509* certificate, std::time_t time) {
  return !is_after(::X509_get0_notBefore(certificate), time) &&
         is_after(::X509_get0_notAfter(certificate), time);
}

}  // namespace

Result<std::shared_ptr<TlsFilesWatch>> TlsFilesWatch::begin(std::shared_ptr<AsioRuntime> runtime,
                                                            const TlsOptions& options) {
  std::shared_ptr<TlsFilesWatch> watch{new TlsFilesWatch{std::move(runtime), options}};
  PROA_TRY(TlsFiles files, read_tls_files(options));
  PROA_TRY(watch->use(std::move(files)));
  Fn<void()> start = [&watch] {
    watch->lane_ = watch->runtime_->make_lane(Lane::reader);
    watch->warn_before_end();
    watch->wait();
  };
  watch->runtime_->run_on_loop(start);
  return watch;
}

void TlsFilesWatch::stop() {
  stopped_ = true;
  runtime_->cancel_timer(timer_);
}

void TlsFilesWatch::wait() {
  if (stopped_) return;
  const Duration pause = std::max(options_.reload_every, kPauseMin);
  timer_ = runtime_->start_timer(runtime_->now() + pause, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->read();
  });
}

void TlsFilesWatch::read() {
  lane_->post([weak = weak_from_this(), options = options_, &loop = runtime_->loop()] {
    loop.post([weak, files = read_tls_files(options)]() mutable {
      if (const auto self = weak.lock()) self->take(std::move(files));
    });
  });
}

/// Files are replaced one after another. Until they fit together the old credentials stay in use.
void TlsFilesWatch::take(Result<TlsFiles> files) {
  wait();
  warn_before_end();
  if (files && *files == files_) return problem_.clear();
  const Result<void> used = files ? use(std::move(*files)) : fail(files.error());
  std::string problem = used ? std::string{} : used.error().detail;
  if (used) {
    runtime_->context().logger->log(
        LogLevel::info, "new connections use the changed " + options_.certificate_file +
                            ", which is valid until " +
                            text_of(::X509_get0_notAfter(credentials_->first_to_expire.get())));
  } else if (problem != problem_) {
    runtime_->context().logger->log(LogLevel::warn,
                                    "the changed certificates cannot be used: " + problem +
                                        "; the old ones stay in use until all files fit together");
  }
  problem_ = std::move(problem);
}

Result<void> TlsFilesWatch::use(TlsFiles files) {
  PROA_TRY(auto next, make_tls_credentials(options_, files));
  const std::time_t now = wall_time().unix_seconds;
  if (credentials_ && is_valid_at(credentials_->own, now) && !is_valid_at(next->own, now)) {
    return refused(Errc::invalid_config, options_.certificate_file + " is valid only from " +
                                             text_of(::X509_get0_notBefore(next->own)) + " to " +
                                             text_of(::X509_get0_notAfter(next->own)));
  }
  // Open connections would go on, so only the next restart or election would show the fault.
  if (const std::string why = credentials_ ? refusal_of_own(*next, options_) : ""; !why.empty()) {
    if (refusal_of_own(*credentials_, options_).empty())
      return refused(Errc::invalid_config, options_.certificate_file + ": " + why);
    runtime_->context().logger->log(
        LogLevel::warn, options_.certificate_file + " still fails a handshake with itself: " + why);
  }
  credentials_ = std::move(next);
  files_ = std::move(files);
  return {};
}

void TlsFilesWatch::warn_before_end() {
  if (runtime_->now() < next_warning_) return;
  const std::time_t now = wall_time().unix_seconds;
  const std::time_t soon = now + (kWarnBefore / std::chrono::seconds{1});
  const X509* const first = credentials_->first_to_expire.get();
  const ASN1_TIME* const end = ::X509_get0_notAfter(first);
  if (is_after(end, soon)) return;
  next_warning_ = runtime_->now() + kWarnEvery;
  const bool is_over = !is_after(end, now);
  const std::string of =
      first == credentials_->own ? "" : "the CA '" + common_name(first) + "' of ";
  runtime_->context().logger->log(
      LogLevel::warn, of + options_.certificate_file + (is_over ? " expired on " : " expires on ") +
                          text_of(end) + "; replace it, or the other servers refuse this one");
}

}  // namespace proa::detail
