#include "router/address/address_actor.hpp"

#include "actors/base/containers.hpp"
#include "actors/net/port_roster_io.hpp"
#include "actors/os/posix_program.hpp"
#include "router/address/posix_connections.hpp"
#include "router/data/catalog_access.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <tuple>
#include <utility>

#include <caf/send.hpp>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;
using actors::port_kind;

constexpr auto announcement_deadline = 10s;
constexpr auto census_interval = 10ms;

/// A kind and a name in the registry. The instance is the address.
struct entry_name {
  registry::entry_kind kind;
  std::string_view name;
};

// Connections have a kind of their own, because many actors hear of each change of `config`.
constexpr auto clients_kind = registry::entry_kind{8};

// Nodes of 0.4 know the first name, and the key in the catalog, so they compete for the same lease.
constexpr auto renewals_name = entry_name{registry::entry_kind::config, "front.address"};
constexpr auto connections_name = entry_name{clients_kind, "all"};
constexpr auto recent_name = entry_name{clients_kind, "recent"};

// About 5,000 connections of a few application servers.
constexpr auto connections_bytes_max = std::size_t{32} << 10U;

// The ports report their new connections at once. Those of shells and workers, and those that no
// port has accepted yet, must wait for the next list of all connections.
constexpr auto share_interval_min = 20ms;

// One with each renewal, because a client may not know the new holder yet.
constexpr auto tickle_count = 4;

port_stage stage_of(port_kind x) {
  switch (x) {
    case port_kind::front:
      return port_stage::proxy;
    case port_kind::http:
      return port_stage::calls;
    case port_kind::sql:
      return port_stage::sql;
    default:
      return port_stage::data;
  }
}

std::vector<port_kind> kinds_of(std::optional<port_stage> stage) {
  auto result = std::vector<port_kind>{};
  for (const auto x : actors::port_kinds)
    if (stage_of(x) == stage)
      result.push_back(x);
  return result;
}

std::map<std::uint16_t, port_stage> stages_by_port(const address_environment& in) {
  auto result = std::map<std::uint16_t, port_stage>{};
  for (const auto& x : in.ports->listeners())
    result.emplace(x.where.port, stage_of(x.kind));
  return result;
}

// Failures are ignored. If a renewal is lost, the other nodes wait longer before they take over. If a
// list of connections is lost, the next holder does not reset those connections.
void publish(const address_environment& in, entry_name x, const std::string& value) {
  const auto bytes = as_bytes(value);
  caf::anon_send(
    in.registry, registry::put_entry{
                   {x.kind, std::string{x.name}, in.config.public_address},
                   {bytes.begin(), bytes.end()}});
}

} // namespace

void address_actor_state::start(address_environment environment) {
  environment_ = std::move(environment);
  key_ = "front/address/" + environment_.config.public_address;
  core_.emplace(environment_.config, environment_.self, environment_.random);
  for (const auto& x : {renewals_name, connections_name, recent_name})
    registry::subscribe_or_quit(
      self_, environment_.registry, announcement_deadline, {x.kind, std::string{x.name}});
  const auto publish_recent
    = [in = environment_](const std::string& text) { publish(in, recent_name, text); };
  recent_ = self_->spawn<caf::linked>(
    make_recent_sharer, recent_environment{
                          environment_.context, environment_.ports,
                          environment_.config.host(), publish_recent});
  tick_lease();
}

// The connections of a dead node are needed after its entry has been removed.
std::uint64_t address_actor_state::on(const registry::push& x) {
  for (const auto& [entry, removed] : *x.changes) {
    if (entry.key.instance != environment_.config.public_address || removed)
      continue;
    const auto value = std::string{as_text(entry.value)};
    if (entry.key.kind == clients_kind) {
      if (value.empty() || entry.owner == environment_.owner)
        shared_by_others_.erase({entry.owner, entry.key.name});
      else
        shared_by_others_[{entry.owner, entry.key.name}] = value;
      continue;
    }
    core_->announced(value, now());
    if (value.empty())
      tick_lease();
  }
  return x.number;
}

