/// A stackful coroutine: a function with its own stack, which can be suspended. Not thread-safe.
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

  /// Unwinds a suspended body: `suspend` throws an exception, which the body must not swallow.
  ~fiber();

  /// Runs the body until it suspends itself or ends.
  /// @pre the body has not ended, and is not the caller.
  void resume();

  /// Pauses the body, and returns control to the caller of `resume`. Only the body may call this.
  void suspend();

  [[nodiscard]] bool has_ended() const;

private:
  struct state;

  std::unique_ptr<state> state_;
};

} // namespace troupe::actors
