/// XGROUP and XINFO: manage and describe a stream's consumer groups and their consumers.
///
/// Source: Redis 7.0, t_stream.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/streams.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>

namespace troupe::router::redis {

namespace {

/// Destroying a group drops whole pages, so it may remove more than other commands.
constexpr auto xgroup_destroy_pending_max = 4 * one_command_elements_max;

/// A subcommand with its stream. The arguments are the subcommand, key, group and others.
struct xgroup_call {
  const data_command& asked;
  live_rows& rows;
  stored_stream& stream;
  std::optional<stream_group> group;
  std::int64_t entries_read;

  [[nodiscard]] std::string_view key() const { return asked.arguments[1]; }

  void save(std::string_view event) const {
    stream.save();
    rows.notify(event_class::stream, event, key());
  }

  [[nodiscard]] std::string no_group() const {
    return error_reply(no_such_group(key(), asked.arguments[2]));
  }
};

struct xgroup_options {
  bool creates_stream = false;
  std::int64_t entries_read = -1;
};

/// [MKSTREAM] [ENTRIESREAD count], which only CREATE and SETID have room for.
std::string read_xgroup_options(const data_command& x, xgroup_options& out) {
  for (auto i = std::size_t{4}; i < x.arguments.size(); ++i) {
    const auto word = x.arguments[i];
    if (x.spec->name == "xgroup|create" && equals_ignoring_case(word, "mkstream")) {
      out.creates_stream = true;
    } else if (i + 1 < x.arguments.size() && equals_ignoring_case(word, "entriesread")) {
      const auto count = parse_integer(x.arguments[++i]);
      if (!count || *count < -1)
        return count ? "ERR value for ENTRIESREAD must be positive or -1"
                     : not_an_integer;
      out.entries_read = *count;
    } else {
      return bad_stream_subcommand(x);
    }
  }
  return {};
}

template <std::string (*Subcommand)(xgroup_call&)>
std::string xgroup(const data_command& x, live_rows& rows, const bounds&) {
  auto options = xgroup_options{};
  if (const auto failure = read_xgroup_options(x, options); !failure.empty())
    return error_reply(failure);
  auto stream = stored_stream{rows, x.arguments[1]};
  if (stream.is_other())
    return error_reply(wrong_type);
  if (!stream.exists() && !options.creates_stream)
    return error_reply(
      "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may "
      "want to use the MKSTREAM option to create an empty stream automatically.");
  auto call = xgroup_call{
    x, rows, stream, stream.groups().find(x.arguments[2]), options.entries_read};
  return Subcommand(call);
}

std::string xgroup_create(xgroup_call& call) {
  const auto& words = call.asked.arguments;
  if (words.size() > 7)
    return error_reply(bad_stream_subcommand(call.asked));
  const auto id = words[3] == "$" ? std::optional{call.stream.history().last_id}
                                  : parse_stream_id(words[3]);
  if (!id)
    return error_reply(bad_stream_id);
  if (call.group)
    return error_reply("BUSYGROUP Consumer Group name already exists");
  call.stream.groups().add(words[2], *id, call.entries_read);
  call.save("xgroup-create");
  return simple_reply("OK");
}

std::string xgroup_setid(xgroup_call& call) {
  const auto& words = call.asked.arguments;
  if (!call.group)
    return call.no_group();
  if (words.size() > 6)
    return error_reply(bad_stream_subcommand(call.asked));
  const auto id = words[3] == "$" ? std::optional{call.stream.history().last_id}
                                  : parse_stream_bound(words[3]);
  if (!id)
    return error_reply(bad_stream_id);
  call.group->last_id = *id;
  call.group->entries_read = call.entries_read;
  call.stream.groups().put(*call.group);
  call.save("xgroup-setid");
  return simple_reply("OK");
}

std::string xgroup_destroy(xgroup_call& call) {
  if (!call.group)
    return integer_reply(0);
  auto& groups = call.stream.groups();
  if (groups.pending_count(*call.group) > xgroup_destroy_pending_max)
    return error_reply(
      one_command_refusal("pending entries", xgroup_destroy_pending_max));
  groups.remove(*call.group);
  call.save("xgroup-destroy");
  return integer_reply(1);
}

std::string xgroup_createconsumer(xgroup_call& call) {
  if (!call.group)
    return call.no_group();
  const auto name = call.asked.arguments[3];
  if (call.stream.groups().find_consumer(*call.group, name))
    return integer_reply(0);
  call.stream.groups().add_consumer(*call.group, name, call.rows.wall_ms());
  call.save("xgroup-createconsumer");
  return integer_reply(1);
}

std::string xgroup_delconsumer(xgroup_call& call) {
  if (!call.group)
    return call.no_group();
  auto& groups = call.stream.groups();
  const auto consumer = groups.find_consumer(*call.group, call.asked.arguments[3]);
  if (!consumer)
    return integer_reply(0);
  const auto pending = groups.pending_count(*call.group, *consumer);
  if (pending > one_command_elements_max)
    return error_reply(one_command_refusal("pending entries"));
  groups.remove_consumer(*call.group, *consumer);
  call.save("xgroup-delconsumer");
  return integer_reply(static_cast<std::int64_t>(pending));
}

void xgroup_help(const data_command&, live_rows&, const bounds&, std::string& out) {
  constexpr auto lines = std::to_array<std::string_view>({
    "XGROUP has these subcommands:",
    "CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]",
    "    Adds a group that reads the entries behind the id. MKSTREAM creates the stream.",
    "CREATECONSUMER <key> <group> <consumer>",
    "    Adds a consumer to the group.",
    "DELCONSUMER <key> <group> <consumer>",
    "    Removes a consumer with its pending entries.",
    "DESTROY <key> <group>",
    "    Removes the group.",
    "SETID <key> <group> <id|$> [ENTRIESREAD <count>]",
    "    Lets the group continue behind the id.",
    "HELP",
    "    Shows this text.",
  });
  put_lines(out, lines);
}

constexpr auto xgroup_key = key_positions{2, 2, 1};

constexpr auto xgroup_rows = std::to_array<command_spec>({
  data_spec(
    "xgroup|create", 605, -5, "write denyoom", xgroup_key, "stream", "5.0.0",
    "Add a consumer group to a stream", xgroup<xgroup_create>),
  data_spec(
    "xgroup|createconsumer", 606, 5, "write denyoom", xgroup_key, "stream", "6.2.0",
    "Add a consumer to a group", xgroup<xgroup_createconsumer>),
  data_spec(
    "xgroup|delconsumer", 607, 5, "write", xgroup_key, "stream", "5.0.0",
    "Remove a consumer with its pending entries", xgroup<xgroup_delconsumer>),
  data_spec(
    "xgroup|destroy", 608, 4, "write", xgroup_key, "stream", "5.0.0",
    "Remove a group with its consumers and pending entries", xgroup<xgroup_destroy>),
  data_spec(
    "xgroup|help", 334, 2, "loading stale", {}, "stream", "5.0.0",
    "List the subcommands of XGROUP", xgroup_help),
  data_spec(
    "xgroup|setid", 609, -5, "write", xgroup_key, "stream", "5.0.0",
    "Set the id behind which a group continues", xgroup<xgroup_setid>),
});

// -- XINFO

/// Writes the reply of a subcommand. Its lists end early if the reply no longer `fits`.
class xinfo_writer {
public:
  xinfo_writer(
    std::string& out, const stored_stream& stream, resp_version in, const bounds& most)
      : out_{out}, stream_{stream}, groups_{stream.groups()}, progress_{stream}, in_{in},
        size_max_{out.size() + most.reply_max.bytes} {}

