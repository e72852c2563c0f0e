#include "apps/run/child_program.hpp"

#include "actors/base/text.hpp"

#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <initializer_list>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

std::set<int> descriptors_open_now() {
  auto result = std::set<int>{};
  auto ignored = std::error_code{};
  for (const auto& x : std::filesystem::directory_iterator{"/proc/self/fd", ignored})
    if (const auto number = parse_number<int>(x.path().filename().string()))
      result.insert(*number);
  // The listing had one itself.
  std::erase_if(result, [](int x) { return ::fcntl(x, F_GETFD) < 0; });
  return result;
}

/// Allocates nothing, because another thread may have held a lock at the fork.
[[noreturn]] void become_program(char* const* arguments) {
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
  auto none = sigset_t{};
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  std::signal(SIGPIPE, SIG_DFL);
  ::execvp(arguments[0], arguments);
  const auto* why = std::strerror(errno);
  for (const std::string_view x : std::initializer_list<const char*>{
         "run: cannot start ", arguments[0], ": ", why, "\n"})
    if (::write(STDERR_FILENO, x.data(), x.size()) < 0)
      break;
  ::_exit(127);
}

} // namespace

child_program::child_program(std::vector<std::string> words)
    : words_{std::move(words)}, inherited_{descriptors_open_now()} {}

error child_program::start() {
  for (const auto x : descriptors_open_now()) // Such as the link to the node.
    if (!inherited_.contains(x))
      ::fcntl(x, F_SETFD, FD_CLOEXEC);
  auto arguments = std::vector<char*>(words_.size() + 1);
  for (auto i = std::size_t{0}; i < words_.size(); ++i)
    arguments[i] = words_[i].data();
  const auto child = ::fork();
  if (child < 0)
    return fail(
      ec::system, fmt::format("cannot start a process: {}", std::strerror(errno)));
  ::setpgid(child, 0); // In both, because either may run first.
  if (child == 0)
    become_program(arguments.data());
  child_ = child;
  code_.reset();
  return {};
}

void child_program::signal(int number) const {
  if (child_ > 0)
    ::kill(-child_, number);
}

bool child_program::has_ended() {
  if (auto status = 0; !code_ && ::waitpid(child_, &status, WNOHANG) != 0)
    code_ = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  return code_.has_value();
}

} // namespace troupe::apps
