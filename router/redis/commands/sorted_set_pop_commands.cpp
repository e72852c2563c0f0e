/// Commands that take the members with the lowest or highest scores out of a sorted set.
///
/// Source: Redis 7.0, t_zset.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/blocking.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/sorted_sets.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

namespace troupe::router::redis {

namespace {

using limits = string_evaluator_config;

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
  const zpop_request& asked, resp_version in, const limits& most) {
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
  const zpop_request& asked, resp_version in, live_rows& rows, const limits& most) {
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
std::string zpop(const data_command& x, live_rows& rows, const limits& most) {
  auto asked = zpop_request{.takes_max = TakesMax};
  if (const auto failure = read_zpop(x.from(0), asked); !failure.empty())
    return error_reply(failure);
  if (x.arguments.size() == 2)
    asked.form = member_form_of(true, x.protocol());
  return zpop_first(asked, x.protocol(), rows, most).value_or("*0\r\n");
}

// -- BZPOPMIN, BZPOPMAX

std::string check_bzpop(request_arguments request, data_command& out) {
  return read_block_seconds(request.back(), out);
}

/// key [key ...] timeout
template <bool TakesMax>
std::string bzpop(const data_command& x, live_rows& rows, const limits& most) {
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
std::string zmpop(const data_command& x, live_rows& rows, const limits& most) {
  auto asked
    = zpop_request{.reply = zpop_reply::key_and_members, .form = member_form::pair};
  if (const auto failure = read_zmpop(x.from(Skipped), asked); !failure.empty())
    return error_reply(failure);
  if (auto result = zpop_first(asked, x.protocol(), rows, most))
    return *std::move(result);
  return nothing_yet(x, rows, null_array_reply(x.protocol()));
}

constexpr auto sorted_set_pop_rows = std::to_array<command_spec>({
  data_spec(
    "zpopmin", 577, -2, "write fast", one_key, "sorted-set", "5.0.0",
    "Remove and get the members with the lowest scores", zpop<false>,
    only_check<zpop_request, read_zpop>),
  data_spec(
    "zpopmax", 578, -2, "write fast", one_key, "sorted-set", "5.0.0",
    "Remove and get the members with the highest scores", zpop<true>,
    only_check<zpop_request, read_zpop>),
  data_spec(
    "bzpopmin", 579, -3, "write noscript blocking fast", {1, -2, 1}, "sorted-set",
    "5.0.0", "Remove and get the member with the lowest score, or wait for one",
    bzpop<false>, check_bzpop),
  data_spec(
    "bzpopmax", 580, -3, "write noscript blocking fast", {1, -2, 1}, "sorted-set",
    "5.0.0", "Remove and get the member with the highest score, or wait for one",
    bzpop<true>, check_bzpop),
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
});

} // namespace

std::span<const command_spec> sorted_set_pop_commands() { return sorted_set_pop_rows; }

} // namespace troupe::router::redis
