/// Commands on lists.
///
/// Source: Redis 7.0, t_list.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/blocking.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/stored_list.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

std::uint64_t list_distance_of(std::int64_t x) {
  const auto bits = static_cast<std::uint64_t>(x);
  return x < 0 ? 0 - bits : bits;
}

/// Reads a long element only if its size is right.
bool list_entry_is(const tree_entry& x, std::string_view element) {
  return x.value_size() == element.size() && x.value() == element;
}

std::string list_size_reply(const stored_list& list) {
  return integer_reply(static_cast<std::int64_t>(list.size()));
}

template <list_end At, bool Creates>
std::string list_push(const data_command& x, live_rows& rows, const bounds&) {
  auto list = stored_list{rows, x.arguments[0]};
  if (list.is_other())
    return error_reply(wrong_type);
  if (Creates || list.size() > 0) {
    list.push(At, x.from(1));
    rows.notify(event_class::list, At == list_end::left ? "lpush" : "rpush", list.key());
  }
  return list_size_reply(list);
}

void list_length(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto list = stored_list{rows, x.arguments[0]};
  if (list.is_other())
    return put_error(out, wrong_type);
  put_integer(out, static_cast<std::int64_t>(list.size()));
}

// -- indexes and ranges

/// A negative index counts from the end. Returns none if there is no such element.
std::optional<std::uint64_t> list_place_of(std::int64_t index, std::uint64_t size) {
  const auto distance = list_distance_of(index);
  if (index < 0 ? distance > size : distance >= size)
    return std::nullopt;
  return index < 0 ? size - distance : distance;
}

void list_index(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto list = stored_list{rows, x.arguments[0]};
  if (list.is_other())
    return put_error(out, wrong_type);
  const auto index = parse_integer(x.arguments[1]);
  if (!index && list.size() > 0)
    return put_error(out, not_an_integer);
  const auto place = list_place_of(index.value_or(0), list.size());
  return place ? put_bulk(out, list.at(*place)) : put_null(out, x.protocol());
}

std::string list_set(const data_command& x, live_rows& rows, const bounds&) {
  auto list = stored_list{rows, x.arguments[0]};
  if (list.is_other())
    return error_reply(wrong_type);
  if (list.size() == 0)
    return error_reply("ERR no such key");
  const auto index = parse_integer(x.arguments[1]);
  if (!index)
    return error_reply(not_an_integer);
  const auto place = list_place_of(*index, list.size());
  if (!place)
    return error_reply("ERR index out of range");
  list.replace(*place, x.arguments[2]);
  rows.notify(event_class::list, "lset", list.key());
  return simple_reply("OK");
}

std::string read_list_range(request_arguments request, data_command&) {
  return parse_integer(request[2]) && parse_integer(request[3]) ? "" : not_an_integer;
}

struct list_stretch {
  std::uint64_t from = 0;
  std::uint64_t to = 0;
};

list_stretch list_stretch_of(const data_command& x, std::uint64_t size) {
  const auto count = static_cast<std::int64_t>(size);
  const auto index = [&](std::size_t argument) {
    const auto given = parse_integer(x.arguments[argument]).value_or(0);
    return given < 0 ? count + given : given;
  };
  const auto first = std::max(index(1), std::int64_t{0});
  const auto last = std::min(index(2), count - 1);
  if (first > last)
    return {};
  return {static_cast<std::uint64_t>(first), static_cast<std::uint64_t>(last + 1)};
}

void list_range(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto list = stored_list{rows, x.arguments[0]};
  if (list.is_other())
    return put_error(out, wrong_type);
  const auto range = list_stretch_of(x, list.size());
  auto writer = element_writer{out, most};
  put_array(out, range.to - range.from);
  if (writer.has_room_for(range.to - range.from))
    list.visit(range.from, range.to, tree_direction::forward, [&](const tree_entry& e) {
      return writer.put(e.value());
    });
  writer.finish("read the list in smaller ranges");
}

std::string list_trim(const data_command& x, live_rows& rows, const bounds&) {
  auto list = stored_list{rows, x.arguments[0]};
  if (list.is_other())
    return error_reply(wrong_type);
  if (list.size() > 0) {
    const auto range = list_stretch_of(x, list.size());
    if (!list.trim(range.from, range.to))
      return error_reply(
        "ERR too much to remove in one command; nothing was changed, so trim in smaller steps");
    rows.notify(event_class::list, "ltrim", list.key());
    if (list.size() == 0)
      rows.notify(event_class::generic, "del", list.key());
  }
  return simple_reply("OK");
}

// -- searches