void address_actor_state::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  if (now() >= lease_due_)
    tick_lease();
  if (departure_)
    tick_departure();
  alarm_.plan(self_, *environment_.context->clock, lease_due_);
  if (!core_->is_holder())
    return;
  if (now() >= share_due_)
    share_connections();
  alarm_.plan(self_, *environment_.context->clock, share_due_);
}

// A node that leaves is not ready, but must go on after a failed renewal while it has clients.
void address_actor_state::tick_lease() {
  lease_due_ = time_point::max();
  core_->ready_is(
    now() < has_address_until_
    || (environment_.is_node_ready() && environment_.ports->are_ready()));
  perform(core_->tick(now()));
}

void address_actor_state::perform(const output& out) {
  const auto& config = environment_.config;
  if (out.remove_address)
    run({"ip", "address", "del", config.public_address, "dev", config.public_interface});
  if (out.set_address) {
    set_address(out.has_moved);
    wake_former_clients();
    alarm_.plan(self_, *environment_.context->clock, share_due_);
  }
  lease_due_ = std::min(lease_due_, out.wake_at);
  alarm_.plan(self_, *environment_.context->clock, lease_due_);
  if (out.put) {
    publish(environment_, renewals_name, out.put->value);
    write(*out.put);
  }
  if (out.read)
    read();
  if (out.released && released_.pending())
    released_.deliver(caf::ok_atom_v);
}

// -- the departure

caf::result<caf::ok_atom> address_actor_state::on(const release_address& x) {
  released_ = self_->make_response_promise<caf::ok_atom>();
  auto result = released_;
  if (now() >= has_address_until_) {
    release();
    return result;
  }
  for (const auto kind : actors::port_kinds)
    environment_.ports->expect_leave(kind);
  departure_.emplace(x.within, now());
  tick_departure();
  return result;
}

void address_actor_state::tick_departure() {
  const auto census = take_census();
  const auto out = departure_->tick(census, now());
  for (const auto x : kinds_of(out.cut))
    environment_.ports->cut(x, environment_.config.host());
  if (out.cut)
    environment_.context->log.warn(
      "connections are cut, because the public address must move", "port",
      to_string(kinds_of(out.cut).front()), "count",
      census.stages.at(static_cast<std::size_t>(*out.cut)).connections);
  for (const auto x : kinds_of(out.vacate))
    environment_.ports->vacate(x);
  if (!out.release)
    return alarm_.plan(self_, *environment_.context->clock, now() + census_interval);
  share_connections(); // Those whose clients have not heard of their end.
  release();
  environment_.context->log.info(
    "this node has given up the public address", "address",
    environment_.config.public_address);
}

departure::census address_actor_state::take_census() {
  auto result = departure::census{
    .has_early_work = environment_.ports->has_early_work(),
    .is_vacating = std::ranges::all_of(kinds_of(departure_->stage()), [this](auto x) {
      return environment_.ports->is_vacating(x);
    })};
  const auto stages = stages_by_port(environment_);
  const auto all = own_connections();
  if (!all) { // Then each port gets all of its time.
    for (const auto& [_, stage] : stages)
      result.stages.at(static_cast<std::size_t>(stage)).connections = 1;
    return result;
  }
  for (const auto& x : *all)
    if (const auto* stage = find_or_null(stages, x.port)) {
      auto& load = result.stages.at(static_cast<std::size_t>(*stage));
      ++(x.is_handshake ? load.handshakes : load.connections);
    }
  return result;
}

void address_actor_state::release() {
  departure_.reset();
  auto out = core_->release(now());
  out.remove_address = out.remove_address || now() < has_address_until_;
  perform(out);
}

// -- the connections

std::optional<std::vector<client_connection>> address_actor_state::own_connections() {
  auto all = connections_at(environment_.config.host());
  if (!all) {
    if (!std::exchange(has_listing_failed_, true))
      environment_.context->log.warn(
        "cannot list the connections at the public address", "why",
        sentence_of(all.error()));
    return std::nullopt;
  }
  auto stages = stages_by_port(environment_);
  // No stage waits for shells and workers, but the next holder must reset them, too.
  stages.emplace(environment_.link_port, port_stage::data);
  std::erase_if(*all, [&stages](const auto& x) { return !stages.contains(x.port); });
  // If not all can be shared, browsers come last, because they have timeouts.
  std::ranges::sort(*all, [&stages](const auto& a, const auto& b) {
    return std::tie(stages.at(b.port), a) < std::tie(stages.at(a.port), b);
  });
  return std::move(*all);
}

