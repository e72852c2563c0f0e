/// Commands that read a sorted set in parts, or at random.
///
/// Source: Redis 7.0, t_zset.c and db.c.
#include "actors/base/random.hpp"
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/sorted_sets.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/pattern.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <set>
#include <vector>

namespace troupe::router::redis {

namespace {

using limits = string_evaluator_config;

// -- ZSCAN

/// One call of ZSCAN.
class zscan_part {
public:
  zscan_part(const scan_options& options, live_rows& rows, const limits& most)
      : pattern_{options.pattern}, count_{options.count}, rows_{rows},
        bytes_max_{most.reply_max.bytes} {}

  void put(std::string& out, const stored_sorted_set& set, std::uint32_t from) {
    // Redis returns a small set in one part and in order, from any cursor.
    const auto whole_bytes_max = std::min(bytes_max_ / 2, whole_count_max * 64);
    is_whole_ = set.size() <= whole_count_max
                && set.bytes_of({0, set.size()}, whole_bytes_max) <= whole_bytes_max;
    const auto each
      = [this](std::string_view member, double score) { return take(member, score); };
    auto next = std::uint32_t{0};
    if (is_whole_)
      set.visit(0, each);
    else
      next = set.scan(from, each);
    if (steps_left_ == 0)
      return put_error(out, "ERR MATCH takes too long; use a shorter pattern");
    put_array(out, 2);
    put_bulk(out, std::to_string(next));
    put_array(out, 2 * found_count_);
    out += found_;
  }

  [[nodiscard]] std::size_t steps() const { return steps_max - steps_left_; }

private:
  static constexpr auto whole_count_max = std::uint64_t{128};

  // Bounds how long a scan holds up its shard.
  static constexpr auto steps_max = std::size_t{20'000'000};

  /// Returns whether the part has room for more.
  bool take(std::string_view member, double score) {
    rows_.add_work(pattern_steps(pattern_, member, steps_left_));
    if (pattern_ == "*" || matches_pattern(pattern_, member, steps_left_)) {
      ++found_count_;
      put_bulk(found_, member);
      // Redis shows the scores of a small set as it stores them, so 1e17 with all digits.
      if (is_whole_ && std::abs(score) <= 0x1p62 && score == std::trunc(score))
        put_bulk(found_, std::to_string(static_cast<std::int64_t>(score)));
      else
        put_double(found_, resp_version::two, score);
    }
    constexpr auto framing_bytes = 48;
    seen_bytes_ += member.size() + framing_bytes;
    return is_whole_
           || (++seen_ < count_ && seen_bytes_ < bytes_max_ / 2 && steps() < steps_max / 2);
  }

  std::string_view pattern_;
  std::uint64_t count_;
  live_rows& rows_;
  std::uint64_t bytes_max_;
  bool is_whole_ = false;
  std::string found_;
  std::size_t found_count_ = 0;
  std::uint64_t seen_ = 0;
  std::uint64_t seen_bytes_ = 0;
  std::size_t steps_left_ = steps_max;
};

/// key cursor [MATCH pattern] [COUNT count]. Like Redis, it reads the options only if there is
/// such a set.
void zscan(const data_command& x, live_rows& rows, const limits& most, std::string& out) {
  const auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return put_error(out, wrong_type);
  auto options = scan_options{};
  if (set.size() > 0)
    if (const auto failure = read_scan_options(x.from(2), options); !failure.empty())
      return put_error(out, failure);
  zscan_part{options, rows, most}.put(
    out, set, static_cast<std::uint32_t>(parse_scan_cursor(x.arguments[1]).value_or(0)));
}

// -- ZRANDMEMBER

/// key [count [WITHSCORES]]
std::string check_zrandmember(request_arguments request, data_command&) {
  return check_random_count(request, "withscores");
}

/// Source: Bentley and Floyd, "A Sample of Brilliance", 1987.
std::vector<std::uint64_t>
draw_different_zranks(std::uint64_t count, std::uint64_t size, random_source& random) {
  auto drawn = std::set<std::uint64_t>{};
  for (auto last = size - count; last < size; ++last)
    if (!drawn.insert(random.below(last + 1)).second)
      drawn.insert(last);
  auto result = std::vector<std::uint64_t>{drawn.begin(), drawn.end()};
  for (auto i = result.size(); i > 1; --i)
    std::swap(result[i - 1], result[random.below(i)]);
  return result;
}

void zrandmember(
  const data_command& x, live_rows& rows, const limits& most, std::string& out) {
  const auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return put_error(out, wrong_type);
  if (set.size() == 0)
    return x.arguments.size() == 1 ? put_null(out, x.protocol()) : put_array(out, 0);
  auto random = random_for(x, rows);
  if (x.arguments.size() == 1) {
    const auto rank = random.below(set.size());
    for (const auto& drawn : set.copy({rank, rank + 1}))
      put_bulk(out, drawn.member);
    return;
  }
  const auto given = parse_integer(x.arguments[1]).value_or(0);
  const auto bits = static_cast<std::uint64_t>(given);
  const auto count = given < 0 ? 0 - bits : std::min(bits, set.size());
  const auto takes_all = given > 0 && count == set.size();
  if (count > one_command_elements_max && !takes_all)
    return put_error(out, one_command_refusal("members"));
  const auto begin = out.size();
  auto members = member_writer{
    out, count, member_form_of(x.arguments.size() > 2, x.protocol()), x.protocol(),
    most.reply_max.bytes};
  if (takes_all) {
    members.put(set, {0, count}, tree_direction::backward); // The order of Redis.
  } else {
    auto ranks = given < 0 ? std::vector<std::uint64_t>{}
                           : draw_different_zranks(count, set.size(), random);
    while (ranks.size() < count)
      ranks.push_back(random.below(set.size()));
    for (const auto rank : ranks)
      if (!members.put(set, {rank, rank + 1}, tree_direction::forward))
        break;
  }
  if (!members.fits())
    replace_by_error(out, begin, reply_size_refusal(most));
}

constexpr auto sorted_set_scan_rows = std::to_array<command_spec>({
  with_seed(data_spec(
    "zrandmember", 317, -2, "readonly", one_key, "sorted-set", "6.2.0",
    "Get random members of a sorted set", zrandmember, check_zrandmember)),
  data_spec(
    "zscan", 318, -3, "readonly", one_key, "sorted-set", "2.8.0",
    "Get the members of a sorted set in parts", zscan, check_scan_cursor),
});

} // namespace

std::span<const command_spec> sorted_set_scan_commands() { return sorted_set_scan_rows; }

} // namespace troupe::router::redis
