#include "actors/parts/rights_of.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/link/link_config.hpp"
#include "router/data/snapshot_cell.hpp"
#include "router/redis/databases/databases_actor.hpp"
#include "router/redis/databases/parts.hpp"
#include "router/redis/pubsub/admin.pb.h"
#include "router/redis/pubsub/event_flags.hpp"
#include "router/redis/pubsub/feature.hpp"
#include "router/redis/pubsub/hub_actor.hpp"
#include "router/redis/values/pattern.hpp"

#include <array>
#include <memory>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

/// A new master may have elements whose wake-ups were lost with the old one.
class new_map_waker final : public data_watcher {
public:
  explicit new_map_waker(pubsub_hub& hub) : hub_{&hub} {}

  void changed(const data_snapshot_ptr& /*now*/) override {
    hub_->use([](pubsub_hub::access in) { in.core.look_again(in.out); });
  }

private:
  pubsub_hub* hub_;
};

void prepare_pubsub(parts::environment& in) {
  auto config = in.config_of<pubsub_config>();
  config.message_bytes_max = in.config_of<cluster::link_config>().frame_bytes_max / 2;
  const auto self = in.get<cluster::stored_identity>();
  auto* hub = in.make<pubsub_hub>(
    config, self.id, self.incarnation, *in.context.clock, *in.context.metrics);
  in.locator->put(hub);
  in.locator->put(static_cast<note_reader*>(hub));
  in.locator->put(in.make<pubsub_feature>(*hub));
  const auto waker = std::make_shared<new_map_waker>(*hub);
  in.keep(waker, [] {});
  in.get<snapshot_cell*>()->watch(waker);
}

std::vector<actors::child_spec> pubsub_children(parts::environment& in) {
  const auto start = [&in] {
    return in.engine->spawn(
      make_pubsub, pubsub_environment{
                     .context = &in.context,
                     .hub = in.get<pubsub_hub*>(),
                     .links = in.get<cluster::links_actor>(),
                     .membership = in.get<cluster::membership_actor>(),
                     .registry = in.get<registry::registry_actor>(),
                     .data = in.get<data_client_actor>()});
  };
  return {in.child("pubsub", start, pubsub_name)};
}

// -- the shell

constexpr auto listed_channels_max = 1'000;
constexpr auto shown_name_bytes_max = std::size_t{256};
constexpr auto shell_pattern_steps_max = std::size_t{50'000'000};

std::string printable_channel(std::string_view name) {
  auto result = std::string{};
  for (const auto x : name.substr(0, shown_name_bytes_max))
    if (x >= ' ' && x <= '~' && x != '\\')
      result += x;
    else
      result += fmt::format("\\x{:02x}", static_cast<unsigned char>(x));
  return name.size() > shown_name_bytes_max ? result + "..." : result;
}

/// Returns the index of the set that the caller's key is bound to; none if it may use all.
expected<std::optional<std::uint32_t>> set_of_caller(const parts::rpc_context& in) {
  const auto* directory = in.get<database_directory*>();
  const auto set = directory != nullptr ? directory->set_of(in.who) : std::string{};
  if (set && set->empty())
    return std::optional<std::uint32_t>{};
  const auto place = set ? directory->find(*set, 0) : std::nullopt;
  if (!place)
    return fail(ec::wrong_state, "this node does not know the sets of databases yet");
  return std::optional{place->terms.id / databases_per_set};
}

void list_channels_for(
  const parts::rpc_context& in, const pubsub::v1::ChannelsQuery& x,
  const parts::answer<pubsub::v1::ChannelsQuery>& to) {
  const auto* hub = in.get<pubsub_hub*>();
  if (hub == nullptr)
    return to.fail(parts::not_joined());
  const auto set = set_of_caller(in);
  if (!set)
    return to.fail(set.error());
  const auto rights = parts::rights_of(in.who, in.node->locator);
  constexpr auto kinds = std::to_array<std::pair<topic_kind, const char*>>(
    {{topic_kind::channel, "channel"},
     {topic_kind::pattern, "pattern"},
     {topic_kind::shard_channel, "shard channel"}});
  auto reply = pubsub::v1::ChannelsQuery::Reply{};
  auto steps_left = shell_pattern_steps_max;
  for (const auto& kind : kinds)
    for (const auto& each : hub->ask([&](const pubsub_core& core) {
           return core.interests().list(kind.first, *set);
         })) {
      const auto& name = each.of.name;
      if (
        (!x.pattern().empty() && !matches_pattern(x.pattern(), name, steps_left))
        || !actors::permits(
          rights, actors::right::read, notified_key(name, name).value_or(name)))
        continue;
      if (reply.channels_size() == listed_channels_max) {
        reply.set_has_more(true);
        break;
      }
      auto& row = *reply.add_channels();
      row.set_name(printable_channel(name));
      row.set_kind(kind.second);
      row.set_set(each.of.scope);
      row.set_subscribers(static_cast<std::uint64_t>(each.client_count));
      row.set_nodes(static_cast<std::uint32_t>(each.node_count));
    }
  if (steps_left == 0)
    return to.fail(
      fail(ec::invalid_argument, "the pattern takes too long; use a simpler one"));
  to(std::move(reply));
}

void answer_channels(
  const parts::rpc_context& in, const pubsub::v1::ChannelsQuery& x,
  const parts::answer<pubsub::v1::ChannelsQuery>& to) {
  if (!in.get<databases_actor>() || set_of_caller(in))
    return list_channels_for(in, x, to);
  // An edit without a change makes the node read the list of databases.
  in.request<databases_actor>(
    to, list_edit{[](database_list&) { return error{}; }},
    [in, x, to](caf::ok_atom) { list_channels_for(in, x, to); });
}

expected<pubsub::v1::ChannelsQuery> ask_channels(const parts::invocation& call) {
  auto result = pubsub::v1::ChannelsQuery{};
  result.set_pattern(call.first_argument());
  return result;
}

parts::shown
view_channels(const pubsub::v1::ChannelsQuery::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table("no subscribers");
  for (const auto& each : x.channels())
    text.add(
      {{"NAME", each.name()},
       {"KIND", each.kind()},
       {"SET", each.set()},
       {"SUBSCRIBERS", each.subscribers()},
       {"NODES", each.nodes()}});
  if (x.has_more())
    text.notes.push_back({"(and more)", parts::tone::faint});
  return {parts::to_json(x), std::move(text)};
}

} // namespace

parts::part pubsub_part() {
  return {
    .name = "pubsub",
    .stage = parts::part_stage::member,
    .needs = {"data"},
    .config = {schema_of<pubsub_config>()},
    .register_codecs = register_pubsub_codecs,
    .prepare = prepare_pubsub,
    .children = pubsub_children,
    .rpcs = {parts::using_services(parts::answering(answer_channels))},
    .commands = {{
      .name = "channels",
      .parameters = {{"PATTERN"}},
      .about = "list the channels and patterns that Redis clients subscribe to",
      .details
      = "Covers all nodes, and shows at most 1000 rows. A key that is bound to a set of "
        "databases sees only that set. "
        "PATTERN is one of Redis, such as 'chat:*'.",
      .run = parts::showing(ask_channels, view_channels),
    }},
  };
}

} // namespace troupe::router::redis
