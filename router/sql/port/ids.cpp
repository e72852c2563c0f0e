#include "router/sql/port/ids.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr std::uint64_t block_ids_max = 65'536;
constexpr std::size_t history_max = 64;

} // namespace

std::optional<std::uint64_t>
id_block::take(std::uint64_t count, std::uint64_t above, time_point now) {
  if (above >= end_)
    return std::nullopt;
  next_ = std::max(next_, above + 1);
  if (count > 0 && (now - since_ >= life || count > end_ - next_))
    return std::nullopt;
  taken_ += count;
  next_ += count;
  return next_ - count;
}

std::uint64_t id_block::wanted(std::uint64_t count, time_point now) const {
  if (count == 0 || now - since_ >= 2 * life)
    return count;
  const auto expected = now - since_ < life ? 2 * taken_ : taken_;
  return std::max(count, std::min(expected, block_ids_max));
}

void id_block::granted(
  std::uint64_t first, std::uint64_t count, std::uint64_t used, time_point now) {
  if (first + count <= end_) // A later answer has come first.
    return;
  next_ = first + used;
  end_ = first + count;
  taken_ = used;
  since_ = now;
}

bool id_claim::contests(const slots_by_id& ids) const {
  return std::ranges::any_of(ids, [this](const auto& x) {
    const auto same = given.find(x.first);
    const auto range = generated.lower_bound(x.first);
    return (same != given.end() && same->second != x.second)
           || (range != generated.end() && range->second <= x.first);
  });
}

std::shared_ptr<id_claim> table_ids::add_claim() {
  std::erase_if(claims, [](const auto& x) { return x.expired(); });
  auto result = std::make_shared<id_claim>();
  claims.emplace_back(result);
  return result;
}

bool table_ids::contests(const slots_by_id& ids) const {
  return !ids.empty() && std::ranges::any_of(claims, [&ids](const auto& x) {
    return !x.expired() && x.lock()->contests(ids);
  });
}

std::map<std::string, std::string> id_look_ups(
  const sharding_map& map, std::string_view database, std::string_view table,
  const slots_by_id& ids, std::string_view index, std::string_view lock) {
  const auto* layout = map.find(database, table);
  const auto* column = layout != nullptr ? layout->id_column() : nullptr;
  if (column == nullptr)
    return {};
  auto lists = std::map<std::uint32_t, std::string>{}; // By slot.
  for (const auto& [id, slot] : ids)
    lists[slot] += column->is_unsigned
                     ? fmt::format(",{}", id)
                     : fmt::format(",{}", static_cast<std::int64_t>(id));
  auto result = std::map<std::string, std::string>{};
  const auto slots = map.find(database)->slots;
  for (auto i = std::uint32_t{0}; i < slots; ++i) {
    auto others = std::string{};
    for (const auto& [slot, list] : lists)
      if (slot != i)
        others += list;
    if (others.empty())
      continue;
    const auto schema = slot_schema(database, i, slots);
    auto& text = result[std::string{map.group_of(schema)}];
    // A scan would lock other rows, too.
    text += fmt::format(
      "{0}(SELECT {1} FROM {2}.{3} FORCE INDEX ({4}) WHERE {1} IN ({5}) {6})",
      text.empty() ? "" : " UNION ALL ", quoted_name(column->name), quoted_name(schema),
      quoted_name(table), quoted_name(index), others.substr(1), lock);
  }
  for (auto& x : result)
    x.second += " LIMIT 1";
  return result;
}

sql_error duplicate_id(std::string_view id, std::string_view index) {
  return {1062, "23000", fmt::format("Duplicate entry '{}' for key '{}'", id, index)};
}

void id_history::add(std::uint64_t id, std::uint64_t stamp) {
  all_.push_back({id, stamp});
  newest_ = std::max(newest_, stamp);
  if (all_.size() > history_max) {
    unknown_ = std::max(unknown_, all_.front().stamp);
    all_.pop_front();
  }
}

std::uint64_t id_history::stamp_of(std::uint64_t value) const {
  const auto found = std::find_if(
    all_.rbegin(), all_.rend(), [value](const entry& x) { return x.id == value; });
  return found != all_.rend() ? found->stamp : value != 0 ? unknown_ : 0;
}

} // namespace troupe::sql
