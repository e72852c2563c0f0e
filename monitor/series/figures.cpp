#include "monitor/series/figures.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <cmath>

namespace troupe::monitor {

void figure::add(const figure& x) {
  sum += x.sum;
  for (const auto& [bucket, n] : x.buckets)
    buckets[bucket] += n;
}

std::uint64_t figure::count() const {
  auto result = std::uint64_t{0};
  for (const auto& [bucket, n] : buckets)
    result += n;
  return result;
}

std::uint64_t figure::quantile(double q) const {
  TROUPE_ASSERT(q >= 0 && q <= 1);
  const auto wanted = std::max(1.0, std::ceil(q * static_cast<double>(count())));
  auto seen = std::uint64_t{0};
  for (const auto& [bucket, n] : buckets) {
    seen += n;
    if (static_cast<double>(seen) >= wanted)
      return histogram_layout::highest_of(bucket);
  }
  return 0;
}

// For the few hundred buckets of a histogram that has changed, this takes some microseconds.
figure figure_of(const histogram_snapshot& x) {
  auto result = figure{x.sum(), {}};
  const auto last = histogram_layout::bucket_of(x.max());
  auto before = std::uint64_t{0};
  for (std::size_t i = 0; i <= last; ++i) {
    const auto up_to = x.count_up_to(histogram_layout::highest_of(i));
    if (up_to > before)
      result.buckets.emplace(static_cast<std::uint32_t>(i), up_to - before);
    before = up_to;
  }
  return result;
}

void series_row::add(const series_row& x) {
  covered_ms += x.covered_ms;
  for (const auto& [key, value] : x.all)
    all[key].add(value);
}

} // namespace troupe::monitor
