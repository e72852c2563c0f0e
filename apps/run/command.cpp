#include "apps/run/command.hpp"

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"
#include "actors/base/text.hpp"
#include "apps/base/connection.hpp"
#include "apps/base/key_command.hpp"
#include "apps/node/process_signals.hpp"
#include "cluster/keys/client_keys.hpp"
#include "router/grpc/providers/admin.pb.h"
#include "router/grpc/providers/spec_wire.hpp"

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

/// Connects or binds a new socket to `where`, and replaces `where` by the socket's own address.
bool try_socket(int type, decltype(&::connect) action, sockaddr* where, socklen_t size) {
  const auto descriptor = ::socket(where->sa_family, type, 0);
  const auto yes = 1;
  ::setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
  const auto result = action(descriptor, where, size) == 0
                      && ::getsockname(descriptor, where, &size) == 0;
  ::close(descriptor);
  return result;
}

/// Starts a program from the PATH in a process group of its own, so that Ctrl-C reaches only us.
/// It has no input, and gets SIGTERM if we die.
/// @pre This process has one thread.
expected<pid_t> start_child(std::vector<std::string> words) {
  const auto child = ::fork();
  if (child < 0)
    return fail(
      ec::system, fmt::format("cannot start a process: {}", std::strerror(errno)));
  ::setpgid(child, 0); // In both, because either may run first.
  if (child > 0)
    return child;
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
  auto none = sigset_t{};
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  std::signal(SIGPIPE, SIG_DFL);
  auto arguments = std::vector<char*>(words.size() + 1);
  for (auto i = std::size_t{0}; i < words.size(); ++i)
    arguments[i] = words[i].data();
  ::execvp(arguments[0], arguments.data());
  std::cerr << fmt::format("run: cannot start {}: {}\n", words[0], std::strerror(errno));
  ::_exit(127);
}

