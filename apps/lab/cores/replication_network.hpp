/// The simulated network between the replicas of one shard. It delays each message. Disturbances
/// (injected faults) may lose, duplicate or hold back messages.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/plan/event_queue.hpp"
#include "apps/lab/plan/words.hpp"
#include "storage/replica/protocol.hpp"

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace troupe::lab {

/// Directed pairs of replicas.
class link_set {
public:
  void add(replica_id from, replica_id to) { links_.set(index(from, to)); }
  [[nodiscard]] bool has(replica_id from, replica_id to) const {
    return links_.test(index(from, to));
  }
  [[nodiscard]] static link_set all() {
    auto result = link_set{};
    result.links_.set();
    return result;
  }
  [[nodiscard]] bool empty() const { return links_.none(); }

private:
  static constexpr std::size_t replica_max = 64;
  [[nodiscard]] static std::size_t index(replica_id from, replica_id to) {
    return from.value() * replica_max + to.value();
  }

  std::bitset<replica_max * replica_max> links_;
};

/// A disturbance of some links, for a while.
struct disturbance {
  enum class effect : std::uint8_t {
    cut,       ///< Loses all messages, including those in transit.
    lose,      ///< Loses some.
    duplicate, ///< Delivers some twice.
    hold,      ///< Delivers some late, after later ones.
  };

  fault_kind kind{}; ///< For `environment::struck`. Cuts are not reported.
  effect what{};
  link_set links{};
  double ratio = 1;            ///< The fraction of the messages that it affects.
  duration delay_max{};        ///< The longest delay of `hold`.
  bool elections_only = false; ///< Only messages of elections.
};

/// A message that arrives, with the checksum of its bytes.
struct arrival {
  storage::message message;
  std::uint32_t digest = 0;
};

class replication_network {
public:
  struct environment {
    event_queue* events = nullptr;
    random_source* random = nullptr;
    std::function<void(const std::shared_ptr<const arrival>&)> deliver;
    std::function<void(fault_kind)> struck;        ///< Called for each disturbed message.
    std::function<void(const std::string&)> count; ///< Increments a named statistic.
  };

  explicit replication_network(environment in) : in_{std::move(in)} {}

  void send(const storage::message& m);

  /// Starts a disturbance, and returns the number to pass to `end`.
  std::uint64_t begin(disturbance what);
  void end(std::uint64_t number) { disturbances_.erase(number); }
  void end_cuts(); ///< Ends all disturbances with `effect::cut`.
  void heal() { disturbances_.clear(); }

  /// Draws the delay of a client's message, including that of `hold` disturbances.
  [[nodiscard]] duration client_delay();

private:
  [[nodiscard]] bool is_cut(replica_id from, replica_id to) const;
  [[nodiscard]] duration usual_delay();
  void deliver(const std::shared_ptr<const arrival>& m, duration delay);

  environment in_;
  std::map<std::uint64_t, disturbance> disturbances_;
  std::uint64_t next_number_ = 1;
};

} // namespace troupe::lab
