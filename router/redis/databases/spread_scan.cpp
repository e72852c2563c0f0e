#include "router/redis/databases/spread_scan.hpp"

#include "actors/base/sip_hash.hpp"
#include "router/redis/values/database.hpp"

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

// -- cursors

namespace {

constexpr auto cursor_mark_bits = 39U;
constexpr auto cursor_mark_mask = (std::uint64_t{1} << cursor_mark_bits) - 1;

constexpr auto remembered_cursors_max = std::size_t{4'096};
constexpr auto remembered_bytes_max = std::size_t{4} << 20;

} // namespace

// The mark 0 is the beginning of the slot.
std::uint64_t spread_cursor_of(const storage::scan_place& x) {
  const auto mark
    = x.key.empty() ? 0
                    : std::max<std::uint64_t>(1, sip_hash({}, x.key) & cursor_mark_mask);
  return std::uint64_t{x.in.value()} << cursor_mark_bits | mark;
}

std::optional<slot> slot_of_cursor(std::uint64_t cursor) {
  const auto number = cursor >> cursor_mark_bits;
  if (number >= storage::slot_count)
    return std::nullopt;
  return slot{static_cast<std::uint16_t>(number)};
}

std::uint64_t spread_cursors::remember(const storage::scan_place& x) {
  const auto result = spread_cursor_of(x);
  if (x.key.empty() || !keys_.emplace(result, x.key).second)
    return result;
  by_age_.push_back(result);
  bytes_ += x.key.size();
  while (by_age_.size() > remembered_cursors_max || bytes_ > remembered_bytes_max) {
    bytes_ -= keys_.extract(by_age_.front()).mapped().size();
    by_age_.pop_front();
  }
  return result;
}

std::optional<storage::scan_place> spread_cursors::find(std::uint64_t cursor) const {
  const auto in = *slot_of_cursor(cursor);
  if ((cursor & cursor_mark_mask) == 0)
    return storage::scan_place{in};
  const auto found = keys_.find(cursor);
  return found == keys_.end() ? std::nullopt
                              : std::optional{storage::scan_place{in, found->second}};
}

} // namespace troupe::router::redis
