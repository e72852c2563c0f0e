/// Commands that take elements from the ends of lists, and their blocking forms.
///
/// Source: Redis 7.0, t_list.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/blocking.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/values/stored_list.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

using pop_limits = string_evaluator_config;

std::optional<list_end> parse_list_end(std::string_view text) {
  if (equals_ignoring_case(text, "left"))
    return list_end::left;
  if (equals_ignoring_case(text, "right"))
    return list_end::right;
  return std::nullopt;
}

std::string_view list_element_at(const stored_list& list, list_end at) {
  return list.at(at == list_end::left ? 0 : list.size() - 1);
}

void drop_popped(stored_list& list, list_end at, std::uint64_t count, live_rows& rows) {
  if (count == 0 || rows.lacks_rows())
    return;
  list.drop(at, count);
  rows.notify(event_class::list, at == list_end::left ? "lpop" : "rpop", list.key());
  if (list.size() == 0)
    rows.notify(event_class::generic, "del", list.key());
}

/// Returns an array of up to `count` elements. Pops nothing if that is too large.
/// @param with_key whether the reply is a pair of the key and that array
std::string pop_list_elements(
  stored_list& list, list_end at, std::uint64_t count, bool with_key, live_rows& rows,
  const pop_limits& most) {
  auto result = std::string{};
  auto writer = element_writer{result, most};
  if (with_key) {
    put_array(result, 2);
    put_bulk(result, list.key());
  }
  count = std::min(count, list.size());
  put_array(result, count);
  const auto is_left = at == list_end::left;
  const auto from = is_left ? 0 : list.size() - count;
  if (writer.has_room_for(count))
    list.visit(
      from, from + count, is_left ? tree_direction::forward : tree_direction::backward,
      [&](const tree_entry& x) { return writer.put(x.value()); });
  if (writer.finish("nothing was removed, so try with a smaller count"))
    drop_popped(list, at, count, rows);
  return result;
}

/// LPOP key [count]
std::string read_list_pop(request_arguments request, data_command& out) {
  if (request.size() > 3)
    return fmt::format("ERR wrong number of arguments for '{}' command", out.spec->name);
  return request.size() == 3 && !parse_at_least(request[2], 0) ? count_is_negative : "";
}

template <list_end At>
std::string list_pop(const data_command& x, live_rows& rows, const pop_limits& most) {
  auto list = stored_list{rows, x.arguments[0]};
  if (list.is_other())
    return error_reply(wrong_type);
  const auto has_count = x.arguments.size() > 1;
  if (list.size() == 0)
    return has_count ? null_array_reply(x.protocol()) : null_reply(x.protocol());
  if (has_count)
    return pop_list_elements(
      list, At, parse_at_least(x.arguments[1], 0).value_or(0), false, rows, most);
  auto result = bulk_reply(list_element_at(list, At));
  drop_popped(list, At, 1, rows);
  return result;
}

std::string read_list_timeout(request_arguments request, data_command& out) {
  return read_block_seconds(request.back(), out);
}

/// BLPOP key [key ...] timeout
template <list_end At>
std::string list_blocking_pop(const data_command& x, live_rows& rows, const pop_limits&) {
  for (const auto key : x.from(0).first(x.arguments.size() - 1)) {
    auto list = stored_list{rows, key};
    if (list.is_other())
      return error_reply(wrong_type);
    if (list.size() == 0)
      continue;
    auto result = std::string{};
    put_array(result, 2);
    put_bulk(result, key);
    put_bulk(result, list_element_at(list, At));
    drop_popped(list, At, 1, rows);
    return result;
  }
  return nothing_yet(x, rows, null_array_reply(x.protocol()));
}

// -- LMPOP

/// numkeys key [key ...] LEFT|RIGHT [COUNT count]
std::string read_list_multi_pop(request_arguments words, multi_pop_options& out) {
  return read_multi_pop(words, "left", "right", out);
}

std::string read_list_blocking_multi_pop(request_arguments request, data_command& out) {
  auto options = multi_pop_options{};
  const auto failure = read_list_multi_pop(request.subspan(2), options);
  return failure.empty() ? read_block_seconds(request[1], out) : failure;
}

template <bool Blocks>
std::string
list_multi_pop(const data_command& x, live_rows& rows, const pop_limits& most) {
  auto options = multi_pop_options{};
  if (const auto failure = read_list_multi_pop(x.from(Blocks ? 1 : 0), options);
      !failure.empty())
    return error_reply(failure);
  const auto at = options.is_from_back ? list_end::right : list_end::left;
  for (const auto key : options.keys) {
    auto list = stored_list{rows, key};
    if (list.is_other())
      return error_reply(wrong_type);
    if (list.size() > 0)
      return pop_list_elements(list, at, options.count, true, rows, most);
  }
  auto none = null_array_reply(x.protocol());
  return Blocks ? nothing_yet(x, rows, std::move(none)) : none;
}

