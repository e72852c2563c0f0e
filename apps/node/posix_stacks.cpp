#include "apps/node/posix_stacks.hpp"

#include "actors/engine/asio_loop.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <span>
#include <string>
#include <thread>
#include <utility>

#include <absl/debugging/symbolize.h>
#include <execinfo.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

std::atomic<pid_t> last_printed_thread = 0;

/// Allocates nothing.
template <class... Ts>
void print_in_handler(fmt::format_string<Ts...> form, Ts&&... xs) {
  auto line = std::array<char, 512>{};
  const auto size
    = fmt::format_to_n(line.data(), line.size(), form, std::forward<Ts>(xs)...).size;
  [[maybe_unused]] const auto count
    = ::write(STDERR_FILENO, line.data(), std::min(size, line.size()));
}

void print_own_stack(int /*signal*/) {
  auto name = std::array<char, 256>{};
  ::prctl(PR_GET_NAME, name.data());
  const auto* loop = actors::event_loop::current();
  const auto* actor = loop != nullptr ? loop->running().actor : nullptr;
  print_in_handler(
    "thread {} ({}){}{}:\n", ::gettid(), name.data(), actor != nullptr ? ", actor " : "",
    actor != nullptr ? actor : "");
  auto frames = std::array<void*, 48>{};
  const auto count = ::backtrace(frames.data(), static_cast<int>(frames.size()));
  for (auto* const& x : std::span{frames}.first(static_cast<std::size_t>(count))) {
    // A return address may already be that of the next function.
    if (absl::Symbolize(
          static_cast<char*>(x) - 1, name.data(), static_cast<int>(name.size()))) {
      print_in_handler("  {}\n", name.data());
    } else {
      print_in_handler("  ");
      ::backtrace_symbols_fd(&x, 1, STDERR_FILENO); // File and offset, for addr2line.
    }
  }
  last_printed_thread = ::gettid();
}

void end_by_signal(int number) {
  ::alarm(5); // In case printing hangs.
  print_in_handler("fatal signal SIG{} in ", ::sigabbrev_np(number));
  print_own_stack(number);
  static_cast<void>(std::raise(number));
}

} // namespace

void print_stack_at_fatal_signals() {
  auto frame = std::array<void*, 1>{};
  ::backtrace(frame.data(), 1); // Its first call loads a library.
  for (const auto number : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) {
    struct sigaction action {};
    if (::sigaction(number, nullptr, &action) != 0 || action.sa_handler != SIG_DFL)
      continue;
    action.sa_handler = end_by_signal;
    action.sa_flags = static_cast<int>(SA_ONSTACK | SA_RESETHAND | SA_NODEFER);
    ::sigaction(number, &action, nullptr);
  }
}

void print_all_stacks() {
  ::alarm(20); // In case stderr takes nothing.
  static_cast<void>(std::signal(SIGPROF, print_own_stack)); // No thread blocks this one.
  auto failure = std::error_code{};
  for (const auto& x : std::filesystem::directory_iterator{"/proc/self/task", failure}) {
    const auto thread = std::stoi(x.path().filename());
    if (thread == ::gettid() || ::tgkill(::getpid(), thread, SIGPROF) != 0)
      continue;
    for (auto i = 0; i < 500 && last_printed_thread != thread; ++i)
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
  }
}

} // namespace troupe::apps
