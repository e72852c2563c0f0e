/// What the Redis commands on sorted sets share: they parse scores and ranges, write members to
/// replies, and save changed sets. Source: Redis 7.0, t_zset.c.
#pragma once

#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/stored_sorted_set.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Parses what `strtod` accepts, also "inf". None for other text, NaN, and numbers out of range.
[[nodiscard]] std::optional<double> parse_score(std::string_view text);

enum class range_kind : std::uint8_t { rank, score, lex };

/// One end of a range. `range_kind` says what counts: `rank`, `score`, or `member` and `infinity`.
struct range_end {
  std::int64_t rank = 0; ///< If negative, from the end.
  double score = 0;
  std::string_view member{};
  int infinity = 0; ///< -1 for "-", 1 for "+".
  bool is_exclusive = false;
};

struct member_range {
  range_kind kind = range_kind::rank;
  range_end min{};
  range_end max{};

  /// Reads the ends for `kind`. Returns Redis's error, or "" if there is none.
  [[nodiscard]] std::string read(std::string_view min_text, std::string_view max_text);

  /// Converts the range to ranks within `set`. The result's end is not before its start.
  [[nodiscard]] rank_range ranks_in(const stored_sorted_set& set) const;
};

/// How a reply shows a member.
enum class member_form : std::uint8_t {
  alone, ///< Without its score.
  flat,  ///< Its score follows it.
  pair,  ///< An array of it and its score.
};

[[nodiscard]] constexpr member_form member_form_of(bool with_scores, resp_version in) {
  if (!with_scores)
    return member_form::alone;
  return in == resp_version::two ? member_form::flat : member_form::pair;
}

/// Appends an array of members to a reply.
class member_writer {
public:
  /// Begins an array. Then `put` all `count` members, unless the reply exceeds `bytes_max`.
  member_writer(
    std::string& out, std::uint64_t count, member_form form, resp_version in,
    std::uint64_t bytes_max);

  /// These append one member, or all members at `ranks`. They return `fits()`.
  bool put(std::string_view member, double score);
  bool put(const stored_sorted_set& set, rank_range ranks, tree_direction direction);

  [[nodiscard]] bool fits() const { return out_->size() <= size_max_; }

private:
  std::string* out_;
  member_form form_;
  resp_version in_;
  std::uint64_t size_max_;
};

// -- changes

/// Saves a changed set. Emits the keyspace notification `event`, and "del" if the set is empty.
void save_sorted_set(
  stored_sorted_set& set, live_rows& rows, std::string_view key, std::string_view event);

/// Returns an error if these members are too many or too large for one command to copy; else "".
[[nodiscard]] std::string refusal_to_copy(
  const stored_sorted_set& set, rank_range ranks, const string_evaluator_config& most);

/// Like `refusal_to_copy`, for the members that a removal of `ranks` must read.
[[nodiscard]] std::string refusal_to_remove(
  const stored_sorted_set& set, rank_range ranks, const string_evaluator_config& most);

/// Replaces the key, whatever it holds, by a set without expiry. Returns the reply.
/// @pre as for `stored_sorted_set::assign`
[[nodiscard]] std::string store_sorted_set(
  live_rows& rows, std::string_view key, std::span<const scored_member> members,
  std::string_view event);

} // namespace troupe::router::redis
