// The sanitizers must be told of each change of the stack, just before and after it. Boost's class
// `fiber` does that only with ucontext, which Debian's library lacks. So this uses its primitives.
#include "actors/os/fiber.hpp"

#include "actors/base/assert.hpp"

#include <utility>

#include <boost/context/detail/fcontext.hpp>
#include <boost/context/protected_fixedsize_stack.hpp>

#ifdef __clang__
#  if __has_feature(address_sanitizer)
#    define TROUPE_FIBER_ASAN
#  elif __has_feature(thread_sanitizer)
#    define TROUPE_FIBER_TSAN
#  endif
#elif defined(__SANITIZE_ADDRESS__)
#  define TROUPE_FIBER_ASAN
#elif defined(__SANITIZE_THREAD__)
#  define TROUPE_FIBER_TSAN
#endif

#ifdef TROUPE_FIBER_ASAN
#  include <sanitizer/common_interface_defs.h>
#endif
#ifdef TROUPE_FIBER_TSAN
#  include <sanitizer/tsan_interface.h>
#endif

namespace troupe::actors {

struct fiber::state {
  /// One end of a jump: the fiber, or the code that has resumed it.
  struct side {
    boost::context::detail::fcontext_t context = nullptr;
    const void* stack_bottom = nullptr;
    std::size_t stack_bytes = 0;
    void* tsan_fiber = nullptr;
  };

  struct unwinding {};

  /// Returns when `to` jumps back. Not instrumented, because the last jump of a fiber frees the
  /// memory in which AddressSanitizer would keep these variables.
  [[gnu::no_sanitize_address]] void jump([[maybe_unused]] side& from, side& to) {
#ifdef TROUPE_FIBER_ASAN
    void* variables = nullptr;
    __sanitizer_start_switch_fiber(
      has_ended ? nullptr : &variables, to.stack_bottom, to.stack_bytes);
#endif
#ifdef TROUPE_FIBER_TSAN
    from.tsan_fiber = __tsan_get_current_fiber();
    __tsan_switch_to_fiber(to.tsan_fiber, 0);
#endif
    auto* const back = boost::context::detail::jump_fcontext(to.context, this).fctx;
#ifdef TROUPE_FIBER_ASAN
    __sanitizer_finish_switch_fiber(variables, &to.stack_bottom, &to.stack_bytes);
#endif
    to.context = back;
  }

  [[gnu::no_sanitize_address]] static void
  enter(boost::context::detail::transfer_t first) noexcept {
    auto& x = *static_cast<state*>(first.data);
#ifdef TROUPE_FIBER_ASAN
    __sanitizer_finish_switch_fiber(
      nullptr, &x.outside.stack_bottom, &x.outside.stack_bytes);
#endif
    x.outside.context = first.fctx;
    try {
      if (!x.must_unwind)
        x.body();
    } catch (const unwinding&) { // NOLINT(bugprone-empty-catch): it has done its job.
    }
    x.has_ended = true;
    x.jump(x.inside, x.outside);
  }

  std::function<void()> body;
  boost::context::stack_context stack;
  side inside{};
  side outside{};
  bool must_unwind = false;
  bool has_ended = false;
};

fiber::fiber(std::size_t stack_bytes, std::function<void()> body)
    : state_{std::make_unique<state>()} {
  state_->body = std::move(body);
  state_->stack = boost::context::protected_fixedsize_stack{stack_bytes}.allocate();
  const auto& stack = state_->stack;
  state_->inside = {
    boost::context::detail::make_fcontext(stack.sp, stack.size, &state::enter),
    static_cast<const char*>(stack.sp) - stack.size, stack.size};
#ifdef TROUPE_FIBER_TSAN
  state_->inside.tsan_fiber = __tsan_create_fiber(0);
#endif
}

fiber::~fiber() {
  state_->must_unwind = true;
  while (!has_ended())
    resume();
#ifdef TROUPE_FIBER_TSAN
  __tsan_destroy_fiber(state_->inside.tsan_fiber);
#endif
  boost::context::protected_fixedsize_stack{}.deallocate(state_->stack);
}

void fiber::resume() {
  TROUPE_ASSERT(!has_ended());
  state_->jump(state_->outside, state_->inside);
}

void fiber::suspend() {
  auto& x = *state_;
  x.jump(x.inside, x.outside);
  if (x.must_unwind)
    throw state::unwinding{};
}

bool fiber::has_ended() const { return state_->has_ended; }

} // namespace troupe::actors
