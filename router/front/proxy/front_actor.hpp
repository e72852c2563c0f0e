/// Connects this node's load balancer (*front*) with the cluster. Applies the routing *rules* in
/// the catalog (the replicated metadata). Through the registry (the gossiped directory), it follows
/// the backend servers that register themselves, and shares with other nodes which servers are
/// down.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/parts/document.hpp"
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

namespace troupe::router::front {

/// The entry of the catalog with the rules, as the text of their file.
inline constexpr auto rules_key = std::string_view{"front"};

/// The name of the entries in the registry with servers that register themselves: one of each
/// node and one of the catalog, each with a list of `router::registration`.
inline constexpr auto registered_servers_name = std::string_view{"front.servers"};
[[nodiscard]] registry::entry_key registered_servers_key();

/// Access to the node's *front* (its load balancer), as long as its port is open. Thread-safe.
class open_front {
public:
  front::rules file_rules; ///< From the node's routes file. Set before the port opens.

  // These outlive the actor, which alone uses them.
  std::uint64_t used_version = 0; ///< The catalog version of the rules. 0: the file's.
  std::map<registry::owner_id, std::vector<front::registration>> registered;
  std::vector<front::registration> added; ///< The servers that operators have added.

  /// Whether the front has the stored rules, or knows there are none. It serves nobody before.
  std::atomic<bool> has_rules = false;

  /// Returns the rules in use. At first, these are the rules of the file.
  [[nodiscard]] std::shared_ptr<const front::rules> used_rules() const {
    const auto lock = std::lock_guard{mutex_};
    return used_rules_;
  }

  void use(const front::rules& rules) { ///< Sets what `used_rules` returns.
    auto copy = std::make_shared<const front::rules>(rules);
    const auto lock = std::lock_guard{mutex_};
    used_rules_.swap(copy);
  }

  [[nodiscard]] bool has_port() const {
    const auto lock = std::lock_guard{mutex_};
    return port_ != nullptr;
  }

  void is(proxy_port* port) { ///< Sets the listening port; null when it closes.
    const auto lock = std::lock_guard{mutex_};
    port_ = port;
  }

  /// Calls a member function of the port, unless the port is closed.
  template <class Function, class... Arguments>
  void if_open(Function function, Arguments&&... arguments) const {
    const auto lock = std::lock_guard{mutex_};
    if (port_ != nullptr)
      (port_->*function)(std::forward<Arguments>(arguments)...);
  }

  /// Lists the backend servers with their state. Empty if the port is closed.
  [[nodiscard]] std::vector<server_row> servers() const {
    const auto lock = std::lock_guard{mutex_};
    return port_ != nullptr ? port_->servers() : std::vector<server_row>{};
  }

private:
  mutable std::mutex mutex_;
  proxy_port* port_ = nullptr;
  std::shared_ptr<const front::rules> used_rules_
    = std::make_shared<const front::rules>();
};

struct check_front_rules { ///< Validates rules without applying them.
  front::rules rules;
};

struct rules_checked {
  std::uint64_t number = 0; ///< Identifies the background check that has ended.
  std::shared_ptr<const expected<checked_rules_ptr>> result;
};

using front_actor = caf::typed_actor<
  // Fails with ec::invalid_config if this node could not use the rules, or they look mistaken.
  caf::replies_to<check_front_rules>::with<caf::ok_atom>,
  // From the port of the front.
  caf::reacts_to<server_health_news>,
  // From the registry.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // The rules or the added servers in the catalog. Only for a node with a port.
  caf::reacts_to<parts::document_text>,
  // Private: the names of servers have been looked up, or files should be read again.
  caf::reacts_to<rules_checked>, caf::reacts_to<caf::tick_atom>>;

struct actor_environment {
  const actors::actor_context* context = nullptr;
  registry::registry_actor registry;
  std::shared_ptr<parts::alerts> alerts;
  std::string node; ///< The node's name.
  open_front* front = nullptr;
  node_id self;
  bool has_port = false; ///< Otherwise the node only announces `servers`.
  std::vector<front::registration> servers{}; ///< Backends that this node registers.
};

class actor_state {
public:
  static inline constexpr const char* name = "front";
  using pointer = front_actor::stateful_pointer<actor_state>;

  explicit actor_state(pointer self) : self_{self} {}

  void start(const actor_environment& environment);
  caf::result<caf::ok_atom> on(const check_front_rules& x);
  void on(const server_health_news& x);
  std::uint64_t on(const registry::push& x);
  void on(const parts::document_text& x);
  void on(const rules_checked& x);
  void on(caf::tick_atom);

  /// Gives the newest rules and all registered servers to the front.
  void apply();

private:
  using callback = std::function<void(const expected<checked_rules_ptr>&)>;

  /// Rules as they were written, without registered servers.
  struct written_rules {
    front::rules rules;
    std::uint64_t version = 0; // 0 for those of the node's own file.
    // Confirms the document once they are in use.
    std::function<void(const error&)> done{};
  };

  void announce();
  void subscribe(std::string_view entries);
  void check(front::rules rules, rules_origin origin, callback done);
  void take_servers(const registry::push& x);
  void suspect(const registry::view_change& x) const;
  void applied(const expected<checked_rules_ptr>& checked);
  void cannot_use(std::uint64_t version, const error& why);
  void show_doubts() const;
  void show_unreadable(const std::vector<std::string>& sentences);

  pointer self_;
  actor_environment environment_;
  written_rules used_;
  std::optional<written_rules> next_;
  std::optional<written_rules> checked_; // Their names are being looked up.
  bool has_news_ = false; // Rules or servers have changed during the look-up.
  bool will_read_again_ = false;
  std::uint64_t unusable_version_ = 0; // The latest.
  std::uint64_t check_count_ = 0;
  std::map<std::uint64_t, callback> checks_;
};

/// Starts the actor. Pass this function to `spawn`.
front_actor::behavior_type make_front(
  front_actor::stateful_pointer<actor_state> self, const actor_environment& environment);

} // namespace troupe::router::front

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::check_front_rules)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::rules_checked)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::server_health_news)
