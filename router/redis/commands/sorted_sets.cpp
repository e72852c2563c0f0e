#include "router/redis/commands/sorted_sets.hpp"

#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdlib>

namespace troupe::router::redis {

namespace {

/// Reads the usual forms, several times faster than strtod.
std::optional<double> parse_plain_score(std::string_view text) {
  const auto result = parse_number<double>(text);
  return result && std::isnan(*result) ? std::nullopt : result;
}

/// Unlike a score, it may be empty, begin with spaces, or be out of range.
bool read_score_end(std::string_view text, range_end& out) {
  out.is_exclusive = text.starts_with('(');
  text.remove_prefix(out.is_exclusive ? 1 : 0);
  if (const auto plain = parse_plain_score(text)) {
    out.score = *plain;
    return true;
  }
  const auto copy = std::string{text};
  char* end = nullptr;
  out.score = std::strtod(copy.c_str(), &end);
  return *end == '\0' && !std::isnan(out.score);
}

bool read_lex_end(std::string_view text, range_end& out) {
  if (text == "-" || text == "+") {
    out.infinity = text == "-" ? -1 : 1;
    return true;
  }
  out.is_exclusive = text.starts_with('(');
  if (!out.is_exclusive && !text.starts_with('['))
    return false;
  out.member = text.substr(1);
  return true;
}

bool read_rank_end(std::string_view text, range_end& out) {
  const auto rank = parse_integer(text);
  out.rank = rank.value_or(0);
  return rank.has_value();
}

/// Returns the rank at which a range begins, or before which it ends.
std::uint64_t rank_of_end(
  const stored_sorted_set& set, range_kind kind, const range_end& x, bool is_max) {
  if (kind == range_kind::rank) {
    const auto size = static_cast<std::int64_t>(set.size());
    const auto rank = std::min(x.rank < 0 ? x.rank + size : x.rank, size);
    return static_cast<std::uint64_t>(
      std::clamp(rank + (is_max ? 1 : 0), std::int64_t{0}, size));
  }
  const auto with_equal = is_max != x.is_exclusive;
  if (kind == range_kind::score)
    return set.count_below(x.score, with_equal);
  if (x.infinity != 0)
    return x.infinity < 0 ? 0 : set.size();
  return set.count_below(x.member, with_equal);
}

} // namespace

std::optional<double> parse_score(std::string_view text) {
  if (const auto plain = parse_plain_score(text))
    return plain;
  if (text.empty() || is_space(text.front()))
    return std::nullopt;
  const auto copy = std::string{text}; // strtod needs a zero at the end.
  char* end = nullptr;
  errno = 0;
  const auto result = std::strtod(copy.c_str(), &end);
  const auto out_of_range = errno == ERANGE && (std::isinf(result) || result == 0);
  if (end != copy.c_str() + copy.size() || out_of_range || std::isnan(result))
    return std::nullopt;
  return result;
}

std::string member_range::read(std::string_view min_text, std::string_view max_text) {
  if (kind == range_kind::rank)
    return read_rank_end(min_text, min) && read_rank_end(max_text, max) ? ""
                                                                        : not_an_integer;
  if (kind == range_kind::score)
    return read_score_end(min_text, min) && read_score_end(max_text, max)
             ? ""
             : "ERR min or max is not a float";
  return read_lex_end(min_text, min) && read_lex_end(max_text, max)
           ? ""
           : "ERR min or max not valid string range item";
}

rank_range member_range::ranks_in(const stored_sorted_set& set) const {
  const auto from = std::min(rank_of_end(set, kind, min, false), set.size());
  return {from, std::clamp(rank_of_end(set, kind, max, true), from, set.size())};
}

member_writer::member_writer(
  std::string& out, std::uint64_t count, member_form form, resp_version in,
  std::uint64_t bytes_max)
    : out_{&out}, form_{form}, in_{in}, size_max_{out.size() + bytes_max} {
  put_array(out, form == member_form::flat ? 2 * count : count);
}

bool member_writer::put(std::string_view member, double score) {
  if (form_ == member_form::pair)
    put_array(*out_, 2);
  put_bulk(*out_, member);
  if (form_ != member_form::alone)
    put_double(*out_, in_, score);
  return fits();
}

bool member_writer::put(
  const stored_sorted_set& set, rank_range ranks, tree_direction direction) {
  set.visit(ranks, direction, [this](std::string_view member, double score) {
    return put(member, score);
  });
  return fits();
}

// -- changes

void save_sorted_set(
  stored_sorted_set& set, live_rows& rows, std::string_view key, std::string_view event) {
  set.save();
  rows.notify(event_class::sorted_set, event, key);
  if (set.size() == 0)
    rows.notify(event_class::generic, "del", key);
}

std::string refusal_to_copy(
  const stored_sorted_set& set, rank_range ranks, const string_evaluator_config& most) {
  if (ranks.size() > one_command_elements_max)
    return one_command_refusal("members");
  // Members that are removed are not in the record, so they may be larger than it.
  const auto bytes_max = 4 * most.reply_max.bytes + mib(1).bytes;
  if (set.bytes_of(ranks, bytes_max) > bytes_max)
    return one_command_refusal("bytes of members", bytes_max);
  return {};
}

std::string refusal_to_remove(
  const stored_sorted_set& set, rank_range ranks, const string_evaluator_config& most) {
  for (const auto read : set.ranks_to_read(ranks))
    if (auto refusal = refusal_to_copy(set, read, most); !refusal.empty())
      return refusal;
  return {};
}

std::string store_sorted_set(
  live_rows& rows, std::string_view key, std::span<const scored_member> members,
  std::string_view event) {
  const auto existed = rows.find(key).has_value();
  if (!members.empty()) {
    // An empty set takes the place of the old value. After a removal, the key would count as new.
    rows.put(key, {small_sorted_set_row, 0, 0, {}});
    auto set = stored_sorted_set{rows, key};
    set.assign(members);
    save_sorted_set(set, rows, key, event);
  } else if (existed) {
    rows.remove(key);
    rows.notify(event_class::generic, "del", key);
  }
  return integer_reply(static_cast<std::int64_t>(members.size()));
}

} // namespace troupe::router::redis
