/// Tells the ports whether a node that returns still waits for the current rights, revoked keys and
/// rules for calls. They may have changed while it was down. Published in the locator. Thread-safe.
#pragma once

#include <atomic>
#include <memory>

namespace troupe::parts {

struct awaited_rules {
  [[nodiscard]] bool operator()() const { return have_arrived && !*have_arrived; }

  std::shared_ptr<std::atomic<bool>> have_arrived; ///< Null: the node awaits none.
};

} // namespace troupe::parts
