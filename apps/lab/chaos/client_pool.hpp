/// The Redis clients of `troupe chaos`, a fault test: threads that send operations to all nodes,
/// and record the outcomes in history files for the consistency checkers.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "apps/lab/chaos/run_clock.hpp"
#include "apps/lab/check/history.hpp"
#include "apps/lab/plan/scenario.hpp"
#include "apps/local/layout.hpp"
#include "router/redis/protocol/read_reply.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace troupe::lab {

/// Chooses the keys that the clients use: a few at a time, each for a while. A key with many
/// operations or unknown outcomes takes too long to check. So each place (index among the active
/// keys) gets a new key after some use: "reg3.7" is the seventh register of place 3. Thread-safe.
class key_supply {
public:
  /// The limits for one key.
  static constexpr std::uint32_t operations_max = 400;
  static constexpr std::uint32_t unknown_max = 6;

  /// `place_count` keys of each kind at a time.
  explicit key_supply(std::size_t place_count) : place_count_{place_count} {}

  /// The key at `place` of `kind`, for one operation.
  [[nodiscard]] std::string take(key_kind kind, std::size_t place);

  /// Counts an operation on `key` whose outcome is unknown.
  void unknown(const std::string& key);

  /// All keys that were ever taken.
  [[nodiscard]] std::vector<std::string> all() const;

  [[nodiscard]] std::size_t place_count() const { return place_count_; }

private:
  struct place_state {
    std::uint32_t generation = 0;
    std::uint32_t operation_count = operations_max; // The first use makes the first key.
    std::uint32_t unknown_count = 0;
    std::string key;
  };

  std::size_t place_count_;
  mutable std::mutex mutex_;
  std::map<std::pair<key_kind, std::size_t>, place_state> places_;
  std::set<std::string> all_;
};

// These functions convert operations to Redis commands, and replies to outcomes.

/// Picks a random kind of operation, weighted by `mix`. @pre mix.sum() > 0
[[nodiscard]] operation_call draw_call(const operation_mix& mix, random_source& random);

/// The kind of key that `call` needs. Reads work on any kind: it is drawn.
[[nodiscard]] key_kind kind_used_by(operation_call call, random_source& random);

/// The value that `x` writes. It is unique in the run, because it has client and request.
[[nodiscard]] std::string argument_of(const recorded_operation& x);

/// The Redis command for `x`.
[[nodiscard]] std::vector<std::string> words_of(const recorded_operation& x);

[[nodiscard]] bool is_ok(const router::redis::resp_value& reply);

/// Sets outcome and value of `x`. The outcome is `refused` only if the reply states that
/// nothing was done (docs/redis/using.md). After any other error it is `unknown`.
void take_reply(const expected<router::redis::resp_value>& reply, recorded_operation& x);

/// The settings of all clients of a run.
struct client_setting {
  std::vector<apps::local_node> nodes;
  scenario_clients clients;
  std::uint64_t seed = 0;
  std::string directory; ///< The folder for the histories.
  run_clock clock;
  bool stay = false; ///< A client that loses its connection returns to the same node.
};

/// Owns the client threads. Call `start`, `stop`, then `read_all_keys`.
class client_pool : public noncopyable {
public:
  explicit client_pool(client_setting what);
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

  /// The number of acknowledged operations.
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