/// As a shell reports it. None while the child runs.
std::optional<int> exit_code_of(pid_t child) {
  auto status = 0;
  if (::waitpid(child, &status, WNOHANG) == 0)
    return std::nullopt;
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

/// This machine's address on the way to `peer`, and `port`, or a free one for 0. Fails with
/// ec::in_use if something listens there.
expected<actors::address> own_address(const actors::address& peer, std::uint16_t port) {
  auto* found = static_cast<addrinfo*>(nullptr);
  const auto host = peer.host == "localhost" ? "127.0.0.1" : peer.host;
  if (
    const auto code
    = ::getaddrinfo(host.c_str(), std::to_string(peer.port).c_str(), nullptr, &found))
    return fail(
      ec::unreachable, fmt::format("cannot find {}: {}", host, ::gai_strerror(code)));
  const auto guard
    = std::unique_ptr<addrinfo, void (*)(addrinfo*)>{found, ::freeaddrinfo};
  if (!try_socket(
        SOCK_DGRAM, ::connect, found->ai_addr, found->ai_addrlen)) // This sends nothing.
    return fail(ec::unreachable, fmt::format("there is no route to {}", host));
  auto& own_port = found->ai_family == AF_INET
                     ? reinterpret_cast<sockaddr_in*>(found->ai_addr)->sin_port
                     : reinterpret_cast<sockaddr_in6*>(found->ai_addr)->sin6_port;
  own_port = htons(port);
  if (
    !try_socket(SOCK_STREAM, ::bind, found->ai_addr, found->ai_addrlen)
    && errno == EADDRINUSE)
    return fail(
      ec::in_use,
      fmt::format(
        "the port {} is in use; choose another one, or leave --port out", port));
  auto text = std::array<char, NI_MAXHOST>{};
  ::getnameinfo(
    found->ai_addr, found->ai_addrlen, text.data(), text.size(), nullptr, 0,
    NI_NUMERICHOST);
  return actors::address{text.data(), ntohs(own_port)};
}

using namespace std::chrono_literals;
using router::v1::LeaseCommand;
using std::chrono::steady_clock;

constexpr auto lease_deadline = 3s;
constexpr auto lease_pause = 100ms;

// A program needs some time until it listens, and that is not worth a message.
constexpr auto quiet_start = 3s;

struct run_options {
  actors::address node{"127.0.0.1", 7400};
  std::string host;
  std::optional<std::uint16_t> port;
  std::chrono::milliseconds stop_max = 30s;
  router::grpc::server_spec server;
  std::vector<std::string> program;
};

class server_run {
public:
  server_run(const run_options& options, process_signals& signals, pid_t child)
      : options_{options}, signals_{signals}, child_{child},
        // Other nodes could not reach an address of the loopback interface.
        link_{cluster::is_loopback(options.host) ? reach::one_node : reach::cluster} {
    *lease_.mutable_server() = to_wire(options.server);
  }

  expected<int> run() {
    const auto why = hold();
    lease_.set_leaving(true);
    if (has_lease_ && !has_ended())
      say("waiting for the calls in progress");
    if (has_lease_)
      repeat_until([this] {
        const auto reply = ask();
        // A node that cannot be reached sends no calls.
        return (reply ? reply->state() == "gone" : reply.error() == ec::unreachable)
               || has_ended();
      });
    const auto is_stopped = !has_ended();
    ::kill(-child_, SIGTERM); // Also what the program has left behind.
    repeat_until([this] { return has_ended(); });
    if (!has_ended())
      ::kill(-child_, SIGKILL);
    if (why)
      return why;
    return is_stopped && code_ == 128 + SIGTERM ? EXIT_SUCCESS
                                                : code_.value_or(128 + SIGKILL);
  }

private:
  bool has_ended() {
    if (!code_)
      code_ = exit_code_of(child_);
    return code_.has_value();
  }

  /// Or until the time is over, or another signal comes.
  template <class Condition>
  void repeat_until(const Condition& is_done) {
    const auto until = steady_clock::now() + options_.stop_max;
    while (!is_done() && steady_clock::now() < until
           && signals_.wait(lease_pause) != process_signals::event::signal) {
    }
  }

  expected<LeaseCommand::Reply> ask() {
    if (!has_lease_ || link_.connect("", lease_deadline))
      if (auto why = link_.connect(to_string(options_.node), lease_deadline))
        return why;
    return link_.ask(lease_, lease_deadline);
  }

  void say(const std::string& text) {
    if (std::exchange(said_, text) != text)
      std::cerr << "run: " + text + "\n";
  }

  void show(const LeaseCommand::Reply& x) {
    if (!x.services().empty())
      say(fmt::format(
        "{} provides {}{}{}", x.name(), fmt::join(x.services(), ", "),
        x.problem().empty() ? "" : ", but ", x.problem()));
    else if (!x.problem().empty() && steady_clock::now() - since_ >= quiet_start)
      say(fmt::format("{} gets no calls: {}", x.name(), x.problem()));
  }

  /// Until a signal comes, the program ends, or the node refuses the first lease.
  error hold() {
    for (auto next = since_;
         !has_ended()
         && signals_.wait(lease_pause) == process_signals::event::deadline;) {
      if (steady_clock::now() < next)
        continue;
      const auto reply = ask();
      if (reply)
        show(*reply);
      else if (!has_lease_ && (reply.error() == ec::unauthorized || reply.error() == ec::invalid_argument || reply.error() == ec::not_found))
        return reply.error();
      else
        say("no lease, trying again: " + sentence_of(reply.error()));
      has_lease_ = has_lease_ || static_cast<bool>(reply);
      next = steady_clock::now()
             + (reply && reply->state() == "ready" ? 1s : 2 * lease_pause);
    }
    return {};
  }

  const run_options& options_;
  process_signals& signals_;
  pid_t child_;
  connection link_;
  LeaseCommand lease_;
  steady_clock::time_point since_ = steady_clock::now();
  std::optional<int> code_;
  std::string said_;
  bool has_lease_ = false;
};

expected<int> run_server(run_options& x) {
  if (x.program.empty())
    return fail(
      ec::invalid_argument, "name the program after --, as in: run -- python3 server.py");
  const auto own = own_address(x.node, x.port.value_or(0));
  if (!own)
    return own.error();
  if (x.host.empty())
    x.host = own->host;
  x.server.address = to_string(actors::address{x.host, own->port});
  for (auto* list : {&x.server.tags, &x.server.services, &x.server.idempotent})
    if (auto why = read_value(print_value(*list), *list)) // With commas, as in the shell.
      return why;
  if (auto why = load_descriptors(x.server))
    return why;
  auto signals = process_signals{};
  if (signals.last_error())
    return signals.last_error();
  ::setenv("PORT", std::to_string(own->port).c_str(), 1);
  const auto child = start_child(x.program);
  if (!child)
    return child.error();
  return server_run{x, signals, *child}.run();
}

} // namespace

app_command run_server_command() {
  const auto x = std::make_shared<run_options>();
  return {
    .name = "run",
    .about = "run a gRPC server as a provider",
    .flags = {
      {"--connect", "HOST:PORT", "link address of a node", &x->node},
      {"--port", "N", "the port of the server; without it, a free one", &x->port},
      {"--host", "HOST", "at which nodes reach it; without it, our address towards the node", &x->host},
      {"--descriptors", "FILE", "its services, if it has no reflection", &x->server.descriptors_file},
      {"--service", "NAME", "provide only this service; may be given several times", &x->server.services},
      {"--tag", "NAME=VALUE", "for rules; may be given several times", &x->server.tags},
      {"--idempotent", "METHOD", "it may run twice; may be given several times", &x->server.idempotent},
      {"--weight", "N", "its share of the calls", &x->server.weight},
      {"--group", "NAME", "the group of its services", &x->server.group},
      {"--version", "TEXT", "the version of its services", &x->server.version},
      {"--stop-timeout", "TIME", "time to wait for its calls, and then for its end", &x->stop_max},
      key_file_flag(),
      {"program", "PROGRAM...", "the program and its arguments, after --", &x->program}},
    .run = [x] { return run_server(*x); },
    .details
    = "The program finds its port in the variable PORT. After SIGTERM or Ctrl-C it gets no new\n"
      "calls, and SIGTERM when its calls have ended. The exit code is that of the program."};
}

} // namespace troupe::apps
