/// Replication positions as global transaction ids (GTIDs), to tell whether a server has a write.
/// MariaDB names the last transaction of each replication domain: `DOMAIN-SERVER-NUMBER`,
/// and several of them with commas. MySQL names all transactions, as a set.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::sql {

/// A set of MySQL's GTIDs, such as `3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5:9`. Several
/// sources have commas between them. Since MySQL 8.3, a tag may stand before intervals:
/// `UUID:1-5:batch:1-3`. Each tag counts its transactions by itself.
/// Memory and the time of all operations grow with the intervals, not with the transactions.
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

  /// Formats the set as above, with only letters, digits and `_-:,`.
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

/// The transactions that a server has or that a read needs, in MariaDB's or MySQL's form.
class position {
public:
  position() = default;

  /// Reads the text of either server. Ignores what is not a GTID.
  explicit position(std::string_view text);

  /// Whether all transactions of `other` are included.
  [[nodiscard]] bool covers(const position& other) const;

  /// Adds the transactions of `other`.
  void add(const position& other);

  /// Like `add`, for transactions that a server *must* have, such as a session's own writes.
  /// It includes those in between, so that the position stays small.
  void demand(const position& other);

  /// The first of MariaDB's domains that `other` does not have at all.
  [[nodiscard]] std::optional<std::uint32_t> domain_beyond(const position& other) const;

  [[nodiscard]] bool empty() const { return last_.empty() && set_.empty(); }
  bool operator==(const position&) const = default;
  friend std::string to_string(const position& x);

private:
  struct transaction {
    std::uint32_t server = 0;
    std::uint64_t number = 0;
    bool operator==(const transaction&) const = default;
  };

  std::map<std::uint32_t, transaction> last_; // MariaDB's, by domain.
  gtid_set set_;                              // MySQL's.
};

/// The writes of one session, for read-your-writes. They are unknown after a write whose GTID the
/// server has not reported.
class own_writes {
public:
  /// Returns null if the writes are unknown.
  [[nodiscard]] const position* known() const { return is_known_ ? &all_ : nullptr; }
  void forget() { is_known_ = false; } ///< Marks the writes as unknown.

  /// Records a write. `covers_earlier`: a slave that has `x` also has all earlier writes.
  void add(const position& x, bool covers_earlier) {
    all_.demand(x);
    is_known_ = is_known_ || covers_earlier;
  }

  /// Replaces unknown writes by the position of the master, which includes them.
  void recover(const position& master) {
    if (!std::exchange(is_known_, true))
      all_ = master;
  }

private:
  position all_;
  bool is_known_ = true;
};

} // namespace troupe::sql
