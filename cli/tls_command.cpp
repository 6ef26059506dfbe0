#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "cli/commands.hpp"
#include "cli/terminal/output.hpp"
#include "proa/base/host_port.hpp"
#include "proa/runtime/certificates.hpp"
#include "proa/runtime/tls.hpp"
#include "server/admin/identity.hpp"
#include "server/process/settings.hpp"

namespace proa::cli {
namespace {

namespace fs = std::filesystem;

constexpr Duration kDay = std::chrono::hours{24};
constexpr int kCaDays = 3650;
constexpr mode_t kPublic = 0644;
constexpr mode_t kSecret = 0600;

struct InitOptions {
  std::string directory = "proa-tls";
  std::string cluster = {};
  std::vector<std::string> operators = {};
  int days = 365;
  bool renew = false;
};

Failure file_error(const std::string& what, const std::string& path) {
  return refused(Errc::io_error, "cannot " + what + " " + path + ": " + std::strerror(errno));
}

/// Replaces the file in one step, so that a server never reads half of it.
Result<void> write_file(const std::string& path, const std::string& text, mode_t mode) {
  const std::string unfinished = path + ".new";
  ::unlink(unfinished.c_str());  // left by a run that was killed
  const int file = ::open(unfinished.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (file < 0) return file_error("create", unfinished);
  const bool written =
      ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
      ::fsync(file) == 0;
  if (!written) {
    const Failure why = file_error("write", unfinished);
    ::close(file);
    ::unlink(unfinished.c_str());
    return why;
  }
  ::close(file);
  if (std::rename(unfinished.c_str(), path.c_str()) != 0) return file_error("create", path);
  return {};
}

bool exists(const std::string& path) {
  std::error_code unknown;  // the next step then names the reason
  return fs::exists(path, unknown);
}

Result<std::string> read_file(const std::string& path) {
  std::ifstream file{path, std::ios::binary};
  std::ostringstream text;
  text << file.rdbuf();
  if (!file) return file_error("read", path);
  return text.str();
}

Result<void> make_directory(const std::string& path) {
  if (::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST) return {};
  return file_error("create the directory", path);
}

/// The CA of the directory, made at the first run.
Result<CertifiedKey> open_ca(const std::string& directory) {
  const std::string certificate = directory + "/ca.crt";
  const std::string key = directory + "/ca.key";
  CertifiedKey ca;
  if (exists(certificate) || exists(key)) {
    PROA_TRY(ca.certificate, read_file(certificate));
    PROA_TRY(ca.key, read_file(key));
    return ca;
  }
  PROA_TRY(ca, make_ca({.name = std::string{kProaCaName}, .valid_until = kCaDays * kDay}));
  PROA_TRY(write_file(key, ca.key, kSecret));
  PROA_TRY(write_file(certificate, ca.certificate, kPublic));
  line("new   " + certificate + " and ca.key, valid for " + std::to_string(kCaDays) + " days");
  return ca;
}

/// Its name, the host of its address and this machine, for commands that run beside it.
std::vector<std::string> hosts_of(const server::ListedServer& server, const std::string& host) {
  std::vector<std::string> hosts{host, "localhost", "127.0.0.1", "::1"};
  hosts.erase(std::remove(hosts.begin() + 1, hosts.end(), host), hosts.end());
  hosts.erase(std::remove(hosts.begin() + 1, hosts.end(), server.name), hosts.end());
  return hosts;
}

/// While a CA is replaced, the file has the other one, too.
bool has_ca(const std::string& path, const CertifiedKey& ca) {
  const auto trusted = read_file(path);
  return trusted && trusted->contains(ca.certificate);
}

/// The certificates that the flags ask for.
Result<std::vector<CertificateOptions>> wanted_by(const InitOptions& options) {
  std::vector<CertificateOptions> wanted;
  if (!options.cluster.empty() || options.operators.empty()) {
    const auto servers = server::parse_cluster(options.cluster);
    if (!servers) return refused(Errc::invalid_config, "--cluster: " + servers.error().detail);
    for (const server::ListedServer& server : *servers) {
      PROA_TRY(const HostPort address, parse_host_port(server.address.value));
      wanted.push_back({.name = server.name, .hosts = hosts_of(server, address.host)});
    }
  }
  for (const std::string& name : options.operators) {
    PROA_TRY(server::check_name(name));
    if (std::ranges::contains(wanted, name, &CertificateOptions::name))
      return refused(Errc::invalid_config, "--operator: the name " + name + " is given twice");
    wanted.push_back({.name = name, .hosts = {std::string{kOperatorHost}}});
  }
  return wanted;
}

Result<void> certify(CertificateOptions owner, const CertifiedKey& ca, const InitOptions& options) {
  if (owner.name.find_first_not_of('.') == std::string::npos)
    return refused(Errc::invalid_config, "no directory can be made for the name " + owner.name);
  const TlsOptions files = tls_files_in(options.directory + "/" + owner.name);
  const bool trusts_ca = has_ca(files.ca_file, ca);
  const bool trusts_other = !trusts_ca && exists(files.ca_file);
  if (!options.renew && exists(files.certificate_file)) {
    line("kept  " + files.certificate_file);
    if (trusts_other) {
      hint(files.ca_file + " lacks the CA of " + options.directory + ", so " + owner.name +
           " refuses new certificates. Put the earlier ca.crt and ca.key back, or add --renew");
    }
    return {};
  }
  owner.valid_until = options.days * kDay;
  PROA_TRY(const CertifiedKey made, make_server_certificate(ca, owner));
  PROA_TRY(make_directory(options.directory + "/" + owner.name));
  if (!trusts_ca) PROA_TRY(write_file(files.ca_file, ca.certificate, kPublic));
  if (trusts_other) line("new   " + files.ca_file + ", in place of another CA");
  PROA_TRY(write_file(files.key_file, made.key, kSecret));
  PROA_TRY(write_file(files.certificate_file, made.certificate, kPublic));
  line("new   " + files.certificate_file + " for " + owner.hosts.front() + ", valid for " +
       std::to_string(options.days) + " days");
  return {};
}

Exit init(const InitOptions& options) {
  const auto wanted = wanted_by(options);
  if (!wanted) return report(wanted.error());
  if (const auto made = make_directory(options.directory); !made) return report(made.error());
  const auto ca = open_ca(options.directory);
  if (!ca) return report(ca.error());
  for (const CertificateOptions& certificate : *wanted)
    if (const auto done = certify(certificate, *ca, options); !done) return report(done.error());
  line(
      "\nCopy the directory of each server to it, and give it to proa serve --tls.\n"
      "Keep ca.key away from the servers: with it a program can join the cluster.");
  return Exit::ok;
}

}  // namespace

void add_tls(CLI::App& app, Run& run) {
  CLI::App* const tls = app.add_subcommand("tls", "Make certificates for TLS between servers.");
  tls->require_subcommand(1);
  CLI::App* const command =
      tls->add_subcommand("init", "Make a CA and a certificate for each server that has none yet.");
  const auto options = std::make_shared<InitOptions>();
  command->add_option("DIR", options->directory, "where to write the files")->capture_default_str();
  command
      ->add_option("--cluster", options->cluster,
                   "the servers with their addresses, as for proa serve")
      ->type_name("N1=H1:7401,...");
  command
      ->add_option("--operator", options->operators,
                   "make a certificate for commands that run on another machine; may be repeated")
      ->type_name("NAME")
      ->allow_extra_args(false);
  command->add_option("--days", options->days, "how long the certificates are valid")
      ->type_name("N")
      ->capture_default_str()
      ->check(CLI::Range(1, kCaDays));
  command->add_flag("--renew", options->renew,
                    "make new certificates also for servers that have one");
  command->callback([&run, options] { run = [=] { return init(*options); }; });
}

}  // namespace proa::cli
