/// The targets among which a load balancer picks. Immutable, and so shared by all callers. The
/// round-robin order and the consistent-hash ring are built on first use.
#pragma once

#include "actors/base/random.hpp"
#include "router/balance/config.hpp"
#include "router/balance/target_load.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// A server or service instance that can take requests.
struct target {
  std::string name;                  ///< Places it on the ring of `consistent_hash`.
  std::size_t number = 0;            ///< Its index in the list of whoever built the set.
  std::uint32_t weight = 100;        ///< Its share, compared with others; 0: no requests.
  bool backup = false;               ///< Used only when no other target can be.
  std::shared_ptr<target_load> load; ///< Its active requests, latency and health.
};

/// Returns a hash that is equal on all nodes.
[[nodiscard]] std::uint64_t hash_of(std::string_view key);

class target_set {
public:
  /// Targets of weight 0 are left out.
  /// @pre Each target has a load.
  explicit target_set(std::vector<target> targets, const balance_config& config);

  [[nodiscard]] bool empty() const { return targets_.empty(); }
  [[nodiscard]] std::size_t size() const { return targets_.size(); }
  [[nodiscard]] const target& operator[](std::size_t i) const { return targets_[i]; }
  [[nodiscard]] const balance_config& config() const { return config_; }

  /// Draws an index, in proportion to the weights.
  /// @pre The set is not empty.
  [[nodiscard]] std::size_t draw(random_source& random) const;

  /// The weight of a target divided by the average weight.
  [[nodiscard]] double relative_weight(std::size_t i) const;

  /// Returns the round-robin order: target indexes, repeated by weight and evenly spread.
  [[nodiscard]] const std::vector<std::uint32_t>& rotation() const;

  struct ring_point {
    std::uint64_t position;
    std::uint32_t index;
  };

  /// Returns the hash ring, sorted. A target's points depend only on its name and weight.
  [[nodiscard]] const std::vector<ring_point>& ring() const;

private:
  void prepare_rotation() const;
  void prepare_ring() const;

  const balance_config config_;
  std::vector<target> targets_;
  std::vector<std::uint64_t> weights_up_to_; // The running sums of the weights.
  bool equal_weights_ = false;
  mutable std::once_flag rotation_once_;
  mutable std::vector<std::uint32_t> rotation_;
  mutable std::once_flag ring_once_;
  mutable std::vector<ring_point> ring_;
};

} // namespace troupe::router
