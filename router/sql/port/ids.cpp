#include "router/sql/port/ids.hpp"

#include <algorithm>

namespace troupe::router {

namespace {

constexpr std::uint64_t block_ids_max = 65'536;
constexpr std::size_t history_max = 64;

} // namespace

std::optional<std::uint64_t>
sql_id_block::take(std::uint64_t count, std::uint64_t above, time_point now) {
  if (above >= end_)
    return std::nullopt;
  next_ = std::max(next_, above + 1);
  if (count > 0 && (now - since_ >= life || count > end_ - next_))
    return std::nullopt;
  taken_ += count;
  next_ += count;
  return next_ - count;
}

std::uint64_t sql_id_block::wanted(std::uint64_t count, time_point now) const {
  if (count == 0 || now - since_ >= 2 * life)
    return count;
  const auto expected = now - since_ < life ? 2 * taken_ : taken_;
  return std::max(count, std::min(expected, block_ids_max));
}

void sql_id_block::granted(
  std::uint64_t first, std::uint64_t count, std::uint64_t used, time_point now) {
  if (first + count <= end_) // A later answer has come first.
    return;
  next_ = first + used;
  end_ = first + count;
  taken_ = used;
  since_ = now;
}

void sql_id_history::add(std::uint64_t id, std::uint64_t stamp) {
  all_.push_back({id, stamp});
  newest_ = std::max(newest_, stamp);
  if (all_.size() > history_max) {
    unknown_ = std::max(unknown_, all_.front().stamp);
    all_.pop_front();
  }
}

std::uint64_t sql_id_history::stamp_of(std::uint64_t value) const {
  const auto found = std::find_if(
    all_.rbegin(), all_.rend(), [value](const entry& x) { return x.id == value; });
  return found != all_.rend() ? found->stamp : value != 0 ? unknown_ : 0;
}

} // namespace troupe::router
