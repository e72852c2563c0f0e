#include "router/redis/databases/spread_scan.hpp"

#include "router/redis/values/database.hpp"
#include "storage/model/row_iterator.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace troupe::router::redis {

namespace {

constexpr auto spread_page_bytes_max = std::uint32_t{256} << 10;

} // namespace

spread_scan::spread_scan(std::span<const storage::slot_range> slots, std::string prefix)
    : prefix_{std::move(prefix)} {
  for (const auto& x : slots)
    for (int first = x.first.value(); first <= x.last.value();
         first += storage::scan_slots_max) {
      const auto last
        = std::min<int>(first + storage::scan_slots_max - 1, x.last.value());
      parts_.push_back(
        {storage::scan_place{slot{static_cast<std::uint16_t>(first)}},
         slot{static_cast<std::uint16_t>(last)}});
    }
}

void spread_scan::skip_to(const storage::scan_place& from) {
  std::erase_if(parts_, [&](const part& x) { return x.last < from.in; });
  if (!parts_.empty() && parts_.front().from < from)
    parts_.front().from = from;
}

std::vector<shard_request>
spread_scan::requests(std::size_t part_count, std::size_t key_count) {
  auto result = std::vector<shard_request>{};
  for (auto& x : parts_) {
    x.is_asked = x.from && x.keys.size() < key_count && result.size() < part_count;
    if (!x.is_asked)
      continue;
    const auto count
      = std::min<std::size_t>(key_count - x.keys.size(), storage::scan_rows_max);
    result.push_back(
      {x.from->in, storage::to_command(
                     {.space = storage::space::keys,
                      .last = x.last,
                      .prefix = prefix_,
                      .from = x.from->key,
                      .without_bytes = true,
                      .count_max = static_cast<std::uint32_t>(count),
                      .bytes_max = spread_page_bytes_max})});
  }
  return result;
}

error spread_scan::take(const std::vector<std::string>& replies) {
  auto reply = replies.begin();
  for (auto& x : parts_) {
    if (!std::exchange(x.is_asked, false))
      continue;
    auto page = storage::decode_page(*reply++);
    if (!page)
      return std::move(page.error());
    for (auto& [at, value] : page->rows)
      if (!is_database_row(at.in, at.key))
        x.keys.push_back({std::move(at), value.type, value.expire_at_ms != 0});
    x.from = std::move(page->next);
    if (x.from && is_database_row(x.from->in, x.from->key))
      x.from->key = storage::key_behind(database_row_prefix);
  }
  drop_ended();
  return {};
}

void spread_scan::drop_ended() {
  std::erase_if(parts_, [](const part& x) { return !x.from && x.keys.empty(); });
}

void spread_scan::move_in_order(std::vector<spread_key>& out, std::size_t count) {
  while (out.size() < count && !parts_.empty() && !parts_.front().keys.empty()) {
    auto& first = parts_.front();
    out.push_back(std::move(first.keys.front()));
    first.keys.pop_front();
    if (first.keys.empty() && !first.from)
      parts_.pop_front();
  }
}

std::vector<spread_key> spread_scan::take_all() {
  auto result = std::vector<spread_key>{};
  for (auto& x : parts_) {
    std::ranges::move(x.keys, std::back_inserter(result));
    x.keys.clear();
  }
  drop_ended();
  return result;
}

std::optional<storage::scan_place> spread_scan::next() const {
  if (parts_.empty())
    return std::nullopt;
  const auto& first = parts_.front();
  return first.keys.empty() ? first.from : std::optional{first.keys.front().at};
}

} // namespace troupe::router::redis
