/// Checks the change notifications (pushes) of each simulated node's service registry. Compares the
/// content rebuilt from the pushes with the registry itself, after each push and twice a second.
#pragma once

#include "apps/lab/world/machine.hpp"
#include "registry/registry_actor.hpp"
#include "registry/subscriptions.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_addr.hpp>

namespace troupe::lab {

/// A subscriber's copy of a registry, rebuilt from pushes.
/// A registry with too many unacknowledged pushes skips changes, and sends a snapshot later. So a
/// difference is at first only a *doubt*, a suspected error. The next push must then be a snapshot,
/// and no doubt may remain once the registry is idle. Not thread-safe.
class rebuilt_view {
public:
  /// Applies the next push. Returns an error in words, if there is one.
  [[nodiscard]] std::optional<std::string> take(const registry::push& x);

  /// Compares the copy with `served`, the registry's content between the last push and the next
  /// one. Records a difference as the doubt.
  void compare(const std::vector<registry::view_entry>& served);

  /// The difference in words; none after a snapshot.
  [[nodiscard]] const std::optional<std::string>& doubt() const { return doubt_; }

private:
  [[nodiscard]] std::optional<std::string> change(const registry::view_change& x);

  std::map<registry::view::place, registry::view_entry> known_;
  std::uint64_t last_number_ = 0;
  std::optional<std::string> doubt_;
};

/// Keeps and checks `rebuilt_view`s for all nodes. Reports errors to `in.violated`.
class view_probe {
public:
  explicit view_probe(probe_environment in) : in_{std::move(in)} {}

  /// From now on, subscribes to each registry that starts.
  void start();
  void stop() { stopped_ = true; }

  /// Call this when the cluster is idle. Reports each registry whose content differs
  /// from its pushes.
  void judge();

  [[nodiscard]] std::uint64_t compared_count() const { return compared_count_; }

private:
  /// A tick makes it compare between two pushes.
  using listener = registry::registry_listener::extend<caf::reacts_to<caf::tick_atom>>;

  /// One subscriber, of one registry.
  struct subscriber {
    std::size_t machine = 0;
    std::uint64_t life = 0;
    registry::entry_kind kind{};
    registry::registry_actor registry;
    rebuilt_view known;
    std::optional<duration> in_doubt_since{};
    caf::actor_addr itself{}; ///< The listener. Weak, because the listener holds this.
  };
  using subscriber_ptr = std::shared_ptr<subscriber>;

  void look_around();
  void subscribe(std::size_t index, registry::entry_kind kind);
  void make_listener(const subscriber_ptr& of);
  void compare(const subscriber_ptr& of, const std::vector<registry::view_entry>& served);
  void violated(const subscriber& of, const std::string& what) const;
  [[nodiscard]] bool runs(const subscriber& x) const;

  probe_environment in_;
  std::map<std::pair<std::size_t, registry::entry_kind>, subscriber_ptr> subscribers_;
  std::uint64_t compared_count_ = 0;
  std::uint64_t look_count_ = 0;
  bool stopped_ = false;
};

} // namespace troupe::lab