  [[nodiscard]] bool fits() const { return out_.size() <= size_max_; }

  void put_stream() {
    put_head(10);
    put_number("groups", groups_.size());
    put_bulk(out_, "first-entry");
    put_stream_entry_at(out_, stream_, 0, in_);
    put_bulk(out_, "last-entry");
    put_stream_entry_at(out_, stream_, stream_.size() - 1, in_);
  }

  /// @param count of entries, and of each list of pending entries
  void put_full_stream(std::uint64_t count) {
    put_head(9);
    put_bulk(out_, "entries");
    if (!put_stream_entries(
          out_, stream_, 0, std::min(count, stream_.size()), tree_direction::forward,
          size_max_))
      return;
    put_bulk(out_, "groups");
    put_array(out_, groups_.size());
    groups_.visit([&](const stream_group& x) {
      put_full_group(x, count);
      return fits();
    });
  }

  void put_groups() {
    put_array(out_, groups_.size());
    groups_.visit([&](const stream_group& x) {
      put_named(6, x.name);
      put_number("consumers", groups_.consumer_count(x));
      put_number("pending", groups_.pending_count(x));
      put_progress(x);
      return fits();
    });
  }

  void put_consumers(const stream_group& group, std::uint64_t wall_ms) {
    put_array(out_, groups_.consumer_count(group));
    groups_.visit_consumers(group, [&](const stream_consumer& x) {
      put_named(3, x.name);
      put_number("pending", groups_.pending_count(group, x));
      put_number("idle", wall_ms - std::min(wall_ms, x.seen_ms));
      return fits();
    });
  }

private:
  void put_number(std::string_view name, std::uint64_t x) {
    put_number_pair(out_, name, x);
  }

