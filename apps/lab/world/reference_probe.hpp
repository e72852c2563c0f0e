/// Checks remote actor references in the simulator. Each node holds a reference to an actor on the
/// next node. When that node's process ends, the reference must report the actor as down, even if
/// the node restarts at once. A *life* is one run of a node's process.
#pragma once

#include "apps/lab/world/machine.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace troupe::lab {

class reference_probe {
public:
  explicit reference_probe(probe_environment in) : in_{std::move(in)} {}

  void start(); ///< Checks periodically until `stop`; reports to `in.violated`.
  void stop() { stopped_ = true; }

  /// The number of references that correctly went down after their actor's process had ended.
  [[nodiscard]] std::uint64_t ended_count() const { return ended_count_; }

private:
  struct reference {
    std::uint64_t holder_life = 0;
    /// The life of the other node that has answered a request through this reference.
    std::optional<std::uint64_t> subject_life{};
    std::optional<duration> gone_since{}; ///< When that life was first seen to be over.
    bool over = false;                    ///< It has ended, or was of no use.
  };
  using reference_ptr = std::shared_ptr<reference>;

  void look_around();
  void look_at(std::size_t index);
  void judge(reference& x, const machine& holder, const machine& subject);
  [[nodiscard]] reference_ptr refer(const machine& holder, const machine& subject);

  probe_environment in_;
  std::vector<reference_ptr> references_; // By holder. Null before the first one.
  std::uint64_t ended_count_ = 0;
  bool stopped_ = false;
};

} // namespace troupe::lab
