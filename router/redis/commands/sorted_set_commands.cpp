/// Commands on single members of a sorted set.
///
/// Source: Redis 7.0, t_zset.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/sorted_sets.hpp"

#include <array>
#include <cmath>
#include <optional>

#include <boost/container/small_vector.hpp>

namespace troupe::router::redis {

namespace {

using limits = string_evaluator_config;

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
std::string zadd(const data_command& x, live_rows& rows, const limits&) {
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

std::string zrem(const data_command& x, live_rows& rows, const limits&) {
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

void zcard(const data_command& x, live_rows& rows, const limits&, std::string& out) {
  const auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return put_error(out, wrong_type);
  put_integer(out, static_cast<std::int64_t>(set.size()));
}

/// ZSCORE and ZMSCORE.
template <bool IsArray>
void zscore(
  const data_command& x, live_rows& rows, const limits& most, std::string& out) {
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
void zrank(const data_command& x, live_rows& rows, const limits&, std::string& out) {
  const auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return put_error(out, wrong_type);
  const auto rank = set.rank_of(x.arguments[1]);
  if (!rank)
    return put_null(out, x.protocol());
  put_integer(out, static_cast<std::int64_t>(IsReverse ? set.size() - 1 - *rank : *rank));
}

constexpr auto sorted_set_rows = std::to_array<command_spec>({
  data_spec(
    "zadd", 570, -4, "write denyoom fast", one_key, "sorted-set", "1.2.0",
    "Add members to a sorted set, or change their scores", zadd<false>, check_zadd),
  data_spec(
    "zincrby", 571, 4, "write denyoom fast", one_key, "sorted-set", "1.2.0",
    "Add to the score of a member", zadd<true>, check_zadd),
  data_spec(
    "zrem", 572, -3, "write fast", one_key, "sorted-set", "1.2.0",
    "Remove members from a sorted set", zrem),
  data_spec(
    "zcard", 300, 2, "readonly fast", one_key, "sorted-set", "1.2.0",
    "Count the members of a sorted set", zcard),
  data_spec(
    "zscore", 301, 3, "readonly fast", one_key, "sorted-set", "1.2.0",
    "Get the score of a member", zscore<false>),
  data_spec(
    "zmscore", 302, -3, "readonly fast", one_key, "sorted-set", "6.2.0",
    "Get the scores of several members", zscore<true>),
  data_spec(
    "zrank", 303, 3, "readonly fast", one_key, "sorted-set", "2.0.0",
    "Get the rank of a member, from the lowest score", zrank<false>),
  data_spec(
    "zrevrank", 304, 3, "readonly fast", one_key, "sorted-set", "2.0.0",
    "Get the rank of a member, from the highest score", zrank<true>),
});

} // namespace

std::span<const command_spec> sorted_set_commands() { return sorted_set_rows; }

} // namespace troupe::router::redis
