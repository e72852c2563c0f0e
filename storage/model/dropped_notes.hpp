/// For an evaluator that must know when notes do not reach `evaluator::committed`.
#pragma once

#include <string_view>

namespace troupe::storage {

class dropped_notes_reader {
public:
  dropped_notes_reader() = default;
  dropped_notes_reader(const dropped_notes_reader&) = delete;
  dropped_notes_reader& operator=(const dropped_notes_reader&) = delete;
  virtual ~dropped_notes_reader() = default;

  /// The master has stepped down before it could commit the evaluation with these notes. The
  /// next master may still commit it. Called in the thread of the replica; must not block.
  virtual void dropped(std::string_view notes) const = 0;
};

} // namespace troupe::storage
