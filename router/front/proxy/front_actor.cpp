#include "router/front/proxy/front_actor.hpp"

#include "actors/base/bytes.hpp"
#include "router/front/routes/down_servers.hpp"
#include "router/front/routes/front_file.hpp"

#include <chrono>
#include <set>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;
using router::down_servers_name;

constexpr auto snapshot_deadline = 10s;

constexpr auto retry_after = duration{5s};

constexpr auto unusable_rules
  = "the new rules of the load balancer cannot be used; the former ones stay";

} // namespace

registry::entry_key registered_servers_key() {
  return {registry::entry_kind::config, std::string{registered_servers_name}, {}};
}

void front_actor_state::start(const front_actor_environment& environment) {
  environment_ = environment;
  if (!environment.servers.empty())
    announce();
  if (!environment.has_port)
    return;
  used_.rules = environment.front->file_rules;
  subscribe(registered_servers_name);
  subscribe(down_servers_name);
}

void front_actor_state::announce() {
  const auto text = print_value(environment_.servers);
  const auto bytes = as_bytes(text);
  self_
    ->request(
      environment_.registry, snapshot_deadline,
      registry::put_entry{registered_servers_key(), {bytes.begin(), bytes.end()}})
    .then([](caf::ok_atom) {}, [this](error& why) { self_->quit(std::move(why)); });
}

void front_actor_state::subscribe(std::string_view entries) {
  auto wanted = registry::subscribe_entries{
    {registry::entry_kind::config, std::string{entries}},
    caf::actor_cast<registry::registry_listener>(self_)};
  self_->request(environment_.registry, snapshot_deadline, std::move(wanted))
    .then([](caf::ok_atom) {}, [this](error& why) { self_->quit(std::move(why)); });
}

/// Looks up the names of servers in the background.
void front_actor_state::check(router::front_rules rules, callback done) {
  const auto number = ++check_count_;
  checks_.emplace(number, std::move(done));
  const auto self = caf::actor_cast<front_actor>(self_);
  router::check_rules(
    environment_.loop->sockets(), std::move(rules), [self, number](auto x) {
      caf::anon_send(
        self, front_rules_checked{
                number, std::make_shared<const expected<router::checked_rules_ptr>>(
                          std::move(x))});
    });
}

void front_actor_state::on(const front_rules_checked& x) {
  const auto done = checks_.extract(x.number);
  if (!done.empty())
    done.mapped()(*x.result);
}

caf::result<caf::ok_atom> front_actor_state::on(const check_front_rules& x) {
  auto rules = parse_front_rules(x.text, "front");
  if (!rules)
    return rules.error();
  auto promise = self_->make_response_promise<caf::ok_atom>();
  check(std::move(*rules), [promise](const auto& checked) mutable {
    if (checked)
      promise.deliver(caf::ok_atom_v);
    else
      promise.deliver(checked.error());
  });
  return promise;
}

// The others probe the server themselves. So it does not matter if an entry is lost.
void front_actor_state::on(const server_health_news& x) {
  const auto key = registry::entry_key{
    registry::entry_kind::config, std::string{down_servers_name}, to_string(x.server)};
  const auto ignore = [](const error&) {};
  if (x.up)
    self_->request(environment_.registry, snapshot_deadline, registry::erase_entry{key})
      .then([](caf::ok_atom) {}, ignore);
  else
    self_->request(environment_.registry, snapshot_deadline, registry::put_entry{key, {}})
      .then([](caf::ok_atom) {}, ignore);
}

std::uint64_t front_actor_state::on(const registry::push& x) {
  if (x.wanted.name == registered_servers_name)
    take_servers(x);
  else
    for (const auto& change : *x.changes)
      suspect(change);
  return x.number;
}

// Another node has found a server down.
void front_actor_state::suspect(const registry::view_change& x) const {
  if (x.removed || x.entry.owner == registry::owner_id{environment_.self})
    return;
  if (const auto server = actors::parse_address(x.entry.key.instance))
    environment_.front->suspect(*server);
}

void front_actor_state::take_servers(const registry::push& x) {
  const auto before = registered_;
  if (x.snapshot)
    registered_.clear();
  for (const auto& [entry, removed] : *x.changes) {
    registered_.erase(entry.owner);
    auto servers = std::vector<router::registration>{};
    if (removed)
      continue;
    if (const auto wrong = read_value(as_text(entry.value), servers))
      environment_.context->log.error(
        "registered servers of the load balancer cannot be read", "owner",
        to_string(entry.owner), "why", sentence_of(wrong));
    registered_.emplace(entry.owner, std::move(servers));
  }
  if (registered_ != before)
    apply();
}

void front_actor_state::on(const parts::document_text& x) {
  if (!environment_.has_port)
    return;
  auto rules = parse_front_rules(x.text, "front");
  if (!rules)
    return environment_.context->log.error(
      unusable_rules, "version", x.version, "why", sentence_of(rules.error()));
  next_ = written_rules{std::move(*rules), x.version, x.done};
  apply();
}

// One look-up at a time. What changes meanwhile is applied after it.
void front_actor_state::apply() {
  has_news_ = true;
  if (checked_)
    return;
  has_news_ = false;
  checked_ = next_ ? std::exchange(next_, std::nullopt) : used_;
  auto servers = std::set<router::registration>{}; // In the same order on all nodes.
  for (const auto& [_, registered] : registered_)
    servers.insert(registered.begin(), registered.end());
  auto rules = checked_->rules;
  for (const auto& x : router::add_registered(servers, rules))
    environment_.context->log.warn(
      "no group of the load balancer accepts a registered server", "server",
      print_value(x));
  check(std::move(rules), [this](const auto& checked) { applied(checked); });
}

void front_actor_state::applied(const expected<router::checked_rules_ptr>& checked) {
  const auto& log = environment_.context->log;
  const auto rules = *std::exchange(checked_, std::nullopt);
  const auto is_new = rules.version != used_.version;
  if (checked) {
    environment_.front->change(*checked);
    for (const auto& server : (*checked)->left_out)
      log.warn(
        "the name of a registered server is not known", "server", to_string(server));
    used_ = {rules.rules, rules.version};
    if (rules.done)
      rules.done({});
    if (is_new)
      log.info("the load balancer has new rules", "version", rules.version);
  } else {
    log.error(
      unusable_rules, "version", rules.version, "why", sentence_of(checked.error()));
    if (is_new)
      has_news_ = true; // The former rules need the latest servers.
    else                // They worked before, so the trouble may pass.
      environment_.context->clock->after(self_, retry_after, caf::tick_atom_v);
  }
  if (has_news_)
    apply();
}

front_actor::behavior_type make_front(
  front_actor::stateful_pointer<front_actor_state> self,
  const front_actor_environment& environment) {
  actors::install_defaults(self, environment.context);
  self->state.start(environment);
  return {
    [self](const check_front_rules& x) { return self->state.on(x); },
    [self](const server_health_news& x) { self->state.on(x); },
    [self](const registry::push& x) { return self->state.on(x); },
    [self](const parts::document_text& x) { self->state.on(x); },
    [self](const front_rules_checked& x) { self->state.on(x); },
    [self](caf::tick_atom) { self->state.apply(); },
  };
}

} // namespace troupe::apps
