/// XGROUP: the consumer groups of a stream, and their consumers.
///
/// Source: Redis 7.0, t_stream.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/streams.hpp"
#include "router/redis/protocol/integer.hpp"

#include <array>
#include <optional>

namespace troupe::router::redis {

namespace {

using limits = string_evaluator_config;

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
std::string xgroup(const data_command& x, live_rows& rows, const limits&) {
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

void xgroup_help(const data_command&, live_rows&, const limits&, std::string& out) {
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
    "Remove a consumer group", xgroup<xgroup_destroy>),
  data_spec(
    "xgroup|help", 334, 2, "loading stale", {}, "stream", "5.0.0",
    "List the subcommands of XGROUP", xgroup_help),
  data_spec(
    "xgroup|setid", 609, -5, "write", xgroup_key, "stream", "5.0.0",
    "Set the id behind which a group continues", xgroup<xgroup_setid>),
});

constexpr auto stream_group_rows = std::to_array<command_spec>({
  container_spec(
    "xgroup", 1040, "stream", "5.0.0", "Manage the consumer groups of a stream",
    xgroup_rows),
});

} // namespace

std::span<const command_spec> stream_group_commands() { return stream_group_rows; }

} // namespace troupe::router::redis
