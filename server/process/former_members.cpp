#include "server/process/former_members.hpp"

#include "proa/transport/calls/call_codec.hpp"
#include "server/process/checked_file.hpp"

namespace proa::server {
namespace {

constexpr const char* kFormerMembersFile = "former-members";

}  // namespace

Result<void> save_former_members(FileSystem& files, const std::string& directory,
                                 const Configuration& members, LogPosition last) {
  CallWriter fields;
  fields.u64(last.term.value).u64(last.index.value);
  for (const Server& server : members.servers)
    fields.server(server);
  return save_checked_file(files, directory, kFormerMembersFile, fields.take().view());
}

Result<Configuration> load_former_members(FileSystem& files, const std::string& directory,
                                          LogPosition last) {
  const auto body = load_checked_file(files, directory, kFormerMembersFile);
  if (!body && body.error().code != Errc::corrupt) return fail(body.error());
  if (body && !*body) return Configuration{};

  CallReader fields{body ? (*body)->view() : ByteView{}};
  const LogPosition recovered{.term = {fields.u64()}, .index = {fields.u64()}};
  Configuration members;
  while (!fields.at_end())
    members.servers.push_back(fields.server());
  if (fields.failed()) {
    return refused(Errc::corrupt, directory + "/" + kFormerMembersFile +
                                      " is damaged; make sure that no member of the cluster before "
                                      "the last recovery runs, then remove this file");
  }
  return last <= recovered ? members : Configuration{};
}

}  // namespace proa::server
