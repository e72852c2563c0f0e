/// XREAD and XREADGROUP.
///
/// If the entries do not fit into one reply, these return the first ones, as with a smaller COUNT.
/// Source: Redis 7.0, t_stream.c.

#include "actors/base/text.hpp"
#include "router/redis/commands/blocking.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/streams.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <numeric>
#include <optional>
#include <vector>

namespace troupe::router::redis {

namespace {

constexpr auto xread_stream_count_max = std::uint64_t{16'384};

/// The names of group and consumer are looked up in each stream.
constexpr auto xread_name_bytes_max = std::uint64_t{64} << 20;

/// The record of a delivery also has the pending entry, twice.
constexpr auto xread_pending_bytes = std::size_t{200};

struct xread_request {
  std::uint64_t count = std::numeric_limits<std::uint64_t>::max(); // For each stream.
  std::optional<std::string_view> group{};
  std::string_view consumer{};
  bool needs_ack = true;
  std::size_t keys_at = 0; // Among the arguments.
  request_arguments keys{};
  request_arguments ids{};
};

std::string
read_xread_streams(request_arguments words, std::size_t at, xread_request& out) {
  const auto rest = words.subspan(at);
  if (rest.size() % 2 != 0)
    return "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be "
           "specified.";
  if (rest.size() / 2 > xread_stream_count_max)
    return one_command_refusal("streams", xread_stream_count_max);
  out.keys_at = at;
  out.keys = rest.first(rest.size() / 2);
  out.ids = rest.last(rest.size() / 2);
  return {};
}

std::string only_for_xreadgroup(std::string_view option) {
  return fmt::format(
    "ERR The {} option is only supported by XREADGROUP. You called XREAD instead.",
    option);
}

/// [GROUP group consumer] [COUNT count] [BLOCK ms] [NOACK] STREAMS key [key ...] id [id ...]
/// @param timeout gets BLOCK
std::string read_xread(
  request_arguments words, bool is_group, xread_request& out, data_command& timeout) {
  for (auto i = std::size_t{0}; i < words.size() && out.keys.empty(); ++i) {
    const auto is = [&](std::string_view x, std::size_t value_count) {
      return i + value_count < words.size() && equals_ignoring_case(words[i], x);
    };
    auto failure = std::string{};
    if (is("block", 1)) {
      failure = read_block_milliseconds(words[++i], timeout);
    } else if (is("count", 1)) {
      const auto count = parse_integer(words[++i]);
      if (!count)
        return not_an_integer;
      out.count = *count > 0 ? static_cast<std::uint64_t>(*count) : xread_request{}.count;
    } else if (is("streams", 1)) {
      failure = read_xread_streams(words, i + 1, out);
    } else if (is("group", 2)) {
      if (!is_group)
        return only_for_xreadgroup("GROUP");
      out.group = words[++i];
      out.consumer = words[++i];
    } else if (is("noack", 0)) {
      if (!is_group)
        return only_for_xreadgroup("NOACK");
      out.needs_ack = false;
    } else {
      return "ERR syntax error";
    }
    if (!failure.empty())
      return failure;
  }
  if (out.keys.empty())
    return "ERR syntax error";
  const auto name_bytes = out.group.value_or("").size() + out.consumer.size();
  if (name_bytes * out.keys.size() > xread_name_bytes_max)
    return one_command_refusal("bytes of names", xread_name_bytes_max);
  return is_group && !out.group ? "ERR Missing GROUP option for XREADGROUP" : "";
}

std::string read_xread(request_arguments words, bool is_group, xread_request& out) {
  auto timeout = data_command{};
  return read_xread(words, is_group, out, timeout);
}

template <bool IsGroup>
std::string check_xread(request_arguments request, data_command& out) {
  auto asked = xread_request{};
  return read_xread(request.subspan(1), IsGroup, asked, out);
}

std::vector<std::size_t> xread_keys(request_arguments words) {
  auto asked = xread_request{};
  static_cast<void>(read_xread(words, true, asked)); // A wrong request may have no keys.
  auto result = std::vector<std::size_t>(asked.keys.size());
  std::iota(result.begin(), result.end(), asked.keys_at);
  return result;
}

/// The streams that have something for the client.
class xread_reply {
public:
  xread_reply(resp_version in, const bounds& most)
      : in_{in}, bytes_left_{most.reply_max.bytes} {}

  [[nodiscard]] resp_version protocol() const { return in_; }
  [[nodiscard]] bool empty() const { return streams_.count == 0; }
  [[nodiscard]] bool is_full() const { return is_full_; }
  [[nodiscard]] std::size_t entry_count() const { return entries_.count; }

  /// Adds an entry to the current stream. Returns false if it does not fit. The first one always
  /// does, so that the client advances.
  /// @param put appends the entry to its argument
  template <class Put>
  bool add_entry(std::size_t other_bytes, Put put) {
    const auto begin = entries_.bytes.size();
    put(entries_.bytes);
    const auto bytes = entries_.bytes.size() - begin + other_bytes;
    is_full_ = bytes > bytes_left_ && has_entry_;
    if (is_full_) {
      entries_.bytes.resize(begin);
      return false;
    }
    bytes_left_ -= std::min(bytes, bytes_left_);
    has_entry_ = true;
    ++entries_.count;
    return true;
  }

  void end_stream(std::string_view key) {
    auto& out = streams_.add();
    if (in_ == resp_version::two)
      put_array(out, 2);
    put_bulk(out, key);
    entries_.put_into(out);
    entries_ = {};
  }

  void put_into(std::string& out) const {
    if (in_ == resp_version::two)
      put_array(out, streams_.count);
    else
      put_map(out, in_, streams_.count);
    out += streams_.bytes;
  }

private:
  resp_version in_;
  std::size_t bytes_left_;
  bool has_entry_ = false;
  bool is_full_ = false;
  counted_replies streams_;
  counted_replies entries_;
};

/// Adds up to `count` entries behind `last`. Returns their ids.
std::vector<stream_id> xread_entries(
  const stored_stream& stream, stream_id last, std::uint64_t count,
  std::size_t other_bytes, xread_reply& reply) {
  auto result = std::vector<stream_id>{};
  const auto from = std::min(stream.count_up_to(last), stream.size());
  const auto to = from + std::min(count, stream.size() - from);
  stream.visit(
    from, to, tree_direction::forward, [&](stream_id id, stream_fields fields) {
      const auto fits = reply.add_entry(
        other_bytes, [&](std::string& out) { put_stream_entry(out, id, fields); });
      if (fits)
        result.push_back(id);
      return fits;
    });
  return result;
}

// -- XREAD

void xread(const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  if (x.has(data_flag::has_waited)) {
    out += resume_read(x, rows, most);
    return;
  }
  auto asked = xread_request{};
  if (const auto failure = read_xread(x.from(0), false, asked); !failure.empty())
    return put_error(out, failure);
  auto reply = xread_reply{x.protocol(), most};
  auto last_ids = std::vector<std::string>{};
  for (auto i = std::size_t{0}; i < asked.keys.size(); ++i) {
    const auto stream = stored_stream{rows, asked.keys[i]};
    if (stream.is_other())
      return put_error(out, wrong_type);
    if (asked.ids[i] == ">")
      return put_error(
        out, "ERR The > ID can be specified only when calling XREADGROUP using the GROUP "
             "<group> <consumer> option.");
    const auto last = asked.ids[i] == "$" ? std::optional{stream.history().last_id}
                                          : parse_stream_id(asked.ids[i]);
    if (!last)
      return put_error(out, bad_stream_id);
    if (!reply.is_full() && !xread_entries(stream, *last, asked.count, 0, reply).empty())
      reply.end_stream(asked.keys[i]);
    if (reply.empty())
      last_ids.push_back(to_string(*last));
  }
  if (!reply.empty())
    return reply.put_into(out);
  auto again = x;
  for (auto i = std::size_t{0}; i < last_ids.size(); ++i)
    again.arguments[asked.keys_at + asked.keys.size() + i] = last_ids[i];
  out += nothing_yet(again, rows, null_array_reply(x.protocol()));
}

// -- XREADGROUP

/// Checks all streams, before any is changed. Like Redis, it takes ">" for the highest id.
std::string read_xreadgroup_ids(
  const xread_request& asked, live_rows& rows, std::vector<stream_id>& out) {
  const auto group = asked.group.value_or("");
  for (auto i = std::size_t{0}; i < asked.keys.size(); ++i) {
    const auto stream = stored_stream{rows, asked.keys[i]};
    if (stream.is_other())
      return wrong_type;
    if (!stream.groups().find(group))
      return no_key_or_group(asked.keys[i], group) + " in XREADGROUP with GROUP option";
    if (asked.ids[i] == "$")
      return "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the "
             "history of this consumer by specifying a proper ID, or use the > ID to get new "
             "messages. The $ ID would just return an empty result set.";
    const auto id = asked.ids[i] == ">" ? std::optional{stream_id_max}
                                        : parse_stream_id(asked.ids[i]);
    if (!id)
      return bad_stream_id;
    out.push_back(*id);
  }
  return {};
}

/// Delivers entries that the group has not read. Without any, it changes nothing: a change would
/// wake the other readers, and they this one.
void xreadgroup_new(
  const xread_request& asked, std::string_view key, live_rows& rows, xread_reply& reply) {
  auto stream = stored_stream{rows, key};
  auto group = stream.groups().find(asked.group.value_or(""));
  if (!group)
    return;
  const auto ids = xread_entries(
    stream, group->last_id, asked.count, asked.needs_ack ? xread_pending_bytes : 0,
    reply);
  if (ids.empty())
    return;
  const auto consumer = meet_consumer(stream, *group, asked.consumer, rows, key);
  const auto progress = stream_progress{stream};
  for (const auto id : ids) {
    progress.advance(*group, id);
    if (asked.needs_ack)
      stream.groups().put_pending(*group, {id, consumer.number, rows.wall_ms(), 1});
  }
  stream.groups().put(*group);
  stream.save();
  reply.end_stream(key);
}

/// Delivers the consumer's pending entries from `first` on again.
void xreadgroup_pending(
  const xread_request& asked, std::string_view key, stream_id first, live_rows& rows,
  xread_reply& reply) {
  auto stream = stored_stream{rows, key};
  const auto group = stream.groups().find(asked.group.value_or(""));
  if (!group)
    return;
  const auto consumer = meet_consumer(stream, *group, asked.consumer, rows, key);
  auto delivered = std::vector<pending_entry>{};
  stream.groups().visit_pending(*group, consumer, first, [&](const pending_entry& x) {
    const auto index = stream.index_of(x.id);
    const auto fits = reply.add_entry(xread_pending_bytes, [&](std::string& out) {
      if (index)
        return put_stream_entry_at(out, stream, *index, reply.protocol());
      put_array(out, 2);
      put_stream_id(out, x.id);
      put_null_array(out, reply.protocol());
    });
    if (fits && index)
      delivered.push_back({x.id, x.consumer, rows.wall_ms(), x.delivery_count + 1});
    return fits && reply.entry_count() < asked.count;
  });
  for (const auto& x : delivered)
    stream.groups().put_pending(*group, x);
  stream.save();
  // An empty array would say that nothing is pending.
  if (reply.entry_count() > 0 || !reply.is_full())
    reply.end_stream(key);
}

std::string xreadgroup(const data_command& x, live_rows& rows, const bounds& most) {
  auto asked = xread_request{};
  if (const auto failure = read_xread(x.from(0), true, asked); !failure.empty())
    return error_reply(failure);
  auto last_ids = std::vector<stream_id>{};
  if (const auto failure = read_xreadgroup_ids(asked, rows, last_ids); !failure.empty())
    return error_reply(failure);
  auto reply = xread_reply{x.protocol(), most};
  for (auto i = std::size_t{0}; i < asked.keys.size() && !reply.is_full(); ++i) {
    if (const auto first = id_after(last_ids[i]))
      xreadgroup_pending(asked, asked.keys[i], *first, rows, reply);
    else
      xreadgroup_new(asked, asked.keys[i], rows, reply);
  }
  if (reply.empty())
    return nothing_yet(x, rows, null_array_reply(x.protocol()));
  auto result = std::string{};
  reply.put_into(result);
  return result;
}

constexpr auto stream_read_rows = std::to_array<command_spec>({
  with_keys(
    xread_keys,
    data_spec(
      "xread", 333, -4, "readonly blocking movablekeys", {}, "stream", "5.0.0",
      "Get the entries of streams behind given ids, or wait for some", xread,
      check_xread<false>)),
  with_keys(
    xread_keys,
    data_spec(
      "xreadgroup", 604, -7, "write blocking movablekeys", {}, "stream", "5.0.0",
      "Get new or pending entries as a consumer of a group, or wait for some", xreadgroup,
      check_xread<true>)),
});

} // namespace

std::span<const command_spec> stream_read_commands() { return stream_read_rows; }

std::string_view group_of_xreadgroup(const data_command& x) {
  auto asked = xread_request{};
  return read_xread(x.from(0), true, asked).empty() ? asked.group.value_or("") : "";
}

} // namespace troupe::router::redis
