#include "router/redis/pubsub/feature.hpp"

#include "router/redis/pubsub/event_flags.hpp"
#include "router/redis/pubsub/hub.hpp"
#include "router/redis/pubsub/unblock.hpp"
#include "router/redis/values/pattern.hpp"

#include <array>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

/// Some 100 ms. The thread also sends heartbeats.
constexpr auto listing_steps_max = std::size_t{50'000'000};

constexpr auto pubsub_help = std::to_array<std::string_view>(
  {"PUBSUB has these subcommands:", "CHANNELS [<pattern>]",
   "    List the channels that have subscribers on any node.", "NUMPAT",
   "    Count the different patterns that have subscribers.", "NUMSUB [<channel> ...]",
   "    Count the subscribers of each channel on all nodes, without those",
   "    of patterns.", "SHARDCHANNELS [<pattern>]",
   "    List the shard channels that have subscribers on any node.",
   "SHARDNUMSUB [<shardchannel> ...]",
   "    Count the subscribers of each shard channel on all nodes.", "HELP",
   "    Show this text."});

std::uint32_t set_index_of(const port_client& x) {
  return x.origin.database.id / databases_per_set;
}

bool may_see_channel(const port_task& task, std::string_view name) {
  return actors::permits(
    task.client.who.rights, actors::right::read, notified_key(name, name).value_or(name));
}

std::vector<interest_table::total>
topics_for(const pubsub_hub& hub, const port_task& task, topic_kind kind) {
  return hub.ask([&](const pubsub_core& core) {
    return core.interests().list(kind, set_index_of(task.client));
  });
}

std::string list_channels(const pubsub_hub& hub, const port_task& task, topic_kind kind) {
  const auto& words = task.words;
  if (words.size() > 3)
    return error_reply(fmt::format(
      "ERR unknown subcommand or wrong number of arguments for '{}'. Try PUBSUB HELP.",
      words[1]));
  auto names = std::string{};
  auto count = std::size_t{0};
  auto steps_left = listing_steps_max;
  for (const auto& x : topics_for(hub, task, kind)) {
    const auto& name = x.of.name;
    if (words.size() == 3 && !matches_pattern(words[2], name, steps_left)) {
      if (steps_left == 0)
        return error_reply("ERR the pattern takes too long to match; use a simpler one");
    } else if (may_see_channel(task, name)) {
      put_bulk(names, name);
      ++count;
    }
  }
  auto result = std::string{};
  put_array(result, count);
  return result + names;
}

std::string
count_subscribers(const pubsub_hub& hub, const port_task& task, topic_kind kind) {
  const auto names = std::span{task.words}.subspan(2);
  auto result = std::string{};
  put_array(result, 2 * names.size());
  for (const auto& name : names) {
    const auto topic = pubsub_topic{kind, set_index_of(task.client), name};
    const auto count = hub.ask(
      [&](const pubsub_core& core) { return core.interests().client_count(topic); });
    put_bulk(result, name);
    put_integer(result, may_see_channel(task, name) ? count : 0);
  }
  return result;
}

std::string answer_pubsub(const pubsub_hub& hub, const port_task& task) {
  const auto name = task.spec->name;
  const auto kind
    = name.starts_with("pubsub|shard") ? topic_kind::shard_channel : topic_kind::channel;
  if (name.ends_with("channels"))
    return list_channels(hub, task, kind);
  if (name.ends_with("numsub"))
    return count_subscribers(hub, task, kind);
  if (name.ends_with("numpat"))
    return integer_reply(
      static_cast<std::int64_t>(topics_for(hub, task, topic_kind::pattern).size()));
  auto result = std::string{};
  put_lines(result, pubsub_help);
  return result;
}

std::string event_setting_refusal(std::string_view why) {
  return error_reply(fmt::format(
    "ERR CONFIG SET failed (possibly related to argument 'notify-keyspace-events') - {}",
    why));
}

} // namespace

bool pubsub_feature::serves(const command_spec& spec) const {
  return spec.name.starts_with("pubsub|") || spec.name == "client|unblock";
}

void pubsub_feature::run(port_task task, task_done done) {
  if (task.spec->name == "client|unblock")
    return unblock_client(*hub_, task, std::move(done));
  hub_->when_confirmed([hub = hub_, task = std::move(task), done = std::move(done)] {
    done(answer_pubsub(*hub, task));
  });
}

void pubsub_feature::add_config(const port_client& client, config_values& out) const {
  const auto flags = hub_->ask(
    [&](const pubsub_core& core) { return core.event_flags(set_index_of(client)); });
  out.emplace_back("notify-keyspace-events", shown_event_flags(flags));
}

void pubsub_feature::set_config(
  const port_client& client, const std::string& /*name*/, const std::string& value,
  task_done done) {
  const auto flags = parse_event_flags(value);
  if (!flags)
    return done(
      event_setting_refusal("Invalid event class character. Use 'Ag$lshzxeKEtmdn'."));
  // It concerns all keys, and only the pattern `*` covers the text "*" and the empty one.
  const auto& rights = client.who.rights;
  if (
    !actors::permits(rights, actors::right::write, "*")
    || !actors::permits(rights, actors::right::write, ""))
    return done(
      error_reply("NOPERM this user has no permissions to run the 'config|set' command"));
  hub_->store_events(
    {set_index_of(client), *flags,
     [hub = hub_, done = std::move(done)](const error& why) {
       if (why)
         done(event_setting_refusal(troupe::sentence_of(why)));
       else
         hub->when_confirmed([done] { done(simple_reply("OK")); });
     }});
}

} // namespace troupe::router::redis
