/// Tells `/health?data` whether to fail because this node is sick. A node has one, as a
/// `std::shared_ptr` in its locator. Thread-safe.
#pragma once

#include <atomic>

namespace troupe::sickness {

struct probe_advice {
  std::atomic<bool> fails = false;
};

} // namespace troupe::sickness