// A search may read so much, and each element counts as some bytes more.
constexpr auto list_searched_bytes_max = std::size_t{192} << 20;
constexpr auto list_search_element_bytes = std::size_t{8};
constexpr auto list_search_is_too_long
  = "ERR the search would read more than 192 MiB of the list; search from the other end, or "
    "use a sorted set";

struct list_search {
  std::string_view element{};
  bool is_from_right = false;
  std::uint64_t skipped = 0;    ///< Matches before the first that counts.
  std::uint64_t wanted = 0;     ///< 0: all.
  std::uint64_t length_max = 0; ///< 0: the whole list.
};

/// Returns the indexes of the matches, in the order of the search; none if it takes too long.
std::optional<std::vector<std::uint64_t>>
search_list(const stored_list& list, list_search x, live_rows& rows) {
  auto result = std::vector<std::uint64_t>{};
  const auto length
    = x.length_max == 0 ? list.size() : std::min(x.length_max, list.size());
  const auto from = x.is_from_right ? list.size() - length : 0;
  const auto direction
    = x.is_from_right ? tree_direction::backward : tree_direction::forward;
  const auto work_max = rows.work() + list_searched_bytes_max;
  list.visit(from, from + length, direction, [&](const tree_entry& e) {
    rows.add_work(list_search_element_bytes);
    if (list_entry_is(e, x.element)) {
      if (x.skipped > 0)
        --x.skipped;
      else
        result.push_back(e.rank());
    }
    return rows.work() <= work_max && (x.wanted == 0 || result.size() < x.wanted);
  });
  if (rows.work() > work_max)
    return std::nullopt;
  return result;
}

std::string read_list_remove(request_arguments request, data_command&) {
  return parse_integer(request[2]) ? "" : not_an_integer;
}

std::string list_remove(const data_command& x, live_rows& rows, const bounds&) {
  auto list = stored_list{rows, x.arguments[0]};
  if (list.is_other())
    return error_reply(wrong_type);
  const auto count = parse_integer(x.arguments[1]).value_or(0);
  auto found = search_list(
    list,
    {.element = x.arguments[2],
     .is_from_right = count < 0,
     .wanted = list_distance_of(count)},
    rows);
  if (!found)
    return error_reply(list_search_is_too_long);
  if (found->empty() || rows.lacks_rows())
    return integer_reply(0);
  if (count < 0)
    std::ranges::reverse(*found);
  list.erase(*found);
  rows.notify(event_class::list, "lrem", list.key());
  if (list.size() == 0)
    rows.notify(event_class::generic, "del", list.key());
  return integer_reply(static_cast<std::int64_t>(found->size()));
}

std::string read_list_insert(request_arguments request, data_command&) {
  return equals_ignoring_case(request[2], "before")
             || equals_ignoring_case(request[2], "after")
           ? ""
           : options_are_wrong;
}

std::string list_insert(const data_command& x, live_rows& rows, const bounds&) {
  auto list = stored_list{rows, x.arguments[0]};
  if (list.is_other())
    return error_reply(wrong_type);
  if (list.size() == 0)
    return integer_reply(0);
  const auto found = search_list(list, {.element = x.arguments[2], .wanted = 1}, rows);
  if (!found)
    return error_reply(list_search_is_too_long);
  if (found->empty() || rows.lacks_rows())
    return integer_reply(-1);
  const auto is_after = equals_ignoring_case(x.arguments[1], "after");
  list.insert(found->front() + (is_after ? 1 : 0), x.arguments[3]);
  rows.notify(event_class::list, "linsert", list.key());
  return list_size_reply(list);
}

struct list_position_options {
  list_search search{.wanted = 1};
  bool has_count = false;
};

/// LPOS key element [RANK rank] [COUNT count] [MAXLEN length]
std::string read_list_position(request_arguments words, list_position_options& out) {
  out.search.element = words[1];
  // Redis cannot negate the lowest integer. It takes that rank as -1, and any COUNT as 0.
  auto is_lowest = false;
  for (auto i = std::size_t{2}; i < words.size(); i += 2) {
    if (i + 1 == words.size())
      return options_are_wrong;
    const auto amount = parse_at_least(words[i + 1], 0);
    if (equals_ignoring_case(words[i], "rank")) {
      const auto rank = parse_integer(words[i + 1]);
      if (!rank)
        return not_an_integer;
      if (*rank == 0)
        return "ERR RANK can't be zero: use 1 to start from the first match, 2 from the "
               "second ... or use negative to start from the end of the list";
      out.search.is_from_right = *rank < 0;
      is_lowest = *rank == std::numeric_limits<std::int64_t>::min();
      out.search.skipped = is_lowest ? 0 : list_distance_of(*rank) - 1;
    } else if (equals_ignoring_case(words[i], "count")) {
      if (!amount)
        return "ERR COUNT can't be negative";
      out.search.wanted = *amount;
      out.has_count = true;
    } else if (equals_ignoring_case(words[i], "maxlen")) {
      if (!amount)
        return "ERR MAXLEN can't be negative";
      out.search.length_max = *amount;
    } else {
      return options_are_wrong;
    }
  }
  if (is_lowest && out.has_count)
    out.search.wanted = 0;
  return {};
}

