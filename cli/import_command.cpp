#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "cli/cluster_options.hpp"
#include "cli/import/imports.hpp"
#include "kv/limits.hpp"

namespace proa::cli {
namespace {

struct ImportOptions {
  std::shared_ptr<ClusterOptions> cluster = {};
  std::string source = {};
  bool flush = false;
  bool merge = false;
  bool finish = false;
  bool writers_stopped = false;
  bool abort = false;
  bool status = false;
  std::string password_file = {};
  ClientTls tls = {};
  std::string spool = "/var/tmp";
  Duration timeout = std::chrono::minutes{5};

  kv::imports::PresentKeys present_keys() const {
    using kv::imports::PresentKeys;
    if (flush) return PresentKeys::flush;
    return merge ? PresentKeys::keep : PresentKeys::refuse;
  }
};

Result<std::string> source_password(const ImportOptions& options) {
  constexpr std::size_t kPasswordBytesMax = 4096;
  if (options.password_file.empty()) {
    const char* const variable = std::getenv("PROA_SOURCE_PASSWORD");
    return std::string{variable != nullptr ? variable : ""};
  }
  std::ifstream file{options.password_file};
  std::array<char, kPasswordBytesMax + 1> first_line = {};
  if (!file.getline(first_line.data(), first_line.size())) {
    return refused(Errc::invalid_config, "cannot read a password from " + options.password_file +
                                             "; it must be its first line, of at most 4096 bytes");
  }
  const std::string_view password{first_line.data()};
  return std::string{password.substr(0, password.find('\r'))};
}

Result<SourceAddress> source_of(const ImportOptions& options, std::string_view url) {
  PROA_TRY(SourceAddress source, parse_source_url(url));
  if (source.password.empty()) {
    PROA_TRY(source.password, source_password(options));
  }
  if (source.tls) {
    source.tls = options.tls;
  } else if (!options.tls.ca_file.empty() || !options.tls.certificate_file.empty()) {
    return refused(Errc::invalid_config, "the URL of the source has no TLS; write rediss://");
  }
  return source;
}

/// Runs `work(const ImportJob&)`, which returns the last line of the output.
template <class Work>
Exit with_import(const ImportOptions& options, ImportDisplay& display, Work work) {
  display.end_line();
  return with_cluster(*options.cluster, [&](AdminClient& client, const ClusterView& view) {
    for (const MemberView& member : view.members) {
      const bool runs =
          member.status && member.status->phase == server::ServerStatus::Phase::running;
      if (!runs || member.status->level >= kv::kLevel) continue;
      return report(Exit::refused, member.server.id.value + " runs a version without imports",
                    "upgrade all servers");
    }
    PieceSender sender{client, display, options.timeout};
    const Result<std::string> done =
        work(ImportJob{sender, display, options.present_keys(), options.spool, options.timeout});
    display.end_line();
    if (!done) return report_import_error(done.error());
    line(*done);
    return Exit::ok;
  });
}

Exit run_file_import(const ImportOptions& options) {
  ImportDisplay display{/*as_json=*/false};
  const Result<ImportFile> file = ImportFile::open(options.source);
  if (!file) return report_import_error(file.error());
  const Result<FilePlan> plan = plan_file(*file, display);
  display.end_line();
  if (!plan) return report_import_error(plan.error());
  return with_import(options, display, [&](const ImportJob& job) -> Result<std::string> {
    PROA_TRY(import_file(job, *file, *plan));
    if (!options.cluster->json) {
      return "imported " + file->name() + ": " + grouped(plan->keys) + " keys, " +
             grouped(plan->libraries) + " libraries of functions";
    }
    return boost::json::serialize(boost::json::object{{"done", "imported"},
                                                      {"file", file->name()},
                                                      {"keys", plan->keys},
                                                      {"libraries", plan->libraries}});
  });
}

std::string ending_text(const ImportOptions& options, const ImportProgress& last) {
  const std::string done{name_of(last.phase)};
  if (options.cluster->json) {
    return boost::json::serialize(
        boost::json::object{{"done", done}, {"source", last.source}, {"offset", last.offset}});
  }
  return done + " the import of " + last.source +
         (last.phase == ImportProgress::Phase::finished
              ? "; the cluster has all its data, and takes writes"
              : "; the cluster keeps what has arrived, and takes writes");
}

Exit run_server_import(const ImportOptions& options) {
  if (options.merge) {
    return report(Exit::usage, "--merge needs a file: the writes of a server rely on its own keys",
                  "import into an empty cluster, or add --flush");
  }
  const Result<SourceAddress> source = source_of(options, options.source);
  if (!source) return report(source.error());
  ImportDisplay display{options.cluster->json};
  return with_import(options, display, [&](const ImportJob& job) -> Result<std::string> {
    PROA_TRY(follow_server(job, *source));
    return ending_text(options, *job.sender.overtaken_by());
  });
}

Result<std::string> finish_import(const ImportOptions& options, const ImportJob& job) {
  PROA_TRY(const ImportState state, job.sender.look());
  const ImportProgress& last = state.progress;
  if (last.phase == ImportProgress::Phase::finished) return ending_text(options, last);
  if (!state.is_under_way())
    return import_refusal("no import is under way; begin one with: proa import redis://HOST:PORT");
  if (!state.problem.empty()) return cannot_go_on(last, state.problem);
  if (last.phase != ImportProgress::Phase::following) {
    return import_refusal("the cluster has not loaded all of " + last.source +
                          "; wait for proa import, or run it again if it has ended");
  }
  PROA_TRY(const SourceAddress source,
           source_of(options, options.source.empty() ? last.source : options.source));
  PROA_TRY(finish_following(job, source, options.writers_stopped));
  return ending_text(options, job.sender.committed());
}

Result<std::string> abort_import(const ImportOptions& options, const ImportJob& job) {
  PROA_TRY(const ImportState state, job.sender.look());
  if (state.progress.phase != ImportProgress::Phase::aborted) {
    if (!state.is_under_way()) return import_refusal("no import is under way");
    PROA_TRY(job.sender.end(ImportProgress::Phase::aborted));
  }
  return ending_text(options, job.sender.committed());
}

Result<std::string> import_status(const ImportOptions& options, const ImportJob& job) {
  PROA_TRY(const ImportState state, job.sender.look());
  const ImportProgress& last = state.progress;
  const std::string phase{state.problem.empty() ? name_of(last.phase) : "failed"};
  if (options.cluster->json) {
    return boost::json::serialize(boost::json::object{{"phase", phase},
                                                      {"source", last.source},
                                                      {"loaded_keys", last.keys},
                                                      {"offset", last.offset},
                                                      {"problem", state.problem}});
  }
  if (last.phase == ImportProgress::Phase::none)
    return std::string{"this cluster has had no import"};
  return phase + ": " + last.source + ", " + grouped(last.keys) + " keys loaded, at offset " +
         grouped(last.offset) + (state.problem.empty() ? "" : "\n" + state.problem);
}

Exit run_import(const ImportOptions& options) {
  if (options.finish || options.abort || options.status) {
    ImportDisplay display{/*as_json=*/false};
    return with_import(options, display, [&](const ImportJob& job) {
      if (options.finish) return finish_import(options, job);
      return options.abort ? abort_import(options, job) : import_status(options, job);
    });
  }
  if (options.source.empty())
    return report(Exit::usage, "SOURCE is missing", "name an RDB file, or redis://HOST:PORT");
  std::error_code unknown;
  const bool is_url =
      looks_like_url(options.source) && !std::filesystem::exists(options.source, unknown);
  return is_url ? run_server_import(options) : run_file_import(options);
}

void add_source_flags(CLI::App& command, ImportOptions& options) {
  command
      .add_option("--source-password-file", options.password_file,
                  "has the password of the source; or set PROA_SOURCE_PASSWORD")
      ->type_name("FILE");
  command
      .add_option("--source-ca", options.tls.ca_file,
                  "CAs of the source's certificate (those of the system)")
      ->type_name("FILE");
  CLI::Option* const certificate =
      command.add_option("--source-cert", options.tls.certificate_file, "to show to the source")
          ->type_name("FILE");
  CLI::Option* const key =
      command.add_option("--source-key", options.tls.key_file, "of that certificate")
          ->type_name("FILE");
  certificate->needs(key);
  key->needs(certificate);
  command.add_option("--spool", options.spool, "holds the source's snapshot and waiting writes")
      ->type_name("DIR")
      ->envname("TMPDIR")
      ->capture_default_str();
}

}  // namespace

void add_import(CLI::App& app, Run& run) {
  CLI::App* const command = app.add_subcommand(
      "import", "Load an RDB file of Redis or Valkey, or follow such a server as its replica.");
  const auto options = std::make_shared<ImportOptions>();
  options->cluster = add_cluster_options(*command);
  // A list, since the error of CLI11 for a further argument would show its password.
  const auto sources = std::make_shared<std::vector<std::string>>();
  CLI::Option* const source = command->add_option(
      "SOURCE", *sources, "one RDB file, or redis[s]://[USER:PASSWORD@]HOST:PORT");
  CLI::Option* const flush =
      command->add_flag("--flush", options->flush, "first delete all keys and functions");
  CLI::Option* const merge =
      command->add_flag("--merge", options->merge, "keep the keys that the file lacks")
          ->excludes(flush);
  CLI::Option* const finish =
      command
          ->add_flag("--finish", options->finish,
                     "switch over: stop the source's writes, fetch the last ones, take writes")
          ->excludes(flush, merge);
  command
      ->add_flag("--writers-stopped", options->writers_stopped,
                 "no program writes to the source any more, so leave its settings alone")
      ->needs(finish);
  CLI::Option* const abort =
      command->add_flag("--abort", options->abort, "end the import with the data that has arrived")
          ->excludes(source, flush, merge, finish);
  command->add_flag("--status", options->status, "show how far the import is")
      ->excludes(source, flush, merge, finish, abort);
  add_source_flags(*command, *options);
  add_time_option(*command, "--timeout", options->timeout,
                  "how long to wait for a cluster or source that is gone, such as 30s (5m)");
  command->callback([&run, options, sources] {
    if (!sources->empty()) options->source = sources->front();
    run = [options, sources] {
      if (sources->size() <= 1) return run_import(*options);
      return report(Exit::usage, "there is more than one SOURCE", "import one after the other");
    };
  });
}

}  // namespace proa::cli
