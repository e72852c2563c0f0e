/// A test load for simulations: a job queue in Redis lists, its commands, and a consistency check.
/// A push appends a job to the list `waiting` and increments `count`. A pop moves the first job to
/// the end of the list `taken`. An audit reads all three at once. So `taken` and `waiting` together
/// are all pushes in their order, and each audit shows a part of the same sequence.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/check/history.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::lab {

enum class queue_call : std::uint8_t { push, pop, audit };

/// How a client sends a call.
enum class queue_form : std::uint8_t { plain, transaction, script, blocking };

struct queue_operation {
  std::string queue; ///< The prefix of the queue's keys.
  queue_call call{};
  queue_form form{};
  std::int64_t invoked = 0;               ///< When it was sent.
  std::optional<std::int64_t> returned{}; ///< None: it may or may not have happened.

  std::string job{};      ///< The pushed or popped job; empty if a pop found none.
  std::int64_t count = 0; ///< After a push, or at an audit.
  std::size_t taken = 0;  ///< How many of an audit's `jobs` were popped.
  std::vector<std::string> jobs{}; ///< The jobs that an audit has read.
};

using command_words = std::vector<std::string>;

/// Returns the Redis command for `x`, or the commands to put between MULTI and EXEC.
[[nodiscard]] std::vector<command_words> commands_of(const queue_operation& x);

/// Parses a RESP reply into `x`. Returns false if the reply does not fit the operation.
[[nodiscard]] bool take_reply(std::string_view reply, queue_operation& x);

/// Generates operations on queues, records their results, and checks them.
class queue_histories {
public:
  /// `name` prefixes the keys of all queues. It needs a hash tag if the database spans shards.
  explicit queue_histories(std::string name) : name_{std::move(name)} {}

  /// Draws a random operation, invoked at `now`. Pass it to `add` when it has ended.
  [[nodiscard]] queue_operation begin(std::int64_t now, random_source& random);

  /// Adds an operation that was answered, or whose result is unknown; no refused one.
  void add(queue_operation x) { seen_[x.queue].push_back(std::move(x)); }

  /// Finds lost, duplicated, invented and reordered jobs. @pre all possible operations were added.
  [[nodiscard]] violations check() const;

private:
  std::string name_;
  std::size_t begun_count_ = 0;
  std::map<std::string, std::vector<queue_operation>> seen_;
};

} // namespace troupe::lab