  void put_if_known(std::string_view name, std::optional<std::int64_t> x) {
    put_bulk(out_, name);
    if (x)
      put_integer(out_, *x);
    else
      put_null(out_, in_);
  }

  void put_id(std::string_view name, stream_id x) {
    put_bulk(out_, name);
    put_stream_id(out_, x);
  }

  void put_named(std::size_t pair_count, std::string_view name) {
    put_map(out_, in_, pair_count);
    put_pair(out_, "name", name);
  }

  void put_head(std::size_t pair_count) {
    const auto nodes = stream_.node_count();
    put_map(out_, in_, pair_count);
    put_number("length", stream_.size());
    put_number("radix-tree-keys", nodes);
    put_number(
      "radix-tree-nodes", nodes + 1); // There is no such tree, but clients expect it.
    put_id("last-generated-id", stream_.history().last_id);
    put_id("max-deleted-entry-id", stream_.history().max_deleted_id);
    put_number("entries-added", stream_.history().entries_added);
    put_id("recorded-first-entry-id", stream_.first_id());
  }

  void put_progress(const stream_group& x) {
    put_id("last-delivered-id", x.last_id);
    put_if_known(
      "entries-read",
      x.entries_read == -1 ? std::nullopt : std::optional{x.entries_read});
    put_if_known("lag", progress_.lag_of(x));
  }

  /// @param owner null for those of the whole group
  void put_pending(
    const stream_group& group, const stream_consumer* owner, std::uint64_t count) {
    const auto all = owner != nullptr ? groups_.pending_count(group, *owner)
                                      : groups_.pending_count(group);
    put_number("pel-count", all);
    put_bulk(out_, "pending");
    put_array(out_, std::min(all, count));
    const auto put = [&](const pending_entry& x) {
      put_array(out_, owner != nullptr ? 3 : 4);
      put_stream_id(out_, x.id);
      if (owner == nullptr)
        put_bulk(out_, groups_.owner_name(group, x));
      put_integer(out_, static_cast<std::int64_t>(x.delivered_ms));
      put_integer(out_, static_cast<std::int64_t>(x.delivery_count));
      return --count > 0 && fits();
    };
    if (owner != nullptr)
      groups_.visit_pending(group, *owner, {}, put);
    else
      groups_.visit_pending(group, {}, put);
  }

  void put_full_group(const stream_group& group, std::uint64_t count) {
    put_named(7, group.name);
    put_progress(group);
    put_pending(group, nullptr, count);
    put_bulk(out_, "consumers");
    put_array(out_, groups_.consumer_count(group));
    groups_.visit_consumers(group, [&](const stream_consumer& x) {
      put_named(4, x.name);
      put_number("seen-time", x.seen_ms);
      put_pending(group, &x, count);
      return fits();
    });
  }