void address_actor_state::share_connections() {
  constexpr auto rest_ratio = 20; // A machine with many sockets needs long to list them.
  const auto began = now();
  const auto all = own_connections();
  share_due_
    = now()
      + std::max<duration>(
        {share_interval_min, pause_after(shared_), rest_ratio * (now() - began)});
  share_due_ = std::min(share_due_, now() + environment_.config.renew_interval);
  if (!all)
    return;
  if (auto text = print_connections(*all, connections_bytes_max); text != shared_) {
    shared_ = std::move(text);
    publish(environment_, connections_name, shared_);
  }
  self_->send(recent_, connections_listed{began});
}

void address_actor_state::wake_former_clients() {
  for (const auto& [_, text] : std::exchange(shared_by_others_, {}))
    for (auto& x : read_connections(text))
      tickles_left_[std::move(x)] = tickle_count;
  if (tickles_left_.empty())
    return;
  auto clients = std::vector<client_connection>{};
  for (auto& [client, count] : tickles_left_) {
    clients.push_back(client);
    --count;
  }
  std::erase_if(tickles_left_, [](const auto& x) { return x.second == 0; });
  const auto why = send_tickle_acks(environment_.config.host(), clients);
  if (why && tickles_left_.empty())
    environment_.context->log.warn(
      "clients of the former holder may still wait; the node needs CAP_NET_RAW", "why",
      sentence_of(why));
}

// -- the catalog

void address_actor_state::write(const address_lease::write& x) {
  auto put = storage::catalog_put{key_, x.value, storage::is_absent{}};
  if (x.expected)
    put.expected = storage::has_version{*x.expected};
  const auto catalog = catalog_access{self_, environment_.data, core_->answer_within()};
  catalog.write("front/address/", put, [this](const catalog_written& y) {
    if (y.status == storage::catalog_status::ok)
      return perform(core_->written(y.version, now()));
    perform(y.status ? core_->lost(now()) : core_->failed(now()));
  });
}

void address_actor_state::read() {
  const auto catalog
    = catalog_access{self_, environment_.data, environment_.config.lease};
  catalog.get(key_, [this](const expected<storage::catalog_entry>& x) {
    perform(x ? core_->seen(x->version, x->value, now()) : core_->failed(now()));
  });
}

// -- the interface

void address_actor_state::set_address(bool has_moved) {
  const auto& config = environment_.config;
  has_address_until_ = now() + config.lease;
  const auto seconds = std::to_string(core_->valid_for().count());
  run(
    {"ip", "address", "replace", config.public_address, "dev", config.public_interface,
     "valid_lft", seconds, "preferred_lft", seconds});
  if (!has_moved)
    return;
  environment_.context->log.info(
    "this node has the public address now", "address", config.public_address);
  const auto address = config.host();
  if (address.find(':') == std::string::npos) // With IPv6, the kernel does it.
    run({"arping", "-q", "-U", "-c", "1", "-I", config.public_interface, address});
}

void address_actor_state::run(const std::vector<std::string>& command) {
  // After this time another node may have the address, and the command must not take effect.
  const auto done
    = actors::run_program({.command = command}, {}, environment_.config.lease);
  if (!done)
    environment_.context->log.error(
      "the public address cannot be set; the node needs CAP_NET_ADMIN, and the packages "
      "iproute2 and iputils-arping",
      "program", command.front(), "why", sentence_of(done.error()));
}

address_actor::behavior_type make_address_holder(
  address_actor::stateful_pointer<address_actor_state> self,
  const address_environment& environment) {
  actors::install_defaults(self, environment.context);
  self->state.start(environment);
  return {
    [self](const release_address& x) { return self->state.on(x); },
    [self](const registry::push& x) { return self->state.on(x); },
    [self](caf::tick_atom, std::uint64_t number) { self->state.tick(number); },
  };
}

} // namespace troupe::router
