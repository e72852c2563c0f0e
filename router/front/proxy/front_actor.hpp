/// Connects the front of this node with the cluster: applies the rules in the catalog, follows the
/// servers that register themselves, and exchanges with other nodes which servers are down.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/parts/document.hpp"
#include "actors/parts/troubles.hpp"
#include "registry/messages.hpp"
#include "registry/registry_actor.hpp"
#include "router/front/proxy/port_io.hpp"
#include "router/front/routes/registration.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::apps {

/// The entry of the catalog with the rules, as the text of their file.
inline constexpr auto front_rules_key = std::string_view{"front"};

/// The name of the entries in the registry with servers that register themselves: one of each
/// node and one of the catalog, each with a list of `router::registration`.
inline constexpr auto registered_servers_name = std::string_view{"front.servers"};
[[nodiscard]] registry::entry_key registered_servers_key();

/// The front of the node, as long as its port is open. Thread-safe.
class open_front {
public:
  router::front_rules file_rules; ///< Set before the port opens.

  // These outlive the actor, which alone uses them.
  std::uint64_t used_version = 0;
  std::map<registry::owner_id, std::vector<router::registration>> registered;
  std::vector<router::registration> added; ///< Those of the catalog.

  /// Whether it uses the stored rules, or knows that there are none. It serves nobody before.
  std::atomic<bool> has_rules = false;

  /// At first those of the file.
  [[nodiscard]] std::shared_ptr<const router::front_rules> used_rules() const {
    const auto lock = std::lock_guard{mutex_};
    return used_rules_;
  }

  void use(const router::front_rules& rules) {
    auto copy = std::make_shared<const router::front_rules>(rules);
    const auto lock = std::lock_guard{mutex_};
    used_rules_.swap(copy);
  }

  [[nodiscard]] bool has_port() const {
    const auto lock = std::lock_guard{mutex_};
    return port_ != nullptr;
  }

  void is(router::front_port* port) {
    const auto lock = std::lock_guard{mutex_};
    port_ = port;
  }

  // These do nothing if the port is closed.

  void check(
    router::front_rules rules, router::rules_origin origin,
    std::function<void(expected<router::checked_rules_ptr>)> done) const {
    const auto lock = std::lock_guard{mutex_};
    if (port_ != nullptr)
      port_->check(std::move(rules), origin, std::move(done));
  }

  void change(router::checked_rules_ptr rules) const {
    const auto lock = std::lock_guard{mutex_};
    if (port_ != nullptr)
      port_->change(std::move(rules));
  }

  void suspect(const std::string& server) const {
    const auto lock = std::lock_guard{mutex_};
    if (port_ != nullptr)
      port_->suspect(server);
  }

  /// As `front_port::vacate`.
  void vacate(duration within, const std::function<void()>& done) const {
    const auto lock = std::lock_guard{mutex_};
    if (port_ != nullptr)
      port_->vacate(within, done);
  }

  /// As `front_port::drain`.
  void drain(duration within, const std::function<void()>& done) const {
    const auto lock = std::lock_guard{mutex_};
    if (port_ != nullptr)
      port_->drain(within, done);
  }

  /// Empty if the port is closed.
  [[nodiscard]] std::vector<router::front_server_row> servers() const {
    const auto lock = std::lock_guard{mutex_};
    return port_ != nullptr ? port_->servers() : std::vector<router::front_server_row>{};
  }

private:
  mutable std::mutex mutex_;
  router::front_port* port_ = nullptr;
  std::shared_ptr<const router::front_rules> used_rules_
    = std::make_shared<const router::front_rules>();
};

struct check_front_rules {
  router::front_rules rules;
};

struct front_rules_checked {
  std::uint64_t number = 0;
  std::shared_ptr<const expected<router::checked_rules_ptr>> result;
};

using router::server_health_news;

using front_actor = caf::typed_actor<
  // Fails with ec::invalid_config if this node could not use the rules, or has doubts.
  caf::replies_to<check_front_rules>::with<caf::ok_atom>,
  // From the port of the front.
  caf::reacts_to<server_health_news>,
  // From the registry.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // The rules or the added servers in the catalog. Only for a node with a port.
  caf::reacts_to<parts::document_text>,
  // Private: the names of servers have been looked up, or files should be read again.
  caf::reacts_to<front_rules_checked>, caf::reacts_to<caf::tick_atom>>;

struct front_actor_environment {
  const actors::actor_context* context = nullptr;
  registry::registry_actor registry;
  std::shared_ptr<parts::troubles> troubles;
  std::string node; ///< Its name.
  open_front* front = nullptr;
  node_id self;
  bool has_port = false; ///< Otherwise the node only announces `servers`.
  std::vector<router::registration> servers{}; ///< They belong to this node.
};

class front_actor_state {
public:
  static inline constexpr const char* name = "front";
  using pointer = front_actor::stateful_pointer<front_actor_state>;

  explicit front_actor_state(pointer self) : self_{self} {}

  void start(const front_actor_environment& environment);
  caf::result<caf::ok_atom> on(const check_front_rules& x);
  void on(const server_health_news& x);
  std::uint64_t on(const registry::push& x);
  void on(const parts::document_text& x);
  void on(const front_rules_checked& x);
  void on(caf::tick_atom);

  /// Gives the newest rules and all registered servers to the front.
  void apply();

private:
  using callback = std::function<void(const expected<router::checked_rules_ptr>&)>;

  /// Rules as they were written, without registered servers.
  struct written_rules {
    router::front_rules rules;
    std::uint64_t version = 0;                // 0 for those of the node's own file.
    std::function<void(const error&)> done{}; // Of the document, until they are in use.
  };

  void announce();
  void subscribe(std::string_view entries);
  void check(router::front_rules rules, router::rules_origin origin, callback done);
  void take_servers(const registry::push& x);
  void suspect(const registry::view_change& x) const;
  void applied(const expected<router::checked_rules_ptr>& checked);
  void cannot_use(std::uint64_t version, const error& why);
  void show_doubts() const;
  void show_unreadable(const std::vector<std::string>& sentences);

  pointer self_;
  front_actor_environment environment_;
  written_rules used_;
  std::optional<written_rules> next_;
  std::optional<written_rules> checked_; // Their names are being looked up.
  bool has_news_ = false;                // Since then.
  bool will_read_again_ = false;
  std::uint64_t unusable_version_ = 0; // The latest.
  std::uint64_t check_count_ = 0;
  std::map<std::uint64_t, callback> checks_;
};

/// Spawn function.
front_actor::behavior_type make_front(
  front_actor::stateful_pointer<front_actor_state> self,
  const front_actor_environment& environment);

} // namespace troupe::apps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::check_front_rules)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::front_rules_checked)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::server_health_news)
