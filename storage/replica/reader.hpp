/// Lets a protocol server, such as the Redis port, read a local replica's data without an actor
/// message. Any thread can read from a master (Raft's leader), through `permit` and
/// `direct_reads.hpp`. Only the replica's own event loop can `read` from a slave (follower). Only
/// the replica's actor changes a reader.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "storage/model/requests.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace caf {
class execution_unit;
} // namespace caf

namespace troupe {
class counter;
} // namespace troupe

namespace troupe::actors {
enum class wall_trust : std::uint8_t;
} // namespace troupe::actors

namespace troupe::storage {

struct read_permit;
struct replica_state;
class retired_memory;

class replica_reader : public noncopyable {
public:
  using function = std::function<std::optional<direct_reply>(
    slot in, const read_terms& terms, const row_query& query)>;

  /// `home` is the loop of the replica; null in simulations.
  explicit replica_reader(const caf::execution_unit* home);
  ~replica_reader();

  // -- for any thread

  [[nodiscard]] bool lives_on(const caf::execution_unit& loop) const {
    return home_ == &loop;
  }

  /// Returns the master's published rows and lease; null if the replica is no master that serves
  /// reads. The result is valid until the caller's `read_section` (an RCU guard) ends.
  [[nodiscard]] const read_permit* permit() const {
    return permit_.load(std::memory_order_acquire);
  }

  // -- for the loop of the replica

  /// Runs `query` on a slave's rows of the hash slot `in`, with the consistency `terms`. None means
  /// that the replica must be asked by a message.
  [[nodiscard]] std::optional<direct_reply>
  read(slot in, const read_terms& terms, const row_query& query) const {
    return read_ ? read_(in, terms, query) : std::nullopt;
  }

  /// `open` sets the function that implements `read`. `close` disables both kinds of reads.
  void open(function read) { read_ = std::move(read); }
  void close() {
    read_ = nullptr;
    withdraw();
  }

  /// Updates `permit` from the Raft state `s`. Call it after each event, before any of the event's
  /// I/O. Readers need a wall clock that is verified to at least `trust_min`, and count themselves
  /// in the metric `reads`, which may be null.
  void publish(const replica_state& s, actors::wall_trust trust_min, counter* reads);

  /// Clears `permit`, so that no read from the master begins until the next `publish`.
  void withdraw();

private:
  const caf::execution_unit* const home_;
  function read_;
  std::unique_ptr<read_permit> own_permit_;
  std::atomic<const read_permit*> permit_{nullptr};
  std::unique_ptr<retired_memory> retired_;
};

} // namespace troupe::storage
