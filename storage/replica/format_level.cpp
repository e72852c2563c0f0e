#include "storage/replica/format_level.hpp"

#include "storage/replica/membership.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

constexpr auto later_version_remedy = std::string_view{"; run the later version again"};

/// Returns the latest level that all members support; 0 while one was not heard.
std::uint32_t common_format(const replica_state& s) {
  auto result = s.self.format_max;
  for (const auto& x : s.config().members) {
    if (x.replica == s.id())
      continue;
    const auto found = s.master->peers.find(x.replica);
    result
      = std::min(result, found == s.master->peers.end() ? 0 : found->second.format_max);
  }
  return result;
}

/// Whether the shard has had no other master, and no other level. Records of epoch 1 are those
/// that it was created with.
bool is_being_founded(const replica_state& s) {
  return s.config().format == 1 && s.log.epoch_at(before(s.master->start)) == epoch{1};
}

} // namespace

void raise_format(turn& t) {
  auto& m = *t.s.master;
  const auto common = common_format(t.s);
  if (common <= t.s.config().format) {
    m.newer_format_since.reset();
    return;
  }
  if (!m.newer_format_since)
    m.newer_format_since = t.now;
  const auto is_due = t.now >= *m.newer_format_since + t.s.self.format_after
                      || (t.s.self.format_at_founding && is_being_founded(t.s));
  if (!is_due || !may_change_config(t))
    return;
  auto next = t.s.config();
  next.format = common;
  change_config(t, std::move(next));
}

void raise_first_format(turn& t) {
  if (t.s.self.format_at_founding && is_being_founded(t.s))
    raise_format(t);
}

bool demand_format(turn& t, std::uint32_t level) {
  if (t.s.config().format >= level)
    return true;
  if (common_format(t.s) < level)
    return false;
  if (may_change_config(t)) {
    auto next = t.s.config();
    next.format = level;
    change_config(t, std::move(next));
  }
  return true;
}

std::optional<std::string> unsupported_format(const replica_state& s, const record& x) {
  const auto* config = x.get_if<shard_config>();
  return config != nullptr ? unsupported_format(s, *config) : std::nullopt;
}

std::optional<std::string>
unsupported_format(const replica_state& s, const shard_config& x) {
  if (x.format <= s.self.format_max)
    return std::nullopt;
  return "the shard has format level " + std::to_string(x.format)
         + ", and this program supports only " + std::to_string(s.self.format_max)
         + std::string{later_version_remedy};
}

bool needs_later_version(std::string_view why) {
  return why.ends_with(later_version_remedy);
}

} // namespace troupe::storage
