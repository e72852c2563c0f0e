#include "actors/base/bytes.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/os/read_text.hpp"
#include "actors/parts/document.hpp"
#include "actors/parts/node_values.hpp"
#include "registry/registry_actor.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_request.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/documents/catalog_copy.hpp"
#include "router/front/certificates/certificate_commands.hpp"
#include "router/front/certificates/manager_io.hpp"
#include "router/front/proxy/front_config.hpp"
#include "router/front/proxy/parts.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::front {

/// Connects the manager of certificates to the cluster. It passes on the entries of the catalog,
/// performs the manager's commands, and tells all nodes which challenge this one answers.
using certificate_follower = caf::typed_actor<
  // From the registry.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // All entries with `tls_entries_prefix`.
  caf::reacts_to<parts::document_text>,
  // From the manager.
  caf::reacts_to<catalog_call>>;

struct follower_environment {
  const actors::actor_context* context = nullptr;
  certificate_manager* manager = nullptr; ///< Outlives the actor.
  registry::registry_actor registry;
  data_client_actor data;
};

class certificate_follower_state {
public:
  static inline constexpr const char* name = "certificates";
  using pointer = certificate_follower::stateful_pointer<certificate_follower_state>;

  explicit certificate_follower_state(pointer self) : self_{self} {}

  void start(follower_environment in);
  std::uint64_t on(const registry::push& x);
  void on(const parts::document_text& x);
  void on(const catalog_call& x);

private:
  void announce(const std::string& token);

  pointer self_;
  follower_environment in_;
  std::map<registry::owner_id, std::string> served_; // The token of each load balancer.
  std::optional<std::string> announced_;
};

} // namespace troupe::router::front

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::catalog_call)

namespace troupe::router::front {

namespace {

constexpr auto follower_deadline = std::chrono::seconds{10};

// Of the registry's entry in which a load balancer names the token that it answers.
constexpr auto served_token_name = "front.challenge";

} // namespace

void certificate_follower_state::start(follower_environment in) {
  in_ = std::move(in);
  registry::subscribe_or_quit(
    self_, in_.registry, follower_deadline,
    {registry::entry_kind::config, served_token_name});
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
  in_.manager->served_are(std::move(tokens));
  return x.number;
}

void certificate_follower_state::on(const parts::document_text& x) {
  auto entries = parse_entries(x.text);
  if (!entries)
    return x.done(entries.error());
  announce(in_.manager->entries_are(std::move(*entries)));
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

void certificate_follower_state::on(const catalog_call& x) {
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
    [state](const catalog_call& x) { state->on(x); }};
}

namespace {

void prepare_certificates(parts::environment& in) {
  if (in.loops == nullptr) // Simulated nodes have no ports.
    return;
  const auto& front = in.config_of<front::config>();
  if (!front.is_on())
    return;
  const auto* locator = in.locator;
  auto* manager = in.make<certificate_manager>(manager_environment{
    .context = &in.context,
    .keys = locator->get<cluster::tls_keys*>(),
    .alerts = parts::alerts_of(*in.locator),
    .catalog =
      [locator](catalog_call x) {
        if (const auto follower = locator->get<certificate_follower>())
          caf::anon_send(follower, std::move(x));
        else
          x.done(parts::not_joined());
      },
    .journal = [locator](parts::journal_note x) { parts::note(*locator, std::move(x)); },
    .node = locator->get<parts::own_name>().text,
    .has_tls_port = !front.tls_listen.host.empty(),
    .files = front.certificates,
    .files_interval = front.certificates_interval,
    .config = in.config_of<certificate_config>(),
    .acme = in.config_of<acme_config>()});
  in.locator->put(manager);
  in.locator->put(static_cast<site_certificates*>(manager));
}

std::vector<actors::child_spec> certificate_children(parts::environment& in) {
  auto* manager = in.get<certificate_manager*>();
  if (manager == nullptr)
    return {};
  return {in.child("certificates", [&in, manager] {
    return in.engine->spawn(
      make_certificate_follower,
      follower_environment{
        &in.context, manager, in.get<registry::registry_actor>(),
        in.get<data_client_actor>()});
  })};
}

/// Has no socket. A port learns that the node leaves while the catalog can still be reached.
class leaving_manager final : public parts::port {
public:
  explicit leaving_manager(certificate_manager* manager) : manager_{manager} {}
  void drain(duration deadline, std::function<void()> done) override {
    manager_->leave(deadline, done);
  }

private:
  certificate_manager* manager_;
};

expected<std::unique_ptr<parts::port>> open_certificates(parts::environment& in) {
  auto* manager = in.get<certificate_manager*>();
  if (manager == nullptr)
    return std::unique_ptr<parts::port>{};
  if (manager->first_mistake())
    return manager->first_mistake();
  return {std::make_unique<leaving_manager>(manager)};
}

error check_acme_ca(const config_set& config) {
  const auto& path = config.of<acme_config>().ca_file;
  if (path.empty())
    return {};
  const auto text = actors::read_regular_file("acme.ca_file", path);
  if (!text)
    return fail(ec::invalid_config, sentence_of(text.error()));
  if (text->find("CERTIFICATE-----") == std::string::npos)
    return fail(
      ec::invalid_config, "acme.ca_file: " + path + " has no certificate in PEM");
  return {};
}

} // namespace

parts::part certificates_part() {
  return {
    .name = "certificates",
    .stage = parts::part_stage::member,
    .needs = {"registry", "data"},
    .config = {schema_of<certificate_config>(), schema_of<acme_config>()},
    .prepare = prepare_certificates,
    .children = certificate_children,
    .open_port = open_certificates,
    .rpcs = certificate_rpcs(),
    .commands = {certificate_command()},
    .documents
    = {{tls_entries_prefix, "front", {}, &parts::sent_to<certificate_follower>}},
    .check_files = check_acme_ca};
}

} // namespace troupe::router::front
