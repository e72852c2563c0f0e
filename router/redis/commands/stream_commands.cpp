/// Commands on the entries of a stream.
///
/// Source: Redis 7.0, t_stream.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/streams.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

namespace troupe::router::redis {

namespace {

// -- XADD, XTRIM

/// With `~` and without LIMIT, as in Redis.
constexpr auto xtrim_default_limit = std::uint64_t{10'000};

/// Trimming drops whole pages, so it may remove more than other commands.
constexpr auto xtrim_entries_max = 4 * one_command_elements_max;

struct xtrim_request {
  std::optional<std::uint64_t> length_max{};
  std::optional<stream_id> id_min{};
  bool is_approximate = false;
  std::optional<std::uint64_t> limit{}; // 0: none.

  [[nodiscard]] bool trims() const { return length_max || id_min; }
};

struct xadd_request {
  xtrim_request trim{};
  bool creates = true;
  std::optional<stream_id> id{}; // None for "*".
  bool has_sequence = true;      // False for "ms-*".
  stream_fields fields{};
};

/// Reads MAXLEN|MINID [=|~] threshold, and removes it from `words`.
std::string read_xtrim_threshold(request_arguments& words, xtrim_request& out) {
  if (out.trims())
    return "ERR syntax error, MAXLEN and MINID options at the same time are not compatible";
  const auto is_length = equals_ignoring_case(words[0], "maxlen");
  const auto has_sign = words.size() > 2 && (words[1] == "~" || words[1] == "=");
  out.is_approximate = has_sign && words[1] == "~";
  const auto threshold = words[has_sign ? 2 : 1];
  words = words.subspan(has_sign ? 3 : 2);
  if (!is_length) {
    out.id_min = parse_stream_id(threshold);
    return out.id_min ? "" : bad_stream_id;
  }
  const auto length = parse_integer(threshold);
  if (!length)
    return not_an_integer;
  out.length_max = static_cast<std::uint64_t>(*length);
  return *length < 0 ? "ERR The MAXLEN argument must be >= 0." : "";
}

/// Reads the options at the start of `words`, and removes them.
std::string read_xtrim_options(request_arguments& words, xtrim_request& out) {
  while (words.size() >= 2) {
    const auto is = [&](std::string_view x) { return equals_ignoring_case(words[0], x); };
    if (is("maxlen") || is("minid")) {
      if (auto failure = read_xtrim_threshold(words, out); !failure.empty())
        return failure;
      continue;
    }
    if (!is("limit"))
      break;
    const auto limit = parse_integer(words[1]);
    if (!limit)
      return not_an_integer;
    if (*limit < 0)
      return "ERR The LIMIT argument must be >= 0.";
    out.limit = static_cast<std::uint64_t>(*limit);
    words = words.subspan(2);
  }
  return {};
}

std::string check_xtrim_options(const xtrim_request& x, bool must_trim) {
  if (x.limit.value_or(0) > 0 && !x.trims())
    return "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy";
  if (must_trim && !x.trims())
    return "ERR syntax error, XTRIM must be called with a trimming strategy";
  if (x.limit && !x.is_approximate)
    return "ERR syntax error, LIMIT cannot be used without the special ~ option";
  return {};
}

/// key MAXLEN|MINID [=|~] threshold [LIMIT count]
std::string read_xtrim(request_arguments words, xtrim_request& out) {
  words = words.subspan(1);
  if (auto failure = read_xtrim_options(words, out); !failure.empty())
    return failure;
  return words.empty() ? check_xtrim_options(out, true) : "ERR syntax error";
}

/// Returns false if `text` is no id.
bool read_xadd_id(std::string_view text, xadd_request& out) {
  if (text == "*")
    return true;
  out.has_sequence = !text.ends_with("-*") || text.find('-') != text.size() - 2;
  out.id = parse_stream_id(out.has_sequence ? text : text.substr(0, text.size() - 2));
  return out.id.has_value();
}

/// key [NOMKSTREAM] [options of XTRIM] id field value [field value ...]
std::string read_xadd(request_arguments words, xadd_request& out) {
  for (words = words.subspan(1);; words = words.subspan(1)) {
    if (auto failure = read_xtrim_options(words, out.trim); !failure.empty())
      return failure;
    if (words.empty() || !equals_ignoring_case(words[0], "nomkstream"))
      break;
    out.creates = false;
  }
  if (!words.empty() && !read_xadd_id(words[0], out))
    return bad_stream_id;
  if (auto failure = check_xtrim_options(out.trim, false); !failure.empty())
    return failure;
  if (words.size() < 3 || words.size() % 2 == 0)
    return "ERR wrong number of arguments for 'xadd' command";
  out.fields = words.subspan(1);
  if (out.id == stream_id{} && out.has_sequence)
    return "ERR The ID specified in XADD must be greater than 0-0";
  return {};
}

/// Returns how many entries are over the threshold, within the limit.
/// @param added the id of one more entry, which is not in the stream yet
std::uint64_t xtrim_excess(
  const stored_stream& stream, const xtrim_request& asked,
  std::optional<stream_id> added) {
  const auto size = stream.size() + (added ? 1 : 0);
  auto result = std::uint64_t{0};
  if (asked.length_max)
    result = size - std::min(size, *asked.length_max);
  else if (asked.id_min)
    result = added && *added < *asked.id_min ? size : stream.count_below(*asked.id_min);
  if (!asked.is_approximate)
    return result;
  const auto limit = asked.limit.value_or(xtrim_default_limit);
  return std::min({result, limit == 0 ? result : limit, xtrim_entries_max});
}

bool xtrim_is_too_slow(const stored_stream& stream, std::uint64_t excess) {
  return excess > xtrim_entries_max
         && !stream.is_faster_to_rebuild(std::min(excess, stream.size()));
}

/// Returns how many entries are gone.
std::uint64_t
trim_stream(stored_stream& stream, const xtrim_request& asked, std::uint64_t excess) {
  const auto count = asked.is_approximate ? stream.start_of_node(excess)
                                          : std::min(excess, stream.size());
  if (count > 0)
    stream.remove_oldest(count);
  return count;
}

/// Returns none if the id would not be above `last`.
std::optional<stream_id>
xadd_id(const xadd_request& asked, stream_id last, std::uint64_t wall_ms) {
  if (!asked.id)
    return wall_ms > last.ms ? stream_id{wall_ms, 0} : id_after(last);
  auto result = *asked.id;
  if (!asked.has_sequence && result.ms == last.ms)
    result.sequence = last.sequence + 1; // If it wraps around, it is too low.
  return result > last ? std::optional{result} : std::nullopt;
}

std::string xadd(const data_command& x, live_rows& rows, const bounds&) {
  auto asked = xadd_request{};
  if (const auto failure = read_xadd(x.from(0), asked); !failure.empty())
    return error_reply(failure);
  const auto key = x.arguments[0];
  auto stream = stored_stream{rows, key};
  if (stream.is_other())
    return error_reply(wrong_type);
  if (!stream.exists() && !asked.creates)
    return null_reply(x.protocol());
  if (stream.history().last_id == stream_id_max)
    return error_reply(
      "ERR The stream has exhausted the last possible ID, unable to add more items");
  const auto id = xadd_id(asked, stream.history().last_id, rows.wall_ms());
  if (!id)
    return error_reply(
      "ERR The ID specified in XADD is equal or smaller than the target stream top item");
  const auto excess = xtrim_excess(stream, asked.trim, id);
  if (xtrim_is_too_slow(stream, excess))
    return error_reply(one_command_refusal("entries", xtrim_entries_max));
  stream.append(*id, asked.fields);
  const auto trimmed = trim_stream(stream, asked.trim, excess);
  stream.save();
  rows.notify(event_class::stream, "xadd", key);
  if (trimmed > 0)
    rows.notify(event_class::stream, "xtrim", key);
  auto result = std::string{};
  put_stream_id(result, *id);
  return result;
}

std::string xtrim(const data_command& x, live_rows& rows, const bounds&) {
  auto asked = xtrim_request{};
  if (const auto failure = read_xtrim(x.from(0), asked); !failure.empty())
    return error_reply(failure);
  auto stream = stored_stream{rows, x.arguments[0]};
  if (stream.is_other())
    return error_reply(wrong_type);
  const auto excess = xtrim_excess(stream, asked, std::nullopt);
  if (xtrim_is_too_slow(stream, excess))
    return error_reply(one_command_refusal("entries", xtrim_entries_max));
  const auto trimmed = trim_stream(stream, asked, excess);
  if (trimmed > 0) {
    stream.save();
    rows.notify(event_class::stream, "xtrim", x.arguments[0]);
  }
  return integer_reply(static_cast<std::int64_t>(trimmed));
}

// -- XDEL, XLEN

/// Like Redis, it reads the ids only if there is such a stream.
std::string xdel(const data_command& x, live_rows& rows, const bounds&) {
  auto stream = stored_stream{rows, x.arguments[0]};
  if (stream.is_other())
    return error_reply(wrong_type);
  if (!stream.exists())
    return integer_reply(0);
  if (x.from(1).size() > one_command_elements_max)
    return error_reply(one_command_refusal("entries"));
  auto ids = std::vector<stream_id>{};
  if (const auto failure = read_stream_ids(x.from(1), ids); !failure.empty())
    return error_reply(failure);
  auto removed = std::int64_t{0};
  for (const auto id : ids)
    removed += stream.remove(id) ? 1 : 0;
  if (removed > 0) {
    stream.save();
    rows.notify(event_class::stream, "xdel", x.arguments[0]);
  }
  return integer_reply(removed);
}

void xlen(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto stream = stored_stream{rows, x.arguments[0]};
  if (stream.is_other())
    return put_error(out, wrong_type);
  put_integer(out, static_cast<std::int64_t>(stream.size()));
}

// -- XRANGE, XREVRANGE

struct xrange_request {
  stream_id first{};
  stream_id last{};
  std::optional<std::uint64_t> count{};
};

/// key start end [COUNT count]
template <bool IsReverse>
std::string read_xrange(request_arguments words, xrange_request& out) {
  if (auto failure = read_first_id(words[IsReverse ? 2 : 1], out.first); !failure.empty())
    return failure;
  if (auto failure = read_last_id(words[IsReverse ? 1 : 2], out.last); !failure.empty())
    return failure;
  for (words = words.subspan(3); !words.empty(); words = words.subspan(2)) {
    if (words.size() < 2 || !equals_ignoring_case(words[0], "count"))
      return "ERR syntax error";
    const auto count = parse_integer(words[1]);
    if (!count)
      return not_an_integer;
    out.count = static_cast<std::uint64_t>(std::max(*count, std::int64_t{0}));
  }
  return {};
}

template <bool IsReverse>
void xrange(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  auto asked = xrange_request{};
  if (const auto failure = read_xrange<IsReverse>(x.from(0), asked); !failure.empty())
    return put_error(out, failure);
  const auto stream = stored_stream{rows, x.arguments[0]};
  if (stream.is_other())
    return put_error(out, wrong_type);
  if (stream.exists() && asked.count == std::uint64_t{0})
    return put_null_array(out, x.protocol());
  const auto low = stream.count_below(asked.first);
  const auto high = std::max(low, stream.count_up_to(asked.last));
  const auto count = std::min(high - low, asked.count.value_or(high - low));
  const auto from = IsReverse ? high - count : low;
  const auto direction = IsReverse ? tree_direction::backward : tree_direction::forward;
  const auto begin = out.size();
  if (!put_stream_entries(
        out, stream, from, from + count, direction, begin + most.reply_max.bytes))
    replace_by_error(out, begin, reply_size_refusal(most));
}

// -- XSETID

struct xsetid_request {
  stream_id last_id{};
  std::optional<std::uint64_t> entries_added{};
  stream_id max_deleted_id{}; // 0-0: it stays.
};

/// key last-id [ENTRIESADDED count] [MAXDELETEDID id]
std::string read_xsetid(request_arguments words, xsetid_request& out) {
  const auto last_id = parse_stream_id(words[1]);
  if (!last_id)
    return bad_stream_id;
  out.last_id = *last_id;
  for (words = words.subspan(2); !words.empty(); words = words.subspan(2)) {
    if (words.size() >= 2 && equals_ignoring_case(words[0], "entriesadded")) {
      const auto count = parse_integer(words[1]);
      if (!count || *count < 0)
        return count ? "ERR entries_added must be positive" : not_an_integer;
      out.entries_added = static_cast<std::uint64_t>(*count);
    } else if (words.size() >= 2 && equals_ignoring_case(words[0], "maxdeletedid")) {
      const auto id = parse_stream_id(words[1]);
      if (!id)
        return bad_stream_id;
      if (*id > out.last_id)
        return "ERR The ID specified in XSETID is smaller than the provided "
               "max_deleted_entry_id";
      out.max_deleted_id = *id;
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

std::string xsetid(const data_command& x, live_rows& rows, const bounds&) {
  auto asked = xsetid_request{};
  if (const auto failure = read_xsetid(x.from(0), asked); !failure.empty())
    return error_reply(failure);
  auto stream = stored_stream{rows, x.arguments[0]};
  if (!stream.exists())
    return error_reply(stream.is_other() ? wrong_type : "ERR no such key");
  if (asked.last_id < stream.id_at(stream.size() - 1))
    return error_reply(
      "ERR The ID specified in XSETID is smaller than the target stream top item");
  if (asked.entries_added.value_or(stream.size()) < stream.size())
    return error_reply(
      "ERR The entries_added specified in XSETID is smaller than the target stream length");
  const auto old = stream.history();
  stream.set_history(
    {asked.last_id,
     asked.max_deleted_id == stream_id{} ? old.max_deleted_id : asked.max_deleted_id,
     asked.entries_added.value_or(old.entries_added)});
  stream.save();
  rows.notify(event_class::stream, "xsetid", x.arguments[0]);
  return simple_reply("OK");
}

constexpr auto stream_rows = std::to_array<command_spec>({
  data_spec(
    "xadd", 600, -5, "write denyoom fast", one_key, "stream", "5.0.0",
    "Write an entry at the end of a stream, and get its id", xadd,
    only_check<xadd_request, read_xadd>),
  data_spec(
    "xtrim", 601, -4, "write", one_key, "stream", "5.0.0",
    "Remove the oldest entries of a stream", xtrim,
    only_check<xtrim_request, read_xtrim>),
  data_spec(
    "xdel", 602, -3, "write fast", one_key, "stream", "5.0.0",
    "Remove entries from a stream", xdel),
  data_spec(
    "xsetid", 603, -3, "write denyoom fast", one_key, "stream", "5.0.0",
    "Set the last id of a stream", xsetid, only_check<xsetid_request, read_xsetid>),
  data_spec(
    "xlen", 330, 2, "readonly fast", one_key, "stream", "5.0.0",
    "Count the entries of a stream", xlen),
  data_spec(
    "xrange", 331, -4, "readonly", one_key, "stream", "5.0.0",
    "Get the entries between two ids", xrange<false>,
    only_check<xrange_request, read_xrange<false>>),
  data_spec(
    "xrevrange", 332, -4, "readonly", one_key, "stream", "5.0.0",
    "Get the entries between two ids, the newest first", xrange<true>,
    only_check<xrange_request, read_xrange<true>>),
});

} // namespace

std::span<const command_spec> stream_commands() { return stream_rows; }

} // namespace troupe::router::redis
