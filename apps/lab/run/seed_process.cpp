#include "apps/lab/run/seed_process.hpp"

#include "actors/base/assertion_handler.hpp"
#include "actors/base/text.hpp"
#include "actors/os/system_error.hpp"
#include "apps/lab/plan/words.hpp"
#include "apps/lab/run/sim_result_json.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <exception>
#include <fstream>
#include <iostream>

#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::lab {

namespace {

/// The exit code of a process that could not write all of its trace.
constexpr auto trace_lost_status = 74; // EX_IOERR of sysexits.h

sim_result failed(std::uint64_t seed, const std::string& violation) {
  auto result = sim_result{};
  result.seed = seed;
  result.violations = {violation};
  return result;
}

/// What the child needs when an assertion fails: its seed, and where its result goes.
struct {
  std::uint64_t seed = 0;
  std::string file;
} told;

void tell(const sim_result& x) {
  auto file = std::ofstream{told.file, std::ios::binary};
  file << print_result(x);
}

void tell_assertion(const failed_assertion& x) {
  tell(failed(
    told.seed, "assertion: " + std::string{x.condition} + " at " + x.file + ":"
                 + std::to_string(x.line)));
}

sim_result run(const simulator& what, const sim_request& request) {
  try {
    return what.run(request);
  } catch (const std::exception& x) {
    return failed(request.seed, "exception: " + std::string{x.what()});
  }
}

[[noreturn]] void be_the_child(
  const simulator& what, sim_request request, const std::string& trace_file,
  const memory_file& result, const memory_file& errors) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  const auto no_core = rlimit{0, 0};
  ::setrlimit(RLIMIT_CORE, &no_core);
  ::dup2(errors.descriptor(), STDOUT_FILENO);
  ::dup2(errors.descriptor(), STDERR_FILENO);
  told = {request.seed, result.path()};
  set_assertion_handler(tell_assertion);
  auto trace = std::ofstream{};
  trace.rdbuf()->pubsetbuf(nullptr, 0); // A process that dies leaves all of its lines.
  if (!trace_file.empty()) {
    trace.open(trace_file, std::ios::binary);
    request.trace = &trace;
  }
  tell(run(what, request));
  // Not `exit`: what the parent has registered for its own end is not for this process.
  ::_exit(trace ? 0 : trace_lost_status);
}

/// How a process ended that has not told its result.
std::string cause_of_death(int status, const std::string& errors) {
  const auto signal = WIFSIGNALED(status) ? ::sigabbrev_np(WTERMSIG(status)) : nullptr;
  const auto result = signal != nullptr
                        ? "signal: the process died of SIG" + std::string{signal}
                        : "exit: the process ended with "
                            + std::to_string(WEXITSTATUS(status)) + ", without a result";
  auto last = std::string{};
  for (const auto& line : split(errors, '\n'))
    last = line.empty() ? last : line;
  return last.empty() ? result : result + "; its last output: " + last;
}

} // namespace

struct seed_process::child {
  /// Waits for the end, and returns the status of `waitpid`.
  int reap() {
    auto status = 0;
    while (::waitpid(number, &status, 0) < 0 && errno == EINTR) {
    }
    number = 0;
    return status;
  }

  /// Returns whether it has ended within this time.
  [[nodiscard]] bool ends_within(int milliseconds) const {
    auto end = pollfd{descriptor, POLLIN, 0};
    auto ready = 0;
    do
      ready = ::poll(&end, 1, milliseconds);
    while (ready < 0 && errno == EINTR);
    return ready > 0;
  }

  pid_t number;
  int descriptor;
  memory_file result;
  memory_file errors;
};

void seed_process::killer::operator()(child* x) const {
  const auto owned = std::unique_ptr<child>{x};
  if (x->number > 0) {
    ::kill(x->number, SIGKILL);
    static_cast<void>(x->reap());
  }
  if (x->descriptor >= 0)
    ::close(x->descriptor);
}

expected<seed_process> seed_process::start(
  const simulator& what, const sim_request& request, const std::string& trace_file) {
  auto result = memory_file::make();
  auto errors = memory_file::make();
  if (!result || !errors)
    return result ? errors.error() : result.error();
  std::cout.flush(); // Otherwise the child writes the same text again.
  std::cerr.flush();
  const auto number = ::fork();
  if (number < 0)
    return actors::system_error("fork", errno);
  if (number == 0)
    be_the_child(what, request, trace_file, *result, *errors);
  const auto descriptor = static_cast<int>(::syscall(SYS_pidfd_open, number, 0));
  const auto failure = errno;
  auto process = seed_process{
    std::unique_ptr<child, killer>{
      new child{number, descriptor, std::move(*result), std::move(*errors)}},
    request.seed};
  if (descriptor < 0)
    return actors::system_error("pidfd_open", failure);
  return process;
}

int seed_process::descriptor() const { return child_->descriptor; }

int seed_process::time_left() const {
  const auto left = begun_ + timeout - std::chrono::steady_clock::now();
  const auto rounded = std::chrono::ceil<std::chrono::milliseconds>(left).count();
  return static_cast<int>(std::max<std::int64_t>(0, rounded));
}

bool seed_process::ended() const { return time_left() == 0 || child_->ends_within(0); }

sim_result seed_process::finish() {
  if (!child_->ends_within(time_left())) {
    child_.reset();
    return failed(
      seed_, "no end: the run took more than "
               + std::to_string(std::chrono::minutes{timeout}.count())
               + " minutes; a service or workload may block, or loop without a co_await");
  }
  const auto status = child_->reap();
  trace_lost_ = WIFEXITED(status) && WEXITSTATUS(status) == trace_lost_status;
  auto result = parse_result(child_->result.text());
  return result ? std::move(*result)
                : failed(seed_, cause_of_death(status, child_->errors.text()));
}

} // namespace troupe::lab
