#include "router/data/lost_replay.hpp"

#include "storage/model/families.hpp"

#include <cstddef>

namespace troupe::router {

using namespace storage;

std::vector<row_place> lost_replay::rows_of(const write_record& x) {
  auto result = std::vector<row_place>{};
  for (const auto& e : x.effects)
    if (!ends_family(e)) // Its owner is another row of the same record.
      result.push_back({{x.in, e.space}, e.key});
  return result;
}

std::optional<conditional_write> lost_replay::again(
  const write_record& x, lsn at,
  const std::vector<std::optional<std::uint64_t>>& versions) const {
  auto result = conditional_write{};
  const auto rows = rows_of(x);
  // The versions in the record show the version base of its slot. A record that only deletes
  // has none; then rows of a slot that has moved count as changed.
  auto unchanged_max = common_.value();
  for (const auto& e : x.effects)
    if (e.value && e.value->version >= at.value())
      unchanged_max = e.value->version - at.value() + common_.value();
  for (std::size_t i = 0; i < rows.size(); ++i) {
    auto condition = precondition{rows[i].key, is_absent{}, rows[i].in.space};
    if (versions[i]) {
      const auto own = own_.find(rows[i]);
      const auto is_own = own != own_.end() && own->second == *versions[i];
      if (*versions[i] > unchanged_max && !is_own)
        return std::nullopt;
      condition.what = has_version{*versions[i]};
    }
    result.when.push_back(std::move(condition));
  }
  result.effects = x.effects;
  result.reply = "written";
  result.refusal = "changed";
  return result;
}

void lost_replay::written(const write_record& x, std::uint64_t version) {
  for (const auto& e : x.effects)
    if (e.value)
      own_.insert_or_assign({{x.in, e.space}, e.key}, version);
}

} // namespace troupe::router
