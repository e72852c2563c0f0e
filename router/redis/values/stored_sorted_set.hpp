/// Reads and changes a stored Redis sorted set during one command.
///
/// Its order is a B+ tree (`counted_tree`) of *rows* (stored records), keyed by score and member. A
/// row that is only on disk looks absent; the command reruns once it is loaded. A large set has a
/// *family* (further rows that are deleted with the key) and a `score_index`; a small one is
/// searched linearly. docs/internals/formats/sorted-sets-and-streams.md has the rows.
///
/// Scores are never NaN, and -0 is stored as 0. Ranks start from 0.
/// Cost: O(log n) for each member that is changed or ranked, O(1) for a score.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/redis/values/counted_tree.hpp"
#include "router/redis/values/live_rows.hpp"
#include "router/redis/values/packed_bytes.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

struct scored_member {
  std::string member;
  double score = 0;

  friend bool operator==(const scored_member&, const scored_member&) = default;
};

/// Returns whether to continue. Must not change the set. `member` is valid during the call.
using scored_visitor = std::function<bool(std::string_view member, double score)>;

/// A hash index of a large sorted set: finds a score in one row, and scans independently of scores.
///
/// Members and scores are in buckets of about 8, each a row of the set's family. A row for each
/// member would need a second structure for scans, and each new member would be searched on disk.
/// The bucket depends on a secret seed, so that no client can choose members of one bucket.
///
/// A bucket that is only on disk counts as empty.
/// Source: Litwin, "Linear Hashing: A New Tool for File and Table Addressing", 1980.
class score_index {
public:
  /// @param family must outlive this object
  explicit score_index(tree_family& family) : family_{&family} {}

  /// Load and store the index's header, which is a part of the key's row.
  void read_head(packed_reader& in);
  void write_head(std::string& out) const;

  /// The other functions need an index that exists, except `create`.
  [[nodiscard]] bool exists() const { return bucket_count_ > 0; }

  /// @pre the family exists, the index does not, and the members are different.
  void create(std::span<const scored_member> members);

  /// Resets an index whose rows were deleted with their family.
  void forget() { bucket_count_ = 0; }

  [[nodiscard]] std::optional<double> find(std::string_view member) const;

  /// Adds the member, or changes its score. `is_new` says that `find` has not found it.
  void put(std::string_view member, double score, bool is_new);
  void remove(std::string_view member);

  /// Splits or merges buckets until they suit that many members. Call it when that number changes.
  void fit(std::uint64_t member_count);

  /// For ZSCAN: visits the members whose *positions* (fixed hash values) are at least `from`. When
  /// `each` has returned false, it still gets the other members of that position. Returns the
  /// position at which to continue; 0 at the end.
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

/// The ranks from `from` to before `to`.
struct rank_range {
  std::uint64_t from = 0;
  std::uint64_t to = 0;

  [[nodiscard]] std::uint64_t size() const { return to > from ? to - from : 0; }
};

/// Brings members into the order of a sorted set.
void sort_by_score(std::span<scored_member> members);

class stored_sorted_set : public noncopyable {
public:
  /// Looks the key up. `rows` and `key` must outlive this object.
  stored_sorted_set(live_rows& rows, std::string_view key);

  /// Whether the key has another type (WRONGTYPE). Then no other function may be called.
  [[nodiscard]] bool is_other() const { return is_other_; }

  /// 0 if there is no such key.
  [[nodiscard]] std::uint64_t size() const { return order_.size(); }

  [[nodiscard]] std::optional<double> score_of(std::string_view member) const;
  [[nodiscard]] std::optional<std::uint64_t> rank_of(std::string_view member) const;

  /// Counts the members with a lower score, and if `with_equal` also those with this one.
  [[nodiscard]] std::uint64_t count_below(double score, bool with_equal) const;

  /// Counts likewise, by the bytes of members. The result means nothing unless the members ascend
  /// with their ranks, as they do if all have one score.
  [[nodiscard]] std::uint64_t count_below(std::string_view member, bool with_equal) const;

  void
  visit(rank_range ranks, tree_direction direction, const scored_visitor& each) const;

  /// Visits the members from the one with rank `first` on, in ascending order.
  void visit(std::uint64_t first, const scored_visitor& each) const {
    visit({first, size()}, tree_direction::forward, each);
  }

  /// Counts the bytes of members without reading long ones. Stops above `bytes_max`.
  [[nodiscard]] std::uint64_t bytes_of(rank_range ranks, std::uint64_t bytes_max) const;

  [[nodiscard]] std::vector<scored_member> copy(rank_range ranks) const;

  /// See `score_index::scan`. A set without a family is visited as a whole.
  [[nodiscard]] std::uint32_t scan(std::uint32_t from, const scored_visitor& each) const;

  /// Adds the member or changes its score. Returns whether it is new.
  bool put(std::string_view member, double score);

  /// Like the other `put`, for a caller that knows `score_of(member)`.
  void put(std::string_view member, double score, std::optional<double> old_score);

  /// Returns whether there was such a member.
  bool remove(std::string_view member);

  /// Removes these ranks. Costs O(removed), or O(kept) if far fewer members stay.
  void remove(rank_range ranks);

  /// Returns the ranks of the members that `remove` would have to read.
  [[nodiscard]] std::vector<rank_range> ranks_to_read(rank_range removed) const;

  /// Replaces all members. Many times faster than `put`.
  /// @pre they are different, and in the order of `sort_by_score`.
  void assign(std::span<const scored_member> members);

  /// Writes the row of the key, which keeps its expiry, or deletes it if the set is empty.
  /// Call it after the last change.
  void save();

private:
  stored_sorted_set(
    live_rows& rows, std::string_view key, const std::optional<storage::row_ref>& found);

  /// Reads the head of the index, and returns the root of the tree.
  [[nodiscard]] std::string_view read_head(const std::optional<storage::row_ref>& found);
  [[nodiscard]] bool is_faster_to_rebuild(rank_range removed) const;

  std::string_view key_;
  bool is_other_;
  std::uint64_t expire_at_ms_;
  tree_family family_;
  score_index scores_;
  counted_tree order_;
};

} // namespace troupe::router::redis
