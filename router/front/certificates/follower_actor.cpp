#include "router/front/certificates/follower_actor.hpp"

#include "actors/base/bytes.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_request.hpp"
#include "router/documents/catalog_copy.hpp"

#include <chrono>
#include <utility>
#include <variant>

#include <caf/actor_cast.hpp>

namespace troupe::router::front {

namespace {

constexpr auto follower_deadline = std::chrono::seconds{10};

// Of the registry's entry in which a load balancer names the token that it answers.
constexpr auto served_token_name = "front.challenge";

} // namespace

void certificate_follower_state::start(follower_environment in) {
  in_ = std::move(in);
  auto wanted = registry::subscribe_entries{
    {registry::entry_kind::config, served_token_name},
    caf::actor_cast<registry::registry_listener>(self_)};
  self_->request(in_.registry, follower_deadline, std::move(wanted))
    .then([](caf::ok_atom) {}, [this](error& why) { self_->quit(std::move(why)); });
  announce({});
}

std::uint64_t certificate_follower_state::on(const registry::push& x) {
  if (x.snapshot)
    served_.clear();
  for (const auto& [entry, removed] : *x.changes)
    if (removed)
      served_.erase(entry.owner);
    else
      served_[entry.owner] = as_text(entry.value);
  auto tokens = std::set<std::string>{};
  for (const auto& each : served_)
    tokens.insert(each.second);
  in_.keeper->served_are(std::move(tokens));
  return x.number;
}

void certificate_follower_state::on(const parts::document_text& x) {
  auto entries = parse_entries(x.text);
  if (!entries)
    return x.done(entries.error());
  announce(in_.keeper->entries_are(std::move(*entries)));
  x.done({});
}

// If this fails, the node that orders waits longer.
void certificate_follower_state::announce(const std::string& token) {
  if (std::exchange(announced_, token) == token)
    return;
  const auto bytes = as_bytes(token);
  self_
    ->request(
      in_.registry, follower_deadline,
      registry::put_entry{
        {registry::entry_kind::config, served_token_name, {}},
        {bytes.begin(), bytes.end()}})
    .then([](caf::ok_atom) {}, [](const error&) {});
}

void certificate_follower_state::on(const catalog_errand& x) {
  const auto answered
    = [done = x.done](const expected<data_reply>& y) { done(catalog_reply_of(y)); };
  if (std::holds_alternative<storage::catalog_get>(x.command))
    ask_data(self_, in_.data, read_catalog(x.command, x.deadline), answered);
  else
    ask_data(
      self_, in_.data, write_catalog(tls_entries_prefix, x.command, x.deadline),
      answered);
}

certificate_follower::behavior_type make_certificate_follower(
  certificate_follower_state::pointer self, const follower_environment& in) {
  actors::install_defaults(self, in.context);
  auto* state = &self->state;
  state->start(in);
  return {
    [state](const registry::push& x) { return state->on(x); },
    [state](const parts::document_text& x) { state->on(x); },
    [state](const catalog_errand& x) { state->on(x); }};
}

} // namespace troupe::router::front
