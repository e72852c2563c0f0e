/// A set of MySQL's GTIDs, such as `3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5:9`. Several
/// sources have commas between them. Since MySQL 8.3, a tag may stand before intervals:
/// `UUID:1-5:batch:1-3`. Each tag counts its transactions by itself.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// Takes memory for each interval, not for each transaction. All operations take time in
/// proportion to the intervals.
class gtid_set {
public:
  gtid_set() = default;

  /// Ignores a part between commas that is not a GTID set.
  explicit gtid_set(std::string_view text);

  /// Whether `other` is a subset.
  [[nodiscard]] bool covers(const gtid_set& other) const;

  void add(const gtid_set& other);

  /// Adds the transactions in the gaps, so that each source has one interval.
  void fill_gaps();

  [[nodiscard]] bool empty() const { return intervals_.empty(); }
  bool operator==(const gtid_set&) const = default;

  /// Has only letters, digits and `_-:,`.
  friend std::string to_string(const gtid_set& x);

private:
  struct source {
    std::array<std::uint64_t, 2> uuid{};
    std::string tag{};
    std::strong_ordering operator<=>(const source&) const = default;
  };

  struct interval {
    source from{};
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::strong_ordering operator<=>(const interval&) const = default;
  };

  [[nodiscard]] bool read_part(std::string_view text);
  void join(bool fills_gaps);

  std::vector<interval> intervals_; // Sorted. No two of one source touch.
};

} // namespace troupe::sql
