#include "router/front/proxy/front_actor.hpp"

#include "actors/base/bytes.hpp"
#include "actors/engine/in_worker.hpp"
#include "registry/entries.hpp"
#include "router/front/routes/front_file.hpp"

#include <algorithm>
#include <chrono>
#include <set>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::router::front {

namespace {

using namespace std::chrono_literals;

constexpr auto snapshot_deadline = 10s;

constexpr auto retry_after = duration{5s};

constexpr auto routes_doubtful = "front_routes_doubtful";
constexpr auto routes_unusable = "front_routes_unusable";
constexpr auto authorities_unreadable = "front_authorities_unreadable";

// An alert names no more doubts. `front check` names all.
constexpr auto shown_doubts_max = std::size_t{3};

} // namespace

registry::entry_key registered_servers_key() {
  return {registry::entry_kind::config, std::string{registered_servers_name}, {}};
}

void actor_state::start(const actor_environment& environment) {
  environment_ = environment;
  if (!environment.servers.empty())
    announce();
  if (!environment.has_port)
    return;
  used_ = {*environment.front->used_rules(), environment.front->used_version};
  show_doubts();
  const auto has_file = [](const auto& x) { return !x.second.tls_ca.empty(); };
  if (std::ranges::any_of(used_.rules.groups, has_file))
    apply(); // The port may have found it unreadable.
  subscribe(registered_servers_name);
  subscribe(registry::down_servers_name);
}

void actor_state::announce() {
  const auto text = troupe::print_value(environment_.servers);
  const auto bytes = as_bytes(text);
  self_
    ->request(
      environment_.registry, snapshot_deadline,
      registry::put_entry{registered_servers_key(), {bytes.begin(), bytes.end()}})
    .then([](caf::ok_atom) {}, [this](error& why) { self_->quit(std::move(why)); });
}

void actor_state::subscribe(std::string_view entries) {
  registry::subscribe_or_quit(
    self_, environment_.registry, snapshot_deadline,
    {registry::entry_kind::config, std::string{entries}});
}

/// Looks up the names of servers in the background.
void actor_state::check(front::rules rules, rules_origin origin, callback done) {
  const auto number = ++check_count_;
  checks_.emplace(number, std::move(done));
  const auto self = caf::actor_cast<front_actor>(self_);
  environment_.front->if_open(
    &proxy_port::check, std::move(rules), origin, [self, number](auto x) {
      caf::anon_send(
        self,
        rules_checked{
          number, std::make_shared<const expected<checked_rules_ptr>>(std::move(x))});
    });
}

void actor_state::on(const rules_checked& x) {
  const auto done = checks_.extract(x.number);
  if (!done.empty())
    done.mapped()(*x.result);
}

caf::result<caf::ok_atom> actor_state::on(const check_front_rules& x) {
  auto promise = self_->make_response_promise<caf::ok_atom>();
  check(x.rules, rules_origin::proposed, [promise](const auto& checked) mutable {
    if (checked)
      promise.deliver(caf::ok_atom_v);
    else
      promise.deliver(checked.error());
  });
  return promise;
}

// The others probe the server themselves. So it does not matter if an entry is lost.
void actor_state::on(const server_health_news& x) {
  const auto key = registry::entry_key{
    registry::entry_kind::config, std::string{registry::down_servers_name}, x.server};
  const auto ignore = [](const error&) {};
  const auto cause = as_bytes(x.cause);
  if (x.up)
    self_->request(environment_.registry, snapshot_deadline, registry::erase_entry{key})
      .then([](caf::ok_atom) {}, ignore);
  else
    self_
      ->request(
        environment_.registry, snapshot_deadline,
        registry::put_entry{key, {cause.begin(), cause.end()}})
      .then([](caf::ok_atom) {}, ignore);
}

std::uint64_t actor_state::on(const registry::push& x) {
  if (x.wanted.name == registered_servers_name)
    take_servers(x);
  else
    for (const auto& change : *x.changes)
      suspect(change);
  return x.number;
}

// Another node has found a server down.
void actor_state::suspect(const registry::view_change& x) const {
  if (x.removed || x.entry.owner == registry::owner_id{environment_.self})
    return;
  environment_.front->if_open(&proxy_port::suspect, x.entry.key.instance);
}

void actor_state::take_servers(const registry::push& x) {
  auto& registered = environment_.front->registered;
  const auto before = registered;
  if (x.snapshot)
    registered.clear();
  for (const auto& [entry, removed] : *x.changes) {
    registered.erase(entry.owner);
    auto servers = std::vector<front::registration>{};
    if (removed || entry.owner.is_catalog())
      continue;
    if (const auto wrong = troupe::read_value(as_text(entry.value), servers))
      environment_.context->log.error(
        "registered servers of the load balancer cannot be read", "owner",
        to_string(entry.owner), "why", sentence_of(wrong));
    registered.emplace(entry.owner, std::move(servers));
  }
  if (
    x.snapshot || registered != before) // An earlier actor may not have applied `before`.
    apply();
}

