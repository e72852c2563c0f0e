/// Commands on a range of a sorted set: by rank, by score, or by the bytes of members.
///
/// Source: Redis 7.0, t_zset.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/sorted_sets.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <array>

namespace troupe::router::redis {

namespace {

/// What the name of a command decides.
struct zrange_form {
  range_kind kind = range_kind::rank;
  bool is_reverse = false;
  bool is_open = false; // Options may choose the kind and the direction.
  bool stores = false;  // The destination precedes the key.
};

constexpr auto zrange_open = zrange_form{.is_open = true};
constexpr auto zrange_stores = zrange_form{.is_open = true, .stores = true};
constexpr auto zrange_reverse = zrange_form{range_kind::rank, true};
constexpr auto zrange_by_score = zrange_form{range_kind::score};
constexpr auto zrange_reverse_by_score = zrange_form{range_kind::score, true};
constexpr auto zrange_by_lex = zrange_form{range_kind::lex};
constexpr auto zrange_reverse_by_lex = zrange_form{range_kind::lex, true};

struct zrange_request {
  member_range range{};
  bool is_reverse = false;
  bool with_scores = false;
  std::int64_t offset = 0;
  std::int64_t count = -1; // Negative: all.
};

std::string
read_zrange_options(request_arguments words, zrange_form form, zrange_request& out) {
  for (auto i = std::size_t{0}; i < words.size(); ++i) {
    const auto is = [&](std::string_view x) { return equals_ignoring_case(words[i], x); };
    const auto may_choose_kind = form.is_open && out.range.kind == range_kind::rank;
    if (!form.stores && is("withscores")) {
      out.with_scores = true;
    } else if (is("limit") && i + 2 < words.size()) {
      const auto offset = parse_integer(words[++i]);
      const auto count = parse_integer(words[++i]);
      if (!offset || !count)
        return not_an_integer;
      out.offset = *offset;
      out.count = *count;
    } else if (form.is_open && !out.is_reverse && is("rev")) {
      out.is_reverse = true;
    } else if (may_choose_kind && is("byscore")) {
      out.range.kind = range_kind::score;
    } else if (may_choose_kind && is("bylex")) {
      out.range.kind = range_kind::lex;
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

/// [destination] key start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]
std::string read_zrange(request_arguments words, zrange_form form, zrange_request& out) {
  words = words.subspan(form.stores ? 2 : 1);
  out.range.kind = form.kind;
  out.is_reverse = form.is_reverse;
  if (auto failure = read_zrange_options(words.subspan(2), form, out); !failure.empty())
    return failure;
  if (out.count != -1 && out.range.kind == range_kind::rank)
    return "ERR syntax error, LIMIT is only supported in combination with either BYSCORE "
           "or BYLEX";
  if (out.with_scores && out.range.kind == range_kind::lex)
    return "ERR syntax error, WITHSCORES not supported in combination with BYLEX";
  const auto begins_with_max = out.is_reverse && out.range.kind != range_kind::rank;
  return begins_with_max ? out.range.read(words[1], words[0])
                         : out.range.read(words[0], words[1]);
}

template <const zrange_form& Form>
std::string check_zrange(request_arguments request, data_command&) {
  auto asked = zrange_request{};
  return read_zrange(request.subspan(1), Form, asked);
}

rank_range zrange_ranks(const stored_sorted_set& set, const zrange_request& asked) {
  const auto all = asked.range.ranks_in(set);
  if (asked.range.kind == range_kind::rank)
    return asked.is_reverse ? rank_range{set.size() - all.to, set.size() - all.from}
                            : all;
  // As unsigned numbers, negative ones skip all and take all, which is what Redis does.
  const auto skipped = std::min(static_cast<std::uint64_t>(asked.offset), all.size());
  const auto count
    = std::min(static_cast<std::uint64_t>(asked.count), all.size() - skipped);
  const auto from = asked.is_reverse ? all.to - skipped - count : all.from + skipped;
  return {from, from + count};
}

template <const zrange_form& Form>
void zrange(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  auto asked = zrange_request{};
  if (const auto failure = read_zrange(x.from(0), Form, asked); !failure.empty())
    return put_error(out, failure);
  const auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return put_error(out, wrong_type);
  const auto ranks = zrange_ranks(set, asked);
  const auto begin = out.size();
  auto members = member_writer{
    out, ranks.size(), member_form_of(asked.with_scores, x.protocol()), x.protocol(),
    most.reply_max.bytes};
  const auto direction
    = asked.is_reverse ? tree_direction::backward : tree_direction::forward;
  if (!members.put(set, ranks, direction))
    replace_by_error(out, begin, reply_size_refusal(most));
}

std::string zrangestore(const data_command& x, live_rows& rows, const bounds& most) {
  auto asked = zrange_request{};
  if (const auto failure = read_zrange(x.from(0), zrange_stores, asked); !failure.empty())
    return error_reply(failure);
  const auto set = stored_sorted_set{rows, x.arguments[1]};
  if (set.is_other())
    return error_reply(wrong_type);
  const auto ranks = zrange_ranks(set, asked);
  if (const auto refusal = refusal_to_copy(set, ranks, most); !refusal.empty())
    return error_reply(refusal);
  return store_sorted_set(rows, x.arguments[0], set.copy(ranks), "zrangestore");
}

/// key min max
template <range_kind Kind>
std::string check_member_range(request_arguments request, data_command&) {
  return member_range{Kind}.read(request[2], request[3]);
}

template <range_kind Kind>
void zcount(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  auto range = member_range{Kind};
  if (const auto failure = range.read(x.arguments[1], x.arguments[2]); !failure.empty())
    return put_error(out, failure);
  const auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return put_error(out, wrong_type);
  put_integer(out, static_cast<std::int64_t>(range.ranks_in(set).size()));
}

template <range_kind Kind>
std::string zremrange(const data_command& x, live_rows& rows, const bounds& most) {
  auto range = member_range{Kind};
  if (const auto failure = range.read(x.arguments[1], x.arguments[2]); !failure.empty())
    return error_reply(failure);
  auto set = stored_sorted_set{rows, x.arguments[0]};
  if (set.is_other())
    return error_reply(wrong_type);
  const auto ranks = range.ranks_in(set);
  if (ranks.size() == 0 || rows.lacks_rows())
    return integer_reply(0);
  if (const auto refusal = refusal_to_remove(set, ranks, most); !refusal.empty())
    return error_reply(refusal);
  set.remove(ranks);
  save_sorted_set(set, rows, x.arguments[0], x.spec->name);
  return integer_reply(static_cast<std::int64_t>(ranks.size()));
}

template <const zrange_form& Form>
constexpr command_spec zrange_spec(
  std::string_view name, std::uint16_t number, std::string_view since,
  std::string_view summary) {
  return data_spec(
    name, number, -4, "readonly", one_key, "sorted-set", since, summary, zrange<Form>,
    check_zrange<Form>);
}

template <range_kind Kind>
constexpr command_spec zremrange_spec(
  std::string_view name, std::uint16_t number, std::string_view since,
  std::string_view summary) {
  return data_spec(
    name, number, 4, "write", one_key, "sorted-set", since, summary, zremrange<Kind>,
    check_member_range<Kind>);
}

constexpr auto sorted_set_range_rows = std::to_array<command_spec>({
  zrange_spec<zrange_open>(
    "zrange", 305, "1.2.0", "Get the members between two ranks, scores or strings"),
  zrange_spec<zrange_reverse>(
    "zrevrange", 306, "1.2.0", "Get members by rank, from the highest score"),
  zrange_spec<zrange_by_score>(
    "zrangebyscore", 307, "1.0.5", "Get the members between two scores"),
  zrange_spec<zrange_reverse_by_score>(
    "zrevrangebyscore", 308, "2.2.0", "Get the members between two scores, descending"),
  zrange_spec<zrange_by_lex>(
    "zrangebylex", 309, "2.8.9", "Get the members between two strings"),
  zrange_spec<zrange_reverse_by_lex>(
    "zrevrangebylex", 310, "2.8.9", "Get the members between two strings, descending"),
  data_spec(
    "zcount", 311, 4, "readonly fast", one_key, "sorted-set", "2.0.0",
    "Count the members between two scores", zcount<range_kind::score>,
    check_member_range<range_kind::score>),
  data_spec(
    "zlexcount", 312, 4, "readonly fast", one_key, "sorted-set", "2.8.9",
    "Count the members between two strings", zcount<range_kind::lex>,
    check_member_range<range_kind::lex>),
  data_spec(
    "zrangestore", 573, -5, "write denyoom", {1, 2, 1}, "sorted-set", "6.2.0",
    "Write the result of ZRANGE to a key", zrangestore, check_zrange<zrange_stores>),
  zremrange_spec<range_kind::rank>(
    "zremrangebyrank", 574, "2.0.0", "Remove the members between two ranks"),
  zremrange_spec<range_kind::score>(
    "zremrangebyscore", 575, "1.2.0", "Remove the members between two scores"),
  zremrange_spec<range_kind::lex>(
    "zremrangebylex", 576, "2.8.9", "Remove the members between two strings"),
});

} // namespace

std::span<const command_spec> sorted_set_range_commands() {
  return sorted_set_range_rows;
}

} // namespace troupe::router::redis
