#include "kv/definitions.hpp"

#include "kv/integer.hpp"

namespace proa::kv {

std::uint64_t users_version_of(const Hash& users) {
  const auto field = users.empty() ? std::nullopt : users.find(kUsersVersionName, {});
  return field ? static_cast<std::uint64_t>(parse_integer(field->value).value_or(0)) : 0;
}

Definitions::All Definitions::none() {
  All all;
  all.fill(std::make_shared<const Hash>());
  return all;
}

std::optional<std::string_view> Definitions::find(Defined kind, std::string_view name) const {
  return of(kind)->find(name, {}).transform([](const Hash::Field& one) { return one.value; });
}

void Definitions::set(Defined kind, std::string_view name, std::string_view text) {
  Hash texts = *of(kind);
  texts.set({.name = name, .value = text}, {});
  replace(kind, std::move(texts));
}

bool Definitions::erase(Defined kind, std::string_view name) {
  Hash texts = *of(kind);
  if (!texts.erase(name, {})) return false;
  replace(kind, std::move(texts));
  return true;
}

void Definitions::replace(Defined kind, Hash texts) {
  bytes_ += texts.bytes() - of(kind)->bytes();
  all_[std::to_underlying(kind)] = std::make_shared<const Hash>(std::move(texts));
}

}  // namespace proa::kv
