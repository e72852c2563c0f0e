#include "actors/os/read_text.hpp"
#include "actors/parts/own_name.hpp"
#include "router/front/certificates/certificate_commands.hpp"
#include "router/front/certificates/follower_actor.hpp"
#include "router/front/certificates/manager_io.hpp"
#include "router/front/certificates/parts.hpp"
#include "router/front/proxy/front_config.hpp"

#include <memory>
#include <utility>

#include <caf/send.hpp>

namespace troupe::router::front {

namespace {

void prepare_certificates(parts::environment& in) {
  if (in.loops == nullptr) // Simulated nodes have no ports.
    return;
  const auto& front = in.config_of<front::config>();
  if (!front.is_on())
    return;
  const auto* locator = in.locator;
  auto* keeper = in.make<certificate_manager>(keeper_environment{
    .context = &in.context,
    .keys = locator->get<cluster::tls_keys*>(),
    .troubles = parts::alerts_of(*in.locator),
    .catalog =
      [locator](catalog_errand x) {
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
  in.locator->put(keeper);
  in.locator->put(static_cast<site_certificates*>(keeper));
}

std::vector<actors::child_spec> certificate_children(parts::environment& in) {
  auto* keeper = in.get<certificate_manager*>();
  if (keeper == nullptr)
    return {};
  return {in.child("certificates", [&in, keeper] {
    return in.engine->spawn(
      make_certificate_follower,
      follower_environment{
        &in.context, keeper, in.get<registry::registry_actor>(),
        in.get<data_client_actor>()});
  })};
}

/// Has no socket. A port learns that the node leaves while the catalog can still be reached.
class leaving_keeper final : public parts::port {
public:
  explicit leaving_keeper(certificate_manager* keeper) : keeper_{keeper} {}
  void drain(duration deadline, std::function<void()> done) override {
    keeper_->leave(deadline, done);
  }

private:
  certificate_manager* keeper_;
};

expected<std::unique_ptr<parts::port>> open_certificates(parts::environment& in) {
  auto* keeper = in.get<certificate_manager*>();
  if (keeper == nullptr)
    return std::unique_ptr<parts::port>{};
  if (keeper->first_mistake())
    return keeper->first_mistake();
  return {std::make_unique<leaving_keeper>(keeper)};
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