// -- LMOVE

/// LMOVE source destination LEFT|RIGHT LEFT|RIGHT, and for BLMOVE a timeout.
std::string read_list_move(request_arguments request, data_command& out) {
  if (!parse_list_end(request[3]) || !parse_list_end(request[4]))
    return options_are_wrong;
  return request.size() > 5 ? read_list_timeout(request, out) : std::string{};
}

/// Also RPOPLPUSH, which names no ends.
template <bool Blocks>
std::string list_move(const data_command& x, live_rows& rows, const pop_limits&) {
  const auto end_at = [&x](std::size_t index, list_end otherwise) {
    return x.arguments.size() > 3 ? parse_list_end(x.arguments[index]).value_or(otherwise)
                                  : otherwise;
  };
  const auto from = end_at(2, list_end::right);
  const auto to = end_at(3, list_end::left);
  auto source = stored_list{rows, x.arguments[0]};
  if (source.is_other())
    return error_reply(wrong_type);
  if (source.size() == 0)
    return Blocks ? nothing_yet(x, rows, null_reply(x.protocol()))
                  : null_reply(x.protocol());
  auto other = std::optional<stored_list>{};
  auto& target
    = x.arguments[1] == source.key() ? source : other.emplace(rows, x.arguments[1]);
  if (target.is_other())
    return error_reply(wrong_type);
  const auto element = std::string{list_element_at(source, from)};
  // The push comes first, so that a rotated list with one element keeps its expiry.
  target.push(to, std::array{std::string_view{element}});
  rows.notify(event_class::list, to == list_end::left ? "lpush" : "rpush", target.key());
  drop_popped(source, from, 1, rows);
  return bulk_reply(element);
}

constexpr auto two_list_keys = key_positions{1, 2, 1};
constexpr auto list_keys_and_timeout = key_positions{1, -2, 1};

constexpr auto list_pop_rows = std::to_array<command_spec>({
  data_spec(
    "lpop", 520, -2, "write fast", one_key, "list", "1.0.0",
    "Take elements from the left end of a list", list_pop<list_end::left>, read_list_pop),
  data_spec(
    "rpop", 521, -2, "write fast", one_key, "list", "1.0.0",
    "Take elements from the right end of a list", list_pop<list_end::right>,
    read_list_pop),
  data_spec(
    "blpop", 522, -3, "write noscript blocking", list_keys_and_timeout, "list", "2.0.0",
    "Take an element from the left end of one of several lists, or wait for one",
    list_blocking_pop<list_end::left>, read_list_timeout),
  data_spec(
    "brpop", 523, -3, "write noscript blocking", list_keys_and_timeout, "list", "2.0.0",
    "Take an element from the right end of one of several lists, or wait for one",
    list_blocking_pop<list_end::right>, read_list_timeout),
  with_keys(
    keys_behind_count<0>,
    data_spec(
      "lmpop", 524, -4, "write movablekeys", {}, "list", "7.0.0",
      "Take elements from one of several lists", list_multi_pop<false>,
      only_check<multi_pop_options, read_list_multi_pop>)),
  with_keys(
    keys_behind_count<1>,
    data_spec(
      "blmpop", 525, -5, "write blocking movablekeys", {}, "list", "7.0.0",
      "Take elements from one of several lists, or wait for some", list_multi_pop<true>,
      read_list_blocking_multi_pop)),
  data_spec(
    "lmove", 526, 5, "write denyoom", two_list_keys, "list", "6.2.0",
    "Move an element from one list to another", list_move<false>, read_list_move),
  data_spec(
    "blmove", 527, 6, "write denyoom noscript blocking", two_list_keys, "list", "6.2.0",
    "Move an element from one list to another, or wait for one", list_move<true>,
    read_list_move),
  data_spec(
    "rpoplpush", 528, 3, "write denyoom", two_list_keys, "list", "1.2.0",
    "Move the last element of a list to the front of another", list_move<false>),
  data_spec(
    "brpoplpush", 529, 4, "write denyoom noscript blocking", two_list_keys, "list",
    "2.2.0", "Move the last element of a list to the front of another, or wait for one",
    list_move<true>, read_list_timeout),
});

} // namespace

std::span<const command_spec> list_pop_commands() { return list_pop_rows; }

} // namespace troupe::router::redis
