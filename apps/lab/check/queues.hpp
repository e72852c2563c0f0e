/// A queue of jobs in Redis lists: its commands, and the check of its history.
///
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
  std::string queue; ///< Its keys begin with it.
  queue_call call{};
  queue_form form{};
  std::int64_t invoked = 0;
  std::optional<std::int64_t> returned{}; ///< None: it may or may not have happened.

  std::string job{};      ///< The pushed or popped job; empty if a pop found none.
  std::int64_t count = 0; ///< After a push, or at an audit.
  std::size_t taken = 0;  ///< How many of an audit's `jobs` were popped.
  std::vector<std::string> jobs{}; ///< The jobs that an audit has read.
};

using command_words = std::vector<std::string>;

/// Returns one command, or those between MULTI and EXEC.
[[nodiscard]] std::vector<command_words> commands_of(const queue_operation& x);

/// Stores the content of a reply in `x`. Returns false if it does not fit.
[[nodiscard]] bool take_reply(std::string_view reply, queue_operation& x);

class queue_histories {
public:
  /// `name` begins the keys of all queues. It must have a hash tag for the spread database.
  explicit queue_histories(std::string name) : name_{std::move(name)} {}

  /// Draws a random operation, invoked at `now`. Pass it to `add` when it has ended.
  [[nodiscard]] queue_operation begin(std::int64_t now, random_source& random);

  /// Adds an operation that was answered, or whose result is unknown; no refused one.
  void add(queue_operation x) { seen_[x.queue].push_back(std::move(x)); }

  /// @pre all operations that may have happened were added.
  [[nodiscard]] violations check() const;

private:
  std::string name_;
  std::size_t begun_count_ = 0;
  std::map<std::string, std::vector<queue_operation>> seen_;
};

} // namespace troupe::lab
