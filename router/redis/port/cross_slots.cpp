#include "router/redis/port/cross_slots.hpp"

#include "router/redis/protocol/reply.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

constexpr auto logged_name_bytes_max = std::size_t{64};

std::string cross_slot_remedy(const client_state& client) {
  constexpr auto tags = "give the keys the same {tag}";
  if (speaks_cluster(client))
    return tags;
  const auto* advisor = client.terms.cross_slots;
  if (advisor == nullptr || advisor->standalone_port() == 0)
    return fmt::format("select another database than 0, or {}", tags);
  return fmt::format(
    "connect to port {}, which is one plain Redis with data of its own, or {}",
    advisor->standalone_port(), tags);
}

} // namespace

void cross_slot_advisor::report(const client_state& client, std::string_view command) {
  if (speaks_cluster(client))
    return;
  errors_.add();
  const auto library = client.library.substr(0, logged_name_bytes_max);
  // The port and the name are left out, because they often differ for each connection.
  const auto program = fmt::format(
    "{} {} {}", client.peer.substr(0, client.peer.rfind(':')), client.who.name, library);
  const auto now = client.active_at;
  const auto guard = std::lock_guard{mutex_};
  std::erase_if(
    logged_at_, [now](const auto& x) { return x.second + quiet_time <= now; });
  if (logged_at_.size() < clients_max && logged_at_.emplace(program, now).second)
    log_.warn(
      "a Redis client gets CROSSSLOT", "peer", client.peer, "name",
      client.name.substr(0, logged_name_bytes_max), "user", client.who.name, "library",
      library, "command", command, "remedy", cross_slot_remedy(client));
}

std::string refuse_cross_slots(const client_state& client) {
  if (auto* advisor = client.terms.cross_slots)
    advisor->report(
      client, client.last_command != nullptr ? client.last_command->name : "");
  return error_reply(
    "CROSSSLOT Keys in request don't hash to the same slot; "
    + cross_slot_remedy(client));
}

void advise_on_script_error(std::string& reply, const client_state& client) {
  constexpr auto start
    = std::string_view{"-ERR Script attempted to access a non local key"};
  auto* advisor = client.terms.cross_slots;
  if (advisor == nullptr || client.is_standalone() || !reply.starts_with(start))
    return;
  advisor->report(client, "eval");
  // The master's remedy stands between these, and the place in the script follows.
  const auto from = reply.find("; ");
  const auto to = std::min(reply.find(" script: "), reply.find('\r'));
  if (from < to)
    reply.replace(from, to - from, "; " + cross_slot_remedy(client));
}

} // namespace troupe::router::redis
