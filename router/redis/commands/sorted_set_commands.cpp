/// Commands that add, remove, pop, scan and draw the members of a sorted set.
///
/// Source: Redis 7.0, t_zset.c and db.c.
#include "actors/base/random.hpp"
#include "actors/base/text.hpp"
#include "router/redis/commands/blocking.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/sorted_sets.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/pattern.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <boost/container/small_vector.hpp>

namespace troupe::router::redis {

namespace {

struct zadd_request {
  bool increments = false;
  bool only_new = false;
  bool only_old = false;
  bool only_greater = false;
  bool only_less = false;
  bool counts_changes = false;
  request_arguments pairs{}; // Scores and members in turn.
  boost::container::small_vector<double, 4> scores{};

  /// Returns false if `word` is no option.
  bool take_option(std::string_view word) {
    const auto take = [word](std::string_view name, bool& option) {
      const auto matches = equals_ignoring_case(word, name);
      option = option || matches;
      return matches;
    };
    return take("nx", only_new) || take("xx", only_old) || take("gt", only_greater)
           || take("lt", only_less) || take("ch", counts_changes)
           || take("incr", increments);
  }
};

/// key [NX|XX] [GT|LT] [CH] [INCR] score member [score member ...]
std::string read_zadd(request_arguments words, zadd_request& out) {
  out.pairs = words.subspan(1);
  while (!out.pairs.empty() && out.take_option(out.pairs.front()))
    out.pairs = out.pairs.subspan(1);
  if (out.pairs.empty() || out.pairs.size() % 2 != 0)
    return "ERR syntax error";
  if (out.only_new && out.only_old)
    return "ERR XX and NX options at the same time are not compatible";
  if (int{out.only_new} + int{out.only_greater} + int{out.only_less} > 1)
    return "ERR GT, LT, and/or NX options at the same time are not compatible";
  if (out.increments && out.pairs.size() > 2)
    return "ERR INCR option supports a single increment-element pair";
  if (out.pairs.size() / 2 > one_command_elements_max)
    return one_command_refusal("members");
  for (auto i = std::size_t{0}; i < out.pairs.size(); i += 2) {
    const auto score = parse_score(out.pairs[i]);
    if (!score)
      return "ERR value is not a valid float";
    out.scores.push_back(*score);
  }
  return {};
}

std::string check_zadd(request_arguments request, data_command& out) {
  auto asked = zadd_request{.increments = out.spec->name == "zincrby"};
  return read_zadd(request.subspan(1), asked);
}

/// Returns none if the options leave the member alone. The result may be NaN.
std::optional<double>
zadd_score(const zadd_request& asked, double given, std::optional<double> old) {
  if (!old)
    return asked.only_old ? std::nullopt : std::optional{given};
  const auto result = asked.increments ? *old + given : given;
  if (
    asked.only_new || (asked.only_greater && result <= *old)
    || (asked.only_less && result >= *old))
    return std::nullopt;
  return result;
}

template <bool Increments>
std::string zadd(const data_command& x, live_rows& rows, const bounds&) {
  auto asked = zadd_request{.increments = Increments};
  if (const auto failure = read_zadd(x.from(0), asked); !failure.empty())
    return error_reply(failure);
  auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return error_reply(wrong_type);
  auto added = std::int64_t{0};
  auto changed = std::int64_t{0};
  auto score = std::optional<double>{};
  for (auto i = std::size_t{0}; i < asked.scores.size(); ++i) {
    const auto member = asked.pairs[2 * i + 1];
    const auto old = set.score_of(member);
    score = zadd_score(asked, asked.scores[i], old);
    if (!score || score == old)
      continue;
    if (std::isnan(*score)) // Only with INCR, so nothing has changed.
      return error_reply("ERR resulting score is not a number (NaN)");
    set.put(member, *score, old);
    ++changed;
    added += old ? 0 : 1;
  }
  if (changed > 0)
    save_sorted_set(set, rows, x.arguments[0], asked.increments ? "zincr" : "zadd");
  if (!asked.increments)
    return integer_reply(asked.counts_changes ? changed : added);
  if (!score)
    return null_reply(x.protocol());
  auto result = std::string{};
  put_double(result, x.protocol(), *score);
  return result;
}

std::string zrem(const data_command& x, live_rows& rows, const bounds&) {
  if (x.from(1).size() > one_command_elements_max)
    return error_reply(one_command_refusal("members"));
  auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return error_reply(wrong_type);
  auto removed = std::int64_t{0};
  for (const auto member : x.from(1))
    removed += set.remove(member) ? 1 : 0;
  if (removed > 0)
    save_sorted_set(set, rows, x.arguments[0], "zrem");
  return integer_reply(removed);
}

void zcard(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return put_error(out, wrong_type);
  put_integer(out, static_cast<std::int64_t>(set.size()));
}

/// ZSCORE and ZMSCORE.
template <bool IsArray>
void zscore(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  if (x.from(1).size() > one_command_elements_max)
    return put_error(out, one_command_refusal("members"));
  const auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return put_error(out, wrong_type);
  const auto begin = out.size();
  if (IsArray)
    put_array(out, x.from(1).size());
  for (const auto member : x.from(1)) {
    if (const auto score = set.score_of(member))
      put_double(out, x.protocol(), *score);
    else
      put_null(out, x.protocol());
  }
  if (out.size() - begin > most.reply_max.bytes)
    replace_by_error(out, begin, reply_size_refusal(most));
}

template <bool IsReverse>
void zrank(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return put_error(out, wrong_type);
  const auto rank = set.rank_of(x.arguments[1]);
  if (!rank)
    return put_null(out, x.protocol());
  put_integer(out, static_cast<std::int64_t>(IsReverse ? set.size() - 1 - *rank : *rank));
}

// -- pops

enum class zpop_reply : std::uint8_t {
  members,         // ZPOPMIN
  key_and_member,  // BZPOPMIN: key, member and score in one array.
  key_and_members, // ZMPOP
};

struct zpop_request {
  request_arguments keys{};
  bool takes_max = false;
  std::uint64_t count = 1;
  zpop_reply reply = zpop_reply::members;
  member_form form = member_form::flat;
};

/// Returns false if the members exceed the limit of replies.
bool put_zpopped(
  std::string& out, const stored_sorted_set& set, std::string_view key, rank_range ranks,
  const zpop_request& asked, resp_version in, const bounds& most) {
  if (asked.reply != zpop_reply::members) {
    put_array(out, asked.reply == zpop_reply::key_and_member ? 3 : 2);
    put_bulk(out, key);
  }
  if (asked.reply != zpop_reply::key_and_member)
    return member_writer{out, ranks.size(), asked.form, in, most.reply_max.bytes}.put(
      set, ranks, asked.takes_max ? tree_direction::backward : tree_direction::forward);
  set.visit(ranks.from, [&](std::string_view member, double score) {
    put_bulk(out, member);
    put_double(out, in, score);
    return false;
  });
  return true;
}

/// Pops from the first key that exists. Returns none if there is none.
std::optional<std::string> zpop_first(
  const zpop_request& asked, resp_version in, live_rows& rows, const bounds& most) {
  for (const auto key : asked.keys) {
    auto set = stored_sorted_set{rows, key};
    if (set.is_other())
      return error_reply(wrong_type);
    const auto count = std::min(asked.count, set.size());
    if (count == 0)
      continue;
    const auto ranks = asked.takes_max ? rank_range{set.size() - count, set.size()}
                                       : rank_range{0, count};
    if (count > one_command_elements_max)
      return error_reply(one_command_refusal("members"));
    auto result = std::string{};
    if (!put_zpopped(result, set, key, ranks, asked, in, most))
      return error_reply(reply_size_refusal(most));
    if (const auto refusal = count > 1 ? refusal_to_remove(set, ranks, most) : "";
        !refusal.empty())
      return error_reply(refusal);
    set.remove(ranks);
    save_sorted_set(set, rows, key, asked.takes_max ? "zpopmax" : "zpopmin");
    return result;
  }
  return std::nullopt;
}

// -- ZPOPMIN, ZPOPMAX

/// key [count]
std::string read_zpop(request_arguments words, zpop_request& out) {
  out.keys = words.first(1);
  if (words.size() > 2)
    return "ERR syntax error";
  const auto count = words.size() == 2 ? parse_integer(words[1]).value_or(-1) : 1;
  out.count = static_cast<std::uint64_t>(count);
  return count < 0 ? count_is_negative : "";
}

template <bool TakesMax>
std::string zpop(const data_command& x, live_rows& rows, const bounds& most) {
  auto asked = zpop_request{.takes_max = TakesMax};
  if (const auto failure = read_zpop(x.from(0), asked); !failure.empty())
    return error_reply(failure);
  if (x.arguments.size() == 2)
    asked.form = member_form_of(true, x.protocol());
  return zpop_first(asked, x.protocol(), rows, most).value_or("*0\r\n");
}

// -- BZPOPMIN, BZPOPMAX

/// key [key ...] timeout
template <bool TakesMax>
std::string bzpop(const data_command& x, live_rows& rows, const bounds& most) {
  const auto asked = zpop_request{
    x.from(0).first(x.arguments.size() - 1), TakesMax, 1, zpop_reply::key_and_member};
  if (auto result = zpop_first(asked, x.protocol(), rows, most))
    return *std::move(result);
  return nothing_yet(x, rows, null_array_reply(x.protocol()));
}

// -- ZMPOP, BZMPOP

/// numkeys key [key ...] MIN|MAX [COUNT count]
std::string read_zmpop(request_arguments words, zpop_request& out) {
  auto options = multi_pop_options{};
  auto failure = read_multi_pop(words, "min", "max", options);
  out.keys = options.keys;
  out.takes_max = options.is_from_back;
  out.count = options.count;
  return failure;
}

// `Skipped` is 1 for the timeout of BZMPOP.

template <std::size_t Skipped>
std::string check_zmpop(request_arguments request, data_command& out) {
  auto asked = zpop_request{};
  const auto failure = read_zmpop(request.subspan(1 + Skipped), asked);
  return failure.empty() && Skipped > 0 ? read_block_seconds(request[1], out) : failure;
}

template <std::size_t Skipped>
std::string zmpop(const data_command& x, live_rows& rows, const bounds& most) {
  auto asked
    = zpop_request{.reply = zpop_reply::key_and_members, .form = member_form::pair};
  if (const auto failure = read_zmpop(x.from(Skipped), asked); !failure.empty())
    return error_reply(failure);
  if (auto result = zpop_first(asked, x.protocol(), rows, most))
    return *std::move(result);
  return nothing_yet(x, rows, null_array_reply(x.protocol()));
}

// -- ZSCAN

/// One call of ZSCAN.
class zscan_part {
public:
  zscan_part(const scan_options& options, live_rows& rows, const bounds& most)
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
void zscan(const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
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
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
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

constexpr auto sorted_set_rows = std::to_array<command_spec>({
  data_spec(
    "zadd", 570, -4, "write denyoom fast", one_key, "sorted-set", "1.2.0",
    "Give scores to new or existing members of a sorted set", zadd<false>, check_zadd),
  data_spec(
    "zincrby", 571, 4, "write denyoom fast", one_key, "sorted-set", "1.2.0",
    "Add to the score of a member", zadd<true>, check_zadd),
  data_spec(
    "zrem", 572, -3, "write fast", one_key, "sorted-set", "1.2.0",
    "Take members out of a sorted set, and count those that existed", zrem),
  data_spec(
    "zcard", 300, 2, "readonly fast", one_key, "sorted-set", "1.2.0",
    "Count the members of a sorted set", zcard),
  data_spec(
    "zscore", 301, 3, "readonly fast", one_key, "sorted-set", "1.2.0",
    "Tell which score a member has", zscore<false>),
  data_spec(
    "zmscore", 302, -3, "readonly fast", one_key, "sorted-set", "6.2.0",
    "Get the scores of several members", zscore<true>),
  data_spec(
    "zrank", 303, 3, "readonly fast", one_key, "sorted-set", "2.0.0",
    "Get the rank of a member, from the lowest score", zrank<false>),
  data_spec(
    "zrevrank", 304, 3, "readonly fast", one_key, "sorted-set", "2.0.0",
    "Get the rank of a member, from the highest score", zrank<true>),
  data_spec(
    "zpopmin", 577, -2, "write fast", one_key, "sorted-set", "5.0.0",
    "Take members from the low end of a sorted set", zpop<false>,
    only_check<zpop_request, read_zpop>),
  data_spec(
    "zpopmax", 578, -2, "write fast", one_key, "sorted-set", "5.0.0",
    "Take members from the high end of a sorted set", zpop<true>,
    only_check<zpop_request, read_zpop>),
  data_spec(
    "bzpopmin", 579, -3, "write noscript blocking fast", {1, -2, 1}, "sorted-set",
    "5.0.0", "Remove and get the member with the lowest score, or wait for one",
    bzpop<false>, read_last_as_timeout),
  data_spec(
    "bzpopmax", 580, -3, "write noscript blocking fast", {1, -2, 1}, "sorted-set",
    "5.0.0", "Remove and get the member with the highest score, or wait for one",
    bzpop<true>, read_last_as_timeout),
  with_keys(
    keys_behind_count<0>,
    data_spec(
      "zmpop", 581, -4, "write movablekeys", {}, "sorted-set", "7.0.0",
      "Remove and get members of the first sorted set that has any", zmpop<0>,
      check_zmpop<0>)),
  with_keys(
    keys_behind_count<1>,
    data_spec(
      "bzmpop", 582, -5, "write blocking movablekeys", {}, "sorted-set", "7.0.0",
      "Remove and get members of the first sorted set that has any, or wait for some",
      zmpop<1>, check_zmpop<1>)),
  with_seed(data_spec(
    "zrandmember", 317, -2, "readonly", one_key, "sorted-set", "6.2.0",
    "Pick members of a sorted set at random, without removing them", zrandmember,
    check_zrandmember)),
  data_spec(
    "zscan", 318, -3, "readonly", one_key, "sorted-set", "2.8.0",
    "Get the members of a sorted set in parts", zscan, check_scan_cursor),
});

} // namespace

std::span<const command_spec> sorted_set_commands() { return sorted_set_rows; }

} // namespace troupe::router::redis
