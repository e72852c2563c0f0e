#include "apps/redis/steps.hpp"

#include <algorithm>

namespace troupe::apps::redis {

namespace {

// Some milliseconds of a master. If these change, so must the identity of an import.
constexpr auto piece_count_max = std::size_t{2'048};
constexpr auto piece_bytes_max = std::size_t{256} << 10;

} // namespace

std::uint64_t held(std::int64_t expire_at_ms) {
  constexpr auto latest = static_cast<std::int64_t>(router::redis::held_expiry - 1);
  return router::redis::held_expiry
         + static_cast<std::uint64_t>(std::clamp<std::int64_t>(expire_at_ms, 1, latest));
}

bool value_cutter::add(const router::redis::value_item& x) {
  if (count_ == piece_count_max || items_.size() >= piece_bytes_max)
    cut(false);
  router::redis::put_item(items_, x);
  ++count_;
  return !failure_;
}

error value_cutter::finish() {
  if (count_ > 0)
    cut(true);
  return failure_;
}

void value_cutter::cut(bool is_last) {
  piece_.items = items_;
  piece_.is_last = is_last;
  if (!failure_)
    failure_ = (*to_)({in_, router::redis::piece_command(in_, piece_), count_});
  piece_.is_first = false;
  items_.clear();
  count_ = 0;
}

} // namespace troupe::apps::redis
