/// A function that runs on a stack of its own, and can be suspended. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <cstddef>
#include <functional>
#include <memory>

namespace troupe::actors {

class fiber : public noncopyable {
public:
  /// `body` begins at the first `resume`. Only the used pages of the stack take memory. A guard
  /// page catches stack overflows.
  /// @pre `body` throws nothing.
  fiber(std::size_t stack_bytes, std::function<void()> body);

  /// Unwinds the stack of a suspended body, by an exception from `suspend` that it must let pass.
  ~fiber();

  /// Runs the body until it suspends itself or ends.
  /// @pre it has not ended, and is not the caller.
  void resume();

  /// Lets `resume` return.
  /// @pre the body is the caller.
  void suspend();

  [[nodiscard]] bool has_ended() const;

private:
  struct state;

  std::unique_ptr<state> state_;
};

} // namespace troupe::actors
