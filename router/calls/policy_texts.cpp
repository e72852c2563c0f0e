#include "router/calls/policy_texts.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/containers.hpp"
#include "router/documents/catalog_copy.hpp"

#include <fmt/format.h>

namespace troupe::router {

namespace {

std::string policy_file_head(std::string_view body) {
  return fmt::format("troupe call policy 1 {:08x}\n", crc32c(as_bytes(body)));
}

} // namespace

// The registry passes versions on in their order, and a read returns the newest one. Versions can
// also go down, when a catalog was rebuilt, so they are compared only across sources.
bool policy_texts::accepts(std::string_view document, const entry& x) const {
  const auto* held = find_or_null(all_, document);
  if (held == nullptr)
    return true;
  if (held->from == source::registry)
    return x.from == source::registry || x.version > held->version;
  return x.from == source::catalog || x.version >= held->version;
}

std::string policy_texts::encode() const {
  auto entries = copied_entries{};
  for (const auto& [name, x] : all_)
    if (x.version > 0)
      entries[name] = {name, x.text, x.version};
  const auto body = print_entries(entries);
  return policy_file_head(body) + body;
}

expected<policy_texts> policy_texts::decode(std::string_view bytes) {
  const auto body = bytes.substr(bytes.find('\n') + 1);
  const auto entries = parse_entries(body);
  if (!entries || !bytes.starts_with(policy_file_head(body)))
    return fail(ec::malformed, "the file is damaged");
  auto result = policy_texts{};
  for (const auto& [name, x] : *entries)
    result.put(name, {x.version, x.value});
  result.set_known();
  return result;
}

} // namespace troupe::router