void list_position(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  auto options = list_position_options{};
  if (const auto failure = read_list_position(x.from(0), options); !failure.empty())
    return put_error(out, failure);
  const auto list = stored_list{rows, x.arguments[0]};
  if (list.is_other())
    return put_error(out, wrong_type);
  constexpr auto index_bytes = std::uint64_t{12}; // Enough below 10^9.
  const auto count_max = most.reply_max.bytes / index_bytes;
  if (options.search.wanted == 0 || options.search.wanted > count_max)
    options.search.wanted = count_max + 1;
  const auto found = search_list(list, options.search, rows);
  if (!found)
    return put_error(out, list_search_is_too_long);
  if (found->size() > count_max)
    return put_error(
      out, "ERR the reply exceeds " + to_text(most.reply_max)
             + " (resp.request_max); use a smaller COUNT");
  if (options.has_count)
    put_array(out, found->size());
  else if (found->empty())
    put_null(out, x.protocol());
  for (const auto index : *found)
    put_integer(out, static_cast<std::int64_t>(index));
}

// -- pops, and their blocking forms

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
  const bounds& most) {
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
std::string list_pop(const data_command& x, live_rows& rows, const bounds& most) {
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

/// BLPOP key [key ...] timeout
template <list_end At>
std::string list_blocking_pop(const data_command& x, live_rows& rows, const bounds&) {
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
std::string list_multi_pop(const data_command& x, live_rows& rows, const bounds& most) {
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
  return request.size() > 5 ? read_last_as_timeout(request, out) : std::string{};
}

/// Also RPOPLPUSH, which names no ends.
template <bool Blocks>
std::string list_move(const data_command& x, live_rows& rows, const bounds&) {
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

constexpr auto list_command_rows = std::to_array<command_spec>({
  data_spec(
    "llen", 256, 2, "readonly fast", one_key, "list", "1.0.0",
    "Count the elements of a list", list_length),
  data_spec(
    "lindex", 257, 3, "readonly", one_key, "list", "1.0.0",
    "Get the element at an index of a list", list_index),
  data_spec(
    "lrange", 258, 4, "readonly", one_key, "list", "1.0.0",
    "Get the elements between two indexes of a list", list_range, read_list_range),
  data_spec(
    "lpos", 259, -3, "readonly", one_key, "list", "6.0.6",
    "Find the indexes of an element in a list", list_position,
    only_check<list_position_options, read_list_position>),
  data_spec(
    "lpush", 512, -3, "write denyoom fast", one_key, "list", "1.0.0",
    "Add elements at the left end of a list", list_push<list_end::left, true>),
  data_spec(
    "rpush", 513, -3, "write denyoom fast", one_key, "list", "1.0.0",
    "Add elements at the right end of a list", list_push<list_end::right, true>),
  data_spec(
    "lpushx", 514, -3, "write denyoom fast", one_key, "list", "2.2.0",
    "Add elements at the left end of a list that exists",
    list_push<list_end::left, false>),
  data_spec(
    "rpushx", 515, -3, "write denyoom fast", one_key, "list", "2.2.0",
    "Add elements at the right end of a list that exists",
    list_push<list_end::right, false>),
  data_spec(
    "lset", 516, 4, "write denyoom", one_key, "list", "1.0.0",
    "Replace the element at an index of a list", list_set),
  data_spec(
    "ltrim", 517, 4, "write", one_key, "list", "1.0.0",
    "Keep only the elements between two indexes of a list", list_trim, read_list_range),
  data_spec(
    "lrem", 518, 4, "write", one_key, "list", "1.0.0",
    "Search a list for a value, and remove some or all matches", list_remove,
    read_list_remove),
  data_spec(
    "linsert", 519, 5, "write denyoom", one_key, "list", "2.2.0",
    "Add an element next to another one in a list", list_insert, read_list_insert),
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
    list_blocking_pop<list_end::left>, read_last_as_timeout),
  data_spec(
    "brpop", 523, -3, "write noscript blocking", list_keys_and_timeout, "list", "2.0.0",
    "Take an element from the right end of one of several lists, or wait for one",
    list_blocking_pop<list_end::right>, read_last_as_timeout),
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
    list_move<true>, read_last_as_timeout),
});

} // namespace

std::span<const command_spec> list_commands() { return list_command_rows; }

} // namespace troupe::router::redis
