/// Lets a RESP port read the rows of a replica without a message, if both live on the same
/// loop.
///
/// The replica's actor opens it when it starts and closes it when it ends.
/// Only the loop of that actor may open, close and read, so there are no locks.
#pragma once

#include "storage/model/requests.hpp"

#include <functional>
#include <optional>
#include <utility>

namespace caf {
class execution_unit;
} // namespace caf

namespace troupe::storage {

class replica_reader {
public:
  using function = std::function<std::optional<direct_reply>(
    slot in, const read_terms& terms, const row_query& query)>;

  /// `home` is the loop of the replica; null in simulations.
  explicit replica_reader(const caf::execution_unit* home) : home_{home} {}

  /// Any thread may call this.
  [[nodiscard]] bool lives_on(const caf::execution_unit& loop) const {
    return home_ == &loop;
  }

  void open(function read) { read_ = std::move(read); }
  void close() { read_ = nullptr; }

  /// Returns the reply of `query`, as `read_here` does. None means that the replica must be
  /// asked by a message.
  [[nodiscard]] std::optional<direct_reply>
  read(slot in, const read_terms& terms, const row_query& query) const {
    return read_ ? read_(in, terms, query) : std::nullopt;
  }

private:
  const caf::execution_unit* const home_;
  function read_;
};

} // namespace troupe::storage
