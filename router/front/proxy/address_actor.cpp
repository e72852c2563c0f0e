#include "router/front/proxy/address_actor.hpp"

#include "actors/base/sure_reply.hpp"
#include "actors/os/posix_program.hpp"
#include "router/data/catalog_access.hpp"
#include "router/front/proxy/front_actor.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::router::front {

namespace {

using namespace std::chrono_literals;

constexpr auto announcement_deadline = 10s;

// The name of the registry's entries with announced renewals. The instance is the address.
constexpr auto renewals_name = std::string_view{"front.address"};

} // namespace

void address_actor_state::start(address_environment environment) {
  environment_ = std::move(environment);
  key_ = "front/address/" + environment_.config.public_address;
  core_.emplace(environment_.config, environment_.self, environment_.random);
  subscribe();
  perform(core_->tick(now()));
}

void address_actor_state::subscribe() {
  registry::subscribe_or_quit(
    self_, environment_.registry, announcement_deadline,
    {registry::entry_kind::config, std::string{renewals_name}});
}

std::uint64_t address_actor_state::on(const registry::push& x) {
  for (const auto& change : *x.changes)
    if (
      change.entry.key.instance == environment_.config.public_address && !change.removed)
      core_->announced(std::string{as_text(change.entry.value)}, now());
  return x.number;
}

// An announcement may be lost: the others then wait longer.
void address_actor_state::announce(const std::string& value) {
  const auto bytes = as_bytes(value);
  self_
    ->request(
      environment_.registry, announcement_deadline,
      registry::put_entry{
        {registry::entry_kind::config, std::string{renewals_name},
         environment_.config.public_address},
        {bytes.begin(), bytes.end()}})
    .then([](caf::ok_atom) {}, [](const error&) {});
}

void address_actor_state::tick(std::uint64_t number) {
  if (alarm_.rings(number))
    perform(core_->tick(now()));
}

void address_actor_state::on(const release_address& x) {
  if (x.vacate && now() < has_address_until_)
    return x.vacate([self = caf::actor_cast<address_actor>(self_), done = x.done] {
      caf::anon_send(self, release_address{done});
    });
  released_ = x.done;
  auto out = core_->release(now());
  out.remove_address = out.remove_address || now() < has_address_until_;
  perform(out);
}

void address_actor_state::perform(const output& out) {
  const auto& config = environment_.config;
  if (out.remove_address)
    run({"ip", "address", "del", config.public_address, "dev", config.public_interface});
  if (out.set_address)
    set_address(out.has_moved);
  alarm_.plan(self_, *environment_.context->clock, out.wake_at);
  if (out.put) {
    announce(out.put->value);
    write(*out.put);
  }
  if (out.read)
    read();
  if (out.released)
    std::exchange(released_, [] {})();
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
  const auto address = config.public_address.substr(0, config.public_address.find('/'));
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
    [self](const release_address& x) { self->state.on(x); },
    [self](const registry::push& x) { return self->state.on(x); },
    [self](caf::tick_atom, std::uint64_t number) { self->state.tick(number); },
  };
}

void drain_front(
  const open_front& front, const address_actor& holder, duration within,
  std::function<void()> done) {
  auto close = [&front, within, done = std::move(done)] {
    front.if_open(&proxy_port::drain, within, done);
  };
  if (!holder)
    return close();
  // The rest of the time is for the release.
  const auto vacate = [&front, within](const std::function<void()>& release) {
    front.if_open(&proxy_port::vacate, within - within / 10, release);
  };
  caf::anon_send(
    holder,
    release_address{sure_reply(std::move(close), [](const auto& x) { x(); }), vacate});
}

} // namespace troupe::router::front
