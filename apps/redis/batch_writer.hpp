/// Sends the writes (steps) of a Redis import to the cluster, in rounds of one batch per hash slot.
/// A step's *position* is its sequence number. A round begins when the one before it is done. So
/// after each round, all steps up to some position are done, and no slot sees a gap.
#pragma once

#include "apps/redis/steps.hpp"
#include "apps/redis/target.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

namespace troupe::apps::redis {

class batch_writer {
public:
  /// `run` numbers the import. `before_round` runs before each round; its error cancels the round.
  batch_writer(call_sender send, std::uint64_t run, std::function<error()> before_round)
      : send_{std::move(send)}, run_{run}, before_round_{std::move(before_round)} {}

  /// Queues `x` as step number `position`. Flushes first if the round would get far too large.
  /// @param continues whether the step belongs to the transaction of the previous step
  /// @pre positions ascend.
  [[nodiscard]] error add(
    const target_database& into, slot_command x, std::uint64_t position,
    bool continues = false);

  /// Whether enough steps are queued that the caller should `flush`.
  [[nodiscard]] bool is_full() const;

  /// Sends the queued steps as a round. Fails as `send` does, with ec::unexpected_answer if a shard
  /// refuses a step, or with ec::cancelled if a later import has begun. Discard a failed writer.
  [[nodiscard]] error flush();

  /// All steps up to this one are done.
  [[nodiscard]] std::uint64_t done_position() const { return done_position_; }

private:
  struct batch {
    router::redis::database_terms database{};
    std::vector<router::redis::import_step> steps{};
    std::size_t done_count = 0;
    std::size_t sent_count_max = ~std::size_t{0};
    bool needs_room = false; ///< The next command only lets the master evict keys.
    int eviction_count = 0;  ///< Such commands since the last progress.

    [[nodiscard]] std::span<const router::redis::import_step> next() const;
    [[nodiscard]] error take(std::string_view reply);
  };

  call_sender send_;
  std::uint64_t run_;
  std::function<error()> before_round_;
  std::map<std::pair<std::uint32_t, slot>, batch> batches_;
  std::size_t weight_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t last_position_ = 0;
  std::uint64_t done_position_ = 0;
};

} // namespace troupe::apps::redis
