/// A client's connection to a simulated node: several requests of one session may be under
/// way at a time, as on a connection of the RESP port.
///
/// Some writes to other nodes are sent again long after they were answered, as a slow
/// network would do. Their second answer must be equal to the first, or say that the write
/// is not executed again.
///
/// Half of the connections are like those of Redis clients, and the others like those of an
/// actor.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/world/command_pipe.hpp"
#include "apps/lab/world/machine.hpp"
#include "router/data/data_client_actor.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace troupe::lab {

class data_connection {
public:
  /// What the connections share. Outlives their actors.
  struct environment {
    virtual_engine* engine = nullptr;
    std::function<void(const std::string& what)> violated;
    duration deadline{};            ///< Applies to the commands of Redis clients.
    double lease_read_ratio = 0.5;  ///< The part of their reads that use leases.
    std::uint64_t repeat_count = 0; ///< Counts writes that were sent again.
    std::vector<std::shared_ptr<void>> kept; ///< For the actors of connections.
  };

  /// Whether clients can connect to the node.
  [[nodiscard]] static bool accepts(const machine& x);

  /// @pre `accepts(to)`.
  data_connection(environment& in, machine& to, random_source random);
  data_connection(const data_connection&) = delete;
  data_connection& operator=(const data_connection&) = delete;

  /// Closes the session. Requests under way fail.
  ~data_connection();

  [[nodiscard]] machine& to() const { return *to_; }

  /// Whether the process that it was opened to still runs.
  [[nodiscard]] bool open() const { return to_->up() && to_->life_count() == life_; }

  /// Receives the requests.
  [[nodiscard]] const router::data_client_actor& client() const { return client_; }

  /// Receives the commands of a Redis client; null for an actor.
  [[nodiscard]] command_pipe* commands() const { return commands_.get(); }

private:
  machine* to_;
  std::uint64_t life_;
  router::data_client_actor client_;
  std::shared_ptr<command_pipe> commands_;
};

} // namespace troupe::lab
