/// Connects the keeper of certificates to the cluster. It passes on the entries of the catalog,
/// performs the keeper's commands, and tells all nodes which challenge this one answers.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/parts/document.hpp"
#include "registry/registry_actor.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/front/certificates/manager_io.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::front {

using certificate_follower = caf::typed_actor<
  // From the registry.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // All entries with `tls_entries_prefix`.
  caf::reacts_to<parts::document_text>,
  // From the keeper.
  caf::reacts_to<catalog_errand>>;

struct follower_environment {
  const actors::actor_context* context = nullptr;
  certificate_manager* keeper = nullptr; ///< Outlives the actor.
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
  void on(const catalog_errand& x);

private:
  void announce(const std::string& token);

  pointer self_;
  follower_environment in_;
  std::map<registry::owner_id, std::string> served_; // The token of each load balancer.
  std::optional<std::string> announced_;
};

/// Spawn function.
certificate_follower::behavior_type make_certificate_follower(
  certificate_follower_state::pointer self, const follower_environment& in);

} // namespace troupe::router::front

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::catalog_errand)
