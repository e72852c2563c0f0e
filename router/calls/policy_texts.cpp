#include "router/calls/policy_texts.hpp"

#include "actors/base/bytes.hpp"

#include <cstddef>
#include <sstream>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

std::string policy_file_head(std::string_view body) {
  return fmt::format("troupe call policy 1 {:08x}\n", crc32c(as_bytes(body)));
}

} // namespace

// The registry passes versions on in their order, and a read returns the newest one. Versions can
// also go down, when a catalog was rebuilt, so they are compared only across sources.
bool policy_texts::accepts(std::string_view document, const entry& x) const {
  const auto held = all_.find(document);
  if (held == all_.end())
    return true;
  if (held->second.from == source::registry)
    return x.from == source::registry || x.version > held->second.version;
  return x.from == source::catalog || x.version >= held->second.version;
}

std::string policy_texts::encode() const {
  auto body = std::string{};
  for (const auto& [name, x] : all_)
    if (x.version > 0)
      body += fmt::format("{} {} {}\n{}\n", name, x.version, x.text.size(), x.text);
  return policy_file_head(body) + body;
}

expected<policy_texts> policy_texts::decode(std::string_view bytes) {
  const auto damaged = [] { return fail(ec::malformed, "the file is damaged"); };
  auto rest = bytes.substr(bytes.find('\n') + 1);
  if (!bytes.starts_with(policy_file_head(rest)))
    return damaged();
  auto result = policy_texts{};
  while (!rest.empty()) {
    const auto end = rest.find('\n');
    auto line = std::istringstream{std::string{rest.substr(0, end)}};
    auto name = std::string{};
    auto version = std::uint64_t{0};
    auto size = std::size_t{0};
    if (
      end == std::string_view::npos || !(line >> name >> version >> size)
      || size >= rest.size() - end - 1)
      return damaged();
    result.put(name, {version, std::string{rest.substr(end + 1, size)}});
    rest.remove_prefix(end + size + 2);
  }
  result.set_known();
  return result;
}

} // namespace troupe::apps