void actor_state::on(const parts::document_text& x) {
  if (x.name == registered_servers_name) {
    auto added = std::vector<front::registration>{};
    if (const auto wrong = x.version == 0 ? error{} : troupe::read_value(x.text, added))
      return x.done(wrong);
    environment_.front->added = std::move(added);
    x.done({});
    return apply();
  }
  if (x.version == 0) {
    next_ = written_rules{environment_.front->file_rules, 0, x.done};
    return apply();
  }
  actors::in_worker<front::rules>(
    self_, *environment_.context, actors::work_kind::documents,
    [text = x.text] { return parse_front_rules(text, "front"); },
    [this, x](expected<front::rules> rules) {
      if (!rules)
        return cannot_use(x.version, rules.error());
      next_ = written_rules{std::move(*rules), x.version, x.done};
      apply();
    });
}

// One look-up at a time. What changes meanwhile is applied after it.
void actor_state::apply() {
  has_news_ = true;
  if (checked_)
    return;
  has_news_ = false;
  checked_ = next_ ? std::exchange(next_, std::nullopt) : used_;
  auto servers = std::set<front::registration>{}; // In the same order on all nodes.
  for (const auto& [_, registered] : environment_.front->registered)
    servers.insert(registered.begin(), registered.end());
  servers.insert(environment_.front->added.begin(), environment_.front->added.end());
  auto rules = checked_->rules;
  for (const auto& x : add_registered(servers, rules))
    environment_.context->log.warn(
      "no group of the load balancer accepts a registered server", "server",
      print_value(x));
  check(std::move(rules), rules_origin::stored, [this](const auto& checked) {
    applied(checked);
  });
}

void actor_state::applied(const expected<checked_rules_ptr>& checked) {
  const auto rules = *std::exchange(checked_, std::nullopt);
  const auto is_new = rules.version != used_.version;
  if (checked) {
    environment_.front->if_open(&proxy_port::change, *checked);
    used_ = {rules.rules, rules.version};
    environment_.front->use(rules.rules);
    environment_.front->used_version = rules.version;
    show_doubts();
    show_unreadable((*checked)->unreadable);
    if (rules.version > unusable_version_)
      environment_.alerts->end(routes_unusable, environment_.node);
    if (rules.done) {
      environment_.front->has_rules = true;
      rules.done({});
    }
    if (is_new)
      environment_.context->log.info(
        "the load balancer has new rules", "version", rules.version, "source",
        "front set; the file front.routes is not used");
  } else {
    cannot_use(rules.version, checked.error());
    has_news_ = has_news_ || is_new; // The former rules need the latest servers.
  }
  if (has_news_)
    apply();
}

void actor_state::cannot_use(std::uint64_t version, const error& why) {
  unusable_version_ = std::max(unusable_version_, version);
  environment_.context->log.error(
    "the new rules of the load balancer cannot be used; the former ones stay", "version",
    version, "why", sentence_of(why));
  environment_.alerts->raise(
    {.condition = routes_unusable,
     .subject = environment_.node,
     .text = fmt::format(
       "The load balancer of {} cannot use version {} of its rules, and {}: "
       "{}. Correct them with 'front set', or use 'front rollback'.",
       environment_.node, version,
       environment_.front->has_rules ? "keeps the former ones" : "serves nobody",
       sentence_of(why)),
     .is_critical = true});
}

// Stored rules are the same on all nodes, so they raise one alert.
void actor_state::show_doubts() const {
  const auto is_file = used_.version == 0;
  const auto stored = std::string{rules_key};
  const auto& subject = is_file ? environment_.node : stored;
  const auto& doubts = used_.rules.doubts;
  auto& alerts = *environment_.alerts;
  if (const auto& other = is_file ? stored : environment_.node; other != subject)
    alerts.end(routes_doubtful, other);
  if (doubts.empty())
    return alerts.end(routes_doubtful, subject);
  auto text = std::string{"The load balancer uses rules that cannot be what was meant: "};
  for (std::size_t i = 0; i < std::min(doubts.size(), shown_doubts_max); ++i)
    text += (i > 0 ? "; " : "") + doubts[i];
  if (doubts.size() > shown_doubts_max)
    text += fmt::format("; and {} more", doubts.size() - shown_doubts_max);
  text
    += ". 'front check FILE' lists the mistakes. Correct them, and use 'front set FILE'.";
  alerts.raise({.condition = routes_doubtful, .subject = subject, .text = text});
}

void actor_state::show_unreadable(const std::vector<std::string>& sentences) {
  if (sentences.empty())
    return environment_.alerts->end(authorities_unreadable, environment_.node);
  environment_.alerts->raise(
    {.condition = authorities_unreadable,
     .subject = environment_.node,
     .text = fmt::format(
       "The load balancer of {} cannot use the servers of {}. It reads the file again every "
       "few seconds.",
       environment_.node, sentences.front()),
     .is_critical = true});
  if (!std::exchange(will_read_again_, true))
    environment_.context->clock->after(self_, retry_after, caf::tick_atom_v);
}

void actor_state::on(caf::tick_atom) {
  will_read_again_ = false;
  apply();
}

front_actor::behavior_type make_front(
  front_actor::stateful_pointer<actor_state> self, const actor_environment& environment) {
  actors::install_defaults(self, environment.context);
  self->state.start(environment);
  return {
    [self](const check_front_rules& x) { return self->state.on(x); },
    [self](const server_health_news& x) { self->state.on(x); },
    [self](const registry::push& x) { return self->state.on(x); },
    [self](const parts::document_text& x) { self->state.on(x); },
    [self](const rules_checked& x) { self->state.on(x); },
    [self](caf::tick_atom) { self->state.on(caf::tick_atom_v); },
  };
}

} // namespace troupe::router::front
