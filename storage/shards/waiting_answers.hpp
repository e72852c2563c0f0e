/// Queues a replica's answers to one client on another node until the connection (*link*) has room.
///
/// Small answers share a message, and a large answer has its own. The two kinds take
/// turns, so that the answer to a write does not wait behind many large values.
///
/// The bytes that wait are bounded. A reply to a read that finds no room is replaced by
/// Busy, and the caller can repeat the read. The answer to a write is always kept, because
/// nobody may believe that the write was not executed. Answers that have waited for
/// `timeout` are dropped: the caller no longer waits for them.
///
/// Does no I/O and is not thread-safe. Cost: O(answers in a message).
#pragma once

#include "actors/base/time.hpp"
#include "storage/model/data.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace troupe::storage {

struct waiting_answers_config {
  /// Bytes of answers in one message, unless a single answer is larger. Far below the
  /// size of a link's frame, so that others can send between two messages.
  std::size_t message_bytes_max = 512U << 10;

  /// Bytes that may wait for one caller. Larger lets more clients read large values at the
  /// same time, and costs memory if the caller's node is slow.
  std::size_t bytes_max = 32U << 20;

  /// How long an answer waits: as long as the client-facing servers do. With the shorter retry
  /// interval of a caller, the last of many answers would be dropped each time.
  duration timeout = std::chrono::seconds{5};
};

class waiting_answers {
public:
  explicit waiting_answers(const waiting_answers_config& config) : config_{config} {}

  void add(std::vector<data_answer> answers, time_point now);

  /// Drops answers that have waited too long.
  void tick(time_point now);

  [[nodiscard]] bool empty() const { return small_.empty() && large_.empty(); }

  /// Returns when to call `tick`.
  [[nodiscard]] time_point wake_at() const;

  /// Returns a lower bound of the next message's size.
  /// @pre not empty.
  [[nodiscard]] std::size_t next_bytes() const;

  /// Removes and returns the next message.
  /// @pre not empty.
  [[nodiscard]] std::vector<data_answer> take();

  /// Halves later messages. Call it if the link refuses one as too large, then `add` that again.
  void halve_messages() { config_.message_bytes_max /= 2; }

  /// Answers dropped or replaced by Busy so far.
  [[nodiscard]] std::uint64_t given_up_count() const { return given_up_count_; }

private:
  struct waiting {
    data_answer answer;
    std::size_t bytes = 0;
    time_point since;
  };

  [[nodiscard]] bool is_large_next() const;
  [[nodiscard]] std::size_t small_count() const;
  data_answer pop(std::deque<waiting>& from);

  waiting_answers_config config_;
  std::deque<waiting> small_;
  std::deque<waiting> large_; // More than half a message each.
  std::size_t bytes_ = 0;     // Size of both queues.
  bool turn_of_large_ = false;
  std::uint64_t given_up_count_ = 0;
};

} // namespace troupe::storage
