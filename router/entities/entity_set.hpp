/// The activations of one service on a node.
///
/// Entities are added by their first call. Those without calls are dropped after a while, or
/// earlier if all of them take too much memory.
/// Cost: O(log entities).
#pragma once

#include "actors/base/time.hpp"
#include "router/entities/activation.hpp"
#include "router/entities/entity_config.hpp"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router {

class entity_set {
public:
  /// @pre `config` outlives the set.
  entity_set(std::string service, const entity_config& config)
      : service_{std::move(service)}, config_{&config} {}

  /// Returns the activation of an entity. Adds it if it is missing.
  [[nodiscard]] activation& at(const std::string& key, time_point now);

  /// Returns null if the entity is not active.
  [[nodiscard]] activation* find(const std::string& key);

  /// Updates the size of an entity. Call it after each event of its activation.
  void changed(const std::string& key);

  /// Drops entities, and returns their keys. Call it now and then.
  [[nodiscard]] std::vector<std::string> passivate(time_point now);

  struct status {
    std::string key;
    std::optional<std::uint64_t> version; ///< Of its state; none: it was not read yet.
    std::size_t calls = 0;                ///< Under way.
    std::string last_error;               ///< Of the last exception.
  };

  /// Returns the entity `key`, or all if it is empty. Those with calls come first.
  [[nodiscard]] std::vector<status>
  list(const std::string& key, std::size_t count_max) const;

  [[nodiscard]] std::size_t size() const { return all_.size(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
  struct entry {
    activation what;
    time_point used;
    std::size_t bytes = 0;
    std::list<std::string>::iterator age;
  };

  std::string service_;
  const entity_config* config_;
  std::map<std::string, entry> all_;
  std::list<std::string> by_age_; // The first was not used for the longest time.
  std::size_t bytes_ = 0;
};

} // namespace troupe::router
