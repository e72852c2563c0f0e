/// Checks Redis transactions, scripts, lists and blocking pops in the simulator. Simulated clients
/// use two job queues (`apps/lab/check/queues.hpp`) through the Redis port's command pipeline: one
/// in database 0, which is spread over all shards, and one in another database.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/check/queues.hpp"
#include "apps/lab/world/data_connection.hpp"
#include "apps/lab/world/machine.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace troupe::lab {

class queue_probe {
public:
  queue_probe(probe_environment in, random_source random);

  void start();

  /// Begins no further operation.
  void stop() { stopped_ = true; }

  /// Checks the recorded operations at the end of a run. Reports errors to `in.violated`.
  void judge() const;

  [[nodiscard]] std::uint64_t answered_count() const { return answered_count_; }

private:
  struct client {
    std::size_t queue = 0; // An index of `histories_`.
    machine* to = nullptr;
    std::uint64_t life = 0;
    std::shared_ptr<command_pipe> pipe{};
    std::optional<queue_operation> under_way{};
  };

  void act_later(client& c);
  void act(client& c);
  [[nodiscard]] bool connect(client& c);
  /// Pushes as libraries do it without scripts: reads the count, and writes the next one.
  void push_if_unchanged(client& c);
  void push_in_pipeline(client& c);
  void send(client& c, const std::vector<command_words>& commands);
  void answered(client& c, const expected<router::data_reply>& reply);
  void give_up(client& c);
  /// Returns a callback that does nothing once the operation is over.
  [[nodiscard]] command_pipe::callback
  while_under_way(client& c, command_pipe::callback f);

  probe_environment in_;
  random_source random_;
  std::array<queue_histories, 2> histories_;
  std::vector<client> clients_;
  std::int64_t stamp_ = 0;
  std::uint64_t connection_count_ = 0;
  std::uint64_t answered_count_ = 0;
  bool stopped_ = false;
};

} // namespace troupe::lab
