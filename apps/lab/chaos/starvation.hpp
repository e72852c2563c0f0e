/// Leaves a process a tenth of its CPU time, as on an overloaded machine: it is stopped
/// for 90 of each 100 ms.
#pragma once

#include "actors/os/process.hpp"

#include <thread>
#include <utility>

namespace troupe::lab {

class starvation {
public:
  /// Begins. The destructor lets the process continue.
  explicit starvation(actors::process whom)
      : whom_{std::move(whom)}, thread_{[this](const std::stop_token& x) { run(x); }} {}
  starvation(const starvation&) = delete;
  starvation& operator=(const starvation&) = delete;
  ~starvation();

private:
  void run(const std::stop_token& stop);

  actors::process whom_;
  std::jthread thread_; // Last: it uses the other.
};

} // namespace troupe::lab
