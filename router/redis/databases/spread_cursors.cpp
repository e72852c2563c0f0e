#include "router/redis/databases/spread_cursors.hpp"

#include "actors/base/sip_hash.hpp"

#include <algorithm>

namespace troupe::router::redis {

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
