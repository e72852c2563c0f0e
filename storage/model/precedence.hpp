/// Lets an evaluator put some commands before others, such as the pop of a client that has waited
/// for an element. Only the order of evaluation changes, so the log knows nothing of it.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"
#include "storage/model/evaluator.hpp"

#include <string_view>

namespace troupe::storage {

/// An `evaluator` may also implement this. Called in the thread of the replica; must not block.
class precedence {
public:
  precedence() = default;
  precedence(const precedence&) = delete;
  precedence& operator=(const precedence&) = delete;
  virtual ~precedence() = default;

  /// Receives the notes of each record that the master appends.
  virtual void appended(slot in, std::string_view notes) const = 0;

  /// Whether the master must hold the command and its lane back, and ask again soon.
  /// @param is_behind_others other lanes of the slot are held, and came earlier
  /// @param waited how long the command has been held
  [[nodiscard]] virtual bool must_wait(
    const command& what, slot in, bool is_behind_others, duration waited) const = 0;
};

} // namespace troupe::storage
