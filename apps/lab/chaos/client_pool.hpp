/// The clients of a chaos run: threads that send operations to all nodes, and record what
/// they see.
#pragma once

#include "actors/base/error.hpp"
#include "apps/lab/chaos/key_supply.hpp"
#include "apps/lab/chaos/run_clock.hpp"
#include "apps/lab/plan/scenario.hpp"
#include "apps/local/layout.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace troupe::lab {

/// The settings of all clients of a run.
struct client_setting {
  std::vector<apps::local_node> nodes;
  scenario_clients clients;
  std::uint64_t seed = 0;
  std::string directory; ///< The folder for the histories.
  run_clock clock;
};

class client_pool {
public:
  explicit client_pool(client_setting what);
  client_pool(const client_pool&) = delete;
  client_pool& operator=(const client_pool&) = delete;
  ~client_pool();

  /// Creates the histories, and starts the clients. Fails with ec::system.
  [[nodiscard]] error start();

  /// Returns when each client has ended its last operation, which takes at most its
  /// timeout. Fails when a history could not be written.
  [[nodiscard]] error stop();

  /// Reads every key that was used, from any node that answers, and records that in
  /// another history. Fails with ec::deadline_exceeded when no node answers for a key
  /// in time, or with ec::system.
  /// @pre stopped.
  [[nodiscard]] error read_all_keys(duration deadline);

  [[nodiscard]] std::uint64_t done_count() const { return done_count_; }

private:
  class client;

  client_setting what_;
  key_supply keys_;
  std::atomic<bool> stopping_ = false;
  std::atomic<std::uint64_t> done_count_ = 0;
  std::atomic<std::size_t> last_client_ = 0;
  std::vector<std::unique_ptr<client>> clients_;
  std::vector<std::thread> threads_;
};

} // namespace troupe::lab
