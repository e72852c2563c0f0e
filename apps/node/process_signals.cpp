#include "apps/node/process_signals.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <string>

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

bool hangups_count() {
  struct sigaction known {};
  return ::sigaction(SIGHUP, nullptr, &known) != 0 || known.sa_handler != SIG_IGN;
}

bool has_controlling_terminal() {
  const auto terminal = ::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (terminal >= 0)
    ::close(terminal);
  return terminal >= 0;
}

} // namespace

process_signals::process_signals(process_kind kind)
    : hangup_ends_{
      hangups_count() && (kind == process_kind::command || has_controlling_terminal())} {
  auto set = sigset_t{};
  sigemptyset(&set);
  sigaddset(&set, SIGINT);
  sigaddset(&set, SIGTERM);
  if (hangup_ends_) // signalfd would report a blocked SIGHUP even if it is ignored.
    sigaddset(&set, SIGHUP);
  if (kind == process_kind::server)
    for (const auto reopens : {SIGHUP, SIGUSR1, SIGUSR2})
      sigaddset(&set, reopens);
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  // Writing to a socket that the peer has closed must return an error, not raise a
  // signal.
  std::signal(SIGPIPE, SIG_IGN);
  signals_ = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
  wakes_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (signals_ < 0 || wakes_ < 0)
    failure_ = fail(
      ec::system, std::string{"cannot watch for signals: "} + std::strerror(errno));
}

process_signals::~process_signals() {
  if (signals_ >= 0)
    close(signals_);
  if (wakes_ >= 0)
    close(wakes_);
}

process_signals::event process_signals::wait(duration deadline) {
  auto fds = std::array{pollfd{signals_, POLLIN, 0}, pollfd{wakes_, POLLIN, 0}};
  const auto end = std::chrono::steady_clock::now() + deadline;
  for (;;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(
      end - std::chrono::steady_clock::now());
    const auto count = poll(
      fds.data(), fds.size(),
      deadline < duration{0} ? -1 : std::max(static_cast<int>(left.count()), 0));
    if (count < 0 && errno == EINTR)
      continue;
    auto info = signalfd_siginfo{};
    if (read(signals_, &info, sizeof info) == sizeof info) {
      if (info.ssi_signo == SIGINT || info.ssi_signo == SIGTERM)
        return event::signal;
      if (info.ssi_signo == SIGHUP && hangup_ends_)
        return event::hangup;
      if (reopen_)
        reopen_();
      continue;
    }
    auto wakes = std::uint64_t{};
    if (read(wakes_, &wakes, sizeof wakes) == sizeof wakes)
      return event::wake;
    if (count <= 0)
      return event::deadline;
  }
}

void process_signals::wake() {
  auto one = std::uint64_t{1};
  // Fails only when the counter is at its maximum; then `wait` returns anyway.
  static_cast<void>(write(wakes_, &one, sizeof one) == sizeof one);
}

} // namespace troupe::apps
