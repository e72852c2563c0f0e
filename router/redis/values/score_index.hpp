/// Finds the score of a member of a large sorted set in one row, and gives scans an order that
/// does not depend on scores.
///
/// Members and scores are in buckets of about 8, each a row of the set's family. A row for each
/// member would need a second structure for scans, and each new member would be searched on disk.
/// The bucket depends on a secret seed, so that no client can choose members of one bucket.
///
/// A bucket that is only on disk counts as empty.
/// Source: Litwin, "Linear Hashing: A New Tool for File and Table Addressing", 1980.
#pragma once

#include "router/redis/values/counted_tree.hpp"
#include "router/redis/values/packed_bytes.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::router::redis {

struct scored_member {
  std::string member;
  double score = 0;

  friend bool operator==(const scored_member&, const scored_member&) = default;
};

/// Returns whether to continue. Must not change the set. `member` is valid during the call.
using scored_visitor = std::function<bool(std::string_view member, double score)>;

class score_index {
public:
  /// @param family must outlive this object
  explicit score_index(tree_family& family) : family_{&family} {}

  /// The head is a part of the row of the key.
  void read_head(packed_reader& in);
  void write_head(std::string& out) const;

  /// The other functions need an index that exists, except `create`.
  [[nodiscard]] bool exists() const { return bucket_count_ > 0; }

  /// @pre the family exists, the index does not, and the members are different.
  void create(std::span<const scored_member> members);

  /// For an index whose family has ended.
  void forget() { bucket_count_ = 0; }

  [[nodiscard]] std::optional<double> find(std::string_view member) const;

  /// Adds the member, or changes its score.
  void put(std::string_view member, double score);
  void remove(std::string_view member);

  /// Splits or merges buckets until they suit that many members.
  void fit(std::uint64_t member_count);

  /// Visits the members whose positions are not less than `from`. The position of a member never
  /// changes. When `each` has returned false, it still gets the other members of that position.
  /// Returns the position at which to continue; 0 at the end.
  [[nodiscard]] std::uint32_t scan(std::uint32_t from, const scored_visitor& each) const;

private:
  struct record;

  [[nodiscard]] static record read_record(packed_reader& in);
  void put_record(
    std::string& bucket, std::uint32_t hash, std::string_view member, double score);
  [[nodiscard]] std::optional<record>
  find_in(std::string_view bucket, std::uint32_t hash, std::string_view member) const;
  [[nodiscard]] std::string_view member_of(const record& x) const;
  [[nodiscard]] std::uint32_t hash_of(std::string_view member) const;
  [[nodiscard]] std::uint32_t bucket_of(std::uint32_t hash) const;
  [[nodiscard]] std::uint32_t position_behind(std::uint32_t bucket) const;
  [[nodiscard]] std::string key_of(char kind, std::uint64_t number) const;
  [[nodiscard]] std::string_view read_row(std::string_view key) const;
  void split();
  void merge();

  tree_family* family_;
  std::uint64_t seed_ = 0;
  std::uint32_t bucket_count_ = 0;
  std::uint64_t last_long_member_ = 0;
};

} // namespace troupe::router::redis