  std::string& out_;
  const stored_stream& stream_;
  const stream_groups& groups_;
  stream_progress progress_;
  resp_version in_;
  std::size_t size_max_;
};

// These return Redis's error, or "" after they have written the reply.

/// STREAM key [FULL [COUNT count]]
std::string xinfo_stream(
  const data_command& x, const live_rows&, const stored_stream&, xinfo_writer& out) {
  const auto options = x.from(2);
  if (options.empty()) {
    out.put_stream();
    return {};
  }
  const auto has_count = options.size() == 3 && equals_ignoring_case(options[1], "count");
  if (!equals_ignoring_case(options[0], "full") || (options.size() > 1 && !has_count))
    return bad_stream_subcommand(x);
  constexpr auto default_count = std::int64_t{10};
  const auto count = has_count ? parse_integer(options[2]) : std::optional{default_count};
  if (!count)
    return not_an_integer;
  out.put_full_stream(
    *count == 0 ? std::numeric_limits<std::uint64_t>::max()
                : static_cast<std::uint64_t>(*count < 0 ? default_count : *count));
  return {};
}

std::string xinfo_groups(
  const data_command&, const live_rows&, const stored_stream&, xinfo_writer& out) {
  out.put_groups();
  return {};
}

std::string xinfo_consumers(
  const data_command& x, const live_rows& rows, const stored_stream& stream,
  xinfo_writer& out) {
  const auto group = stream.groups().find(x.arguments[2]);
  if (!group)
    return no_such_group(x.arguments[1], x.arguments[2]);
  out.put_consumers(*group, rows.wall_ms());
  return {};
}

template <auto Subcommand>
void xinfo(const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto stream = stored_stream{rows, x.arguments[1]};
  if (!stream.exists())
    return put_error(out, stream.is_other() ? wrong_type : "ERR no such key");
  const auto begin = out.size();
  auto writer = xinfo_writer{out, stream, x.protocol(), most};
  if (const auto failure = Subcommand(x, rows, stream, writer); !failure.empty())
    put_error(out, failure);
  else if (!writer.fits())
    replace_by_error(out, begin, reply_size_refusal(most));
}

void xinfo_help(const data_command&, live_rows&, const bounds&, std::string& out) {
  constexpr auto lines = std::to_array<std::string_view>({
    "XINFO has these subcommands:",
    "CONSUMERS <key> <group>",
    "    Lists the consumers of a group.",
    "GROUPS <key>",
    "    Describes each group, and how far it has read.",
    "STREAM <key> [FULL [COUNT <count>]]",
    "    Describes a stream. FULL adds entries, groups and consumers.",
    "HELP",
    "    Shows this text.",
  });
  put_lines(out, lines);
}

constexpr auto xinfo_key = key_positions{2, 2, 1};

constexpr auto xinfo_rows = std::to_array<command_spec>({
  data_spec(
    "xinfo|consumers", 336, 4, "readonly", xinfo_key, "stream", "5.0.0",
    "Describe who reads in a group, and how much each has pending",
    xinfo<xinfo_consumers>),
  data_spec(
    "xinfo|groups", 337, 3, "readonly", xinfo_key, "stream", "5.0.0",
    "Describe each group of a stream, and how far it has read", xinfo<xinfo_groups>),
  data_spec(
    "xinfo|help", 338, 2, "loading stale", {}, "stream", "5.0.0",
    "List the subcommands of XINFO", xinfo_help),
  data_spec(
    "xinfo|stream", 339, -3, "readonly", xinfo_key, "stream", "5.0.0",
    "Describe a stream", xinfo<xinfo_stream>),
});

constexpr auto stream_group_rows = std::to_array<command_spec>({
  container_spec(
    "xgroup", 1040, "stream", "5.0.0", "Manage the consumer groups of a stream",
    xgroup_rows),
  container_spec(
    "xinfo", 1041, "stream", "5.0.0", "Get facts about a stream and its groups",
    xinfo_rows),
});

} // namespace

std::span<const command_spec> stream_group_commands() { return stream_group_rows; }

} // namespace troupe::router::redis
