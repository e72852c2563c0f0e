#include "router/redis/port/client_state.hpp"

#include "actors/base/containers.hpp"
#include "router/redis/databases/directory.hpp"
#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <array>
#include <chrono>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

std::optional<std::string>
set_of_key(const actors::client_identity& who, const port_environment& in) {
  if (in.databases == nullptr || who.name.empty())
    return std::string{};
  return in.databases->set_of(who.name);
}

/// On these ports, a key that is bound to a set gets that set.
bool admits_all_sets(std::string_view set_of_port) {
  return set_of_port.empty() || set_of_port == standalone_set;
}

/// A viewer sees the cluster, but no data, and changes nothing.
bool is_for_viewers(const command_spec& x) {
  using id = command_id;
  constexpr auto others = std::array{
    id::call,
    id::client_kill,
    id::client_unblock,
    id::cluster_countkeysinslot,
    id::cluster_getkeysinslot,
    id::config_resetstat,
    id::config_set,
    id::monitor,
    id::wait,
    id::watch};
  return !x.is_data() && !x.has_flag("write") && x.group != "pubsub"
         && x.group != "scripting" && !has_element(others, x.id);
}

std::string client_flags(const client_state& x, const client_activity& activity) {
  auto result = std::string{};
  result += activity.is_monitor ? "O" : "";
  result += activity.is_subscribed() ? "P" : "";
  result += activity.queued_count ? "x" : "";
  result += activity.is_blocked ? "b" : "";
  result += x.readonly ? "r" : "";
  return result.empty() ? "N" : result;
}

} // namespace

void feature_table::add(port_feature* x) {
  if (x == nullptr)
    return;
  all_.push_back(x);
  const auto ask = [&](const command_spec& spec) {
    if (x->serves(spec))
      by_id_.at(static_cast<std::size_t>(spec.id)) = x;
  };
  for (const auto& spec : all_commands()) {
    ask(spec);
    std::ranges::for_each(spec.subcommands, ask);
  }
}

void find_database(client_state& client, const port_environment& in) {
  client.database_version = in.database_version;
  const auto of_key = set_of_key(client.who, in);
  const auto& of_port = client.terms.database_set;
  const auto goes_by_key = admits_all_sets(of_port) && of_key && !of_key->empty();
  client.database_set = goes_by_key ? *of_key : of_port;
  const auto place
    = in.databases != nullptr
        ? in.databases->find(client.database_set, client.database_number)
        : database_list{}.find(client.database_set, client.database_number);
  client.has_database = place && of_key && refusal_of_set(client.who, client, in).empty();
  client.database = place.value_or(database_place{});
}

std::string refusal_of_set(
  const actors::client_identity& who, const client_state& client,
  const port_environment& in) {
  const auto& of_port = client.terms.database_set;
  const auto of_key = set_of_key(who, in).value_or("");
  if (admits_all_sets(of_port) || of_key.empty() || of_key == of_port)
    return {};
  return error_reply(
    "NOPERM this key is bound to other databases than those of this port");
}

void check_key_again(client_state& client, const port_environment& in) {
  if (
    in.keys == nullptr || client.who.role == actors::key_role::none
    || client.checked_at == in.key_version)
    return;
  client.checked_at = in.key_version;
  auto who = (*in.keys)(client.key, client.peer);
  client.who = who ? std::move(*who) : actors::client_identity{};
}

std::string
refusal_of(const command_spec& spec, client_state& client, const port_environment& in) {
  using actors::key_role;
  using id = command_id;
  if (
    in.keys == nullptr || spec.id == id::auth || spec.id == id::hello
    || spec.id == id::quit || spec.id == id::reset)
    return {};
  check_key_again(client, in);
  if (client.who.role == key_role::none)
    return error_reply(
      spec.group == "sentinel"
        ? "NOAUTH Authentication required. Set the key also as the password of the sentinels."
        : "NOAUTH Authentication required.");
  // A monitor sees all keys, and only the pattern `*` covers the empty one.
  if (
    (client.who.role == key_role::viewer && !is_for_viewers(spec))
    || (spec.id == id::monitor && !actors::permits(client.who.rights, actors::right::read, "")))
    return error_reply(
      "NOPERM this user has no permissions to run the '" + std::string{spec.name}
      + "' command");
  return {};
}

port_client port_client_of(const client_state& x) {
  return {
    x.who,
    x.origin(),
    x.database.home,
    x.database_set,
    x.database_number,
    x.terms.is_cluster_port && !x.is_standalone(),
    x.id};
}

// Some libraries demand all these fields. The port has no buffers of the kinds that show 0.
std::string
client_line(const client_state& x, const client_activity& activity, time_point now) {
  const auto seconds = [now](time_point since) {
    return std::chrono::duration_cast<std::chrono::seconds>(now - std::min(since, now))
      .count();
  };
  return fmt::format(
    "id={} addr={} name={} age={} idle={} flags={} db={} sub={} psub={} ssub={} multi={} "
    "qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 obl=0 oll=0 omem={} tot-mem={} cmd={} user={} "
    "resp={} lib-name={} lib-ver={}\n",
    x.id, x.peer, x.name, seconds(x.terms.since), seconds(x.active_at),
    client_flags(x, activity), x.database_number, activity.channel_count,
    activity.pattern_count, activity.shard_channel_count,
    activity.queued_count ? static_cast<std::int64_t>(*activity.queued_count) : -1,
    activity.reply_bytes, activity.held_bytes,
    x.last_command != nullptr ? x.last_command->name : "NULL", x.user(),
    static_cast<int>(x.protocol), x.library, x.library_version);
}

} // namespace troupe::router::redis
