/// Maps names to the actors of a node that other nodes can address by name.
///
/// There is one per node. When a supervisor restarts an actor, it registers the new
/// handle under the old name. CAF's registry does not fit: it keeps ended actors in
/// memory, and a simulation runs many nodes in one actor system. Thread-safe.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include <caf/actor_control_block.hpp>

namespace troupe::actors {

class directory {
public:
  /// Registers `handle` as `name`, in place of any previous handle.
  void put(std::string name, caf::strong_actor_ptr handle);

  /// Removes `name`, if it is registered.
  void erase(std::string_view name);

  /// Removes all names. Call it before the actor system is destroyed, because actor
  /// handles must not outlive it.
  void clear();

  /// Returns the actor registered as `name`, or null.
  [[nodiscard]] caf::strong_actor_ptr find(std::string_view name) const;

  /// Returns all actors whose names start with `prefix`.
  [[nodiscard]] std::vector<caf::strong_actor_ptr>
  find_all(std::string_view prefix) const;

private:
  mutable std::mutex mutex_;
  std::map<std::string, caf::strong_actor_ptr, std::less<>> handles_;
};

} // namespace troupe::actors
