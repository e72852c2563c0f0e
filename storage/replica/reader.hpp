/// Lets a port read the rows of a replica without a message.
///
/// Any thread can read from a master (`direct_reads.hpp`). Only the loop of the replica can read
/// from a slave. The replica's actor is the only one that changes a reader.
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

  /// Returns null if the replica is no master that serves reads. The result is valid until the
  /// caller's `read_section` ends.
  [[nodiscard]] const read_permit* permit() const {
    return permit_.load(std::memory_order_acquire);
  }

  // -- for the loop of the replica

  /// Returns the reply of `query` at a slave, as `read_here` does. None means that the replica
  /// must be asked by a message.
  [[nodiscard]] std::optional<direct_reply>
  read(slot in, const read_terms& terms, const row_query& query) const {
    return read_ ? read_(in, terms, query) : std::nullopt;
  }

  void open(function read) { read_ = std::move(read); }
  void close() {
    read_ = nullptr;
    withdraw();
  }

  /// Shows the state of the core to other threads. Call it after each event, before anything of
  /// its output is performed. Readers need at least `trust_min` in their clock, and add to
  /// `reads`, which may be null.
  void publish(const replica_state& s, actors::wall_trust trust_min, counter* reads);

  /// No read begins until the next `publish`.
  void withdraw();

private:
  const caf::execution_unit* const home_;
  function read_;
  std::unique_ptr<read_permit> own_permit_;
  std::atomic<const read_permit*> permit_{nullptr};
  std::unique_ptr<retired_memory> retired_;
};

} // namespace troupe::storage
