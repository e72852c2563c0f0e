#include "apps/run/server_run.hpp"

#include "actors/base/config_value.hpp"
#include "apps/base/connection.hpp"
#include "apps/node/process_signals.hpp"
#include "apps/run/child_program.hpp"
#include "apps/run/health_probe.hpp"
#include "apps/run/local_address.hpp"
#include "apps/run/silence_watch.hpp"
#include "cluster/keys/client_keys.hpp"
#include "router/grpc/providers/admin.pb.h"
#include "router/grpc/providers/spec_wire.hpp"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;
using router::v1::LeaseCommand;

constexpr auto lease_deadline = 3s;
constexpr auto lease_pause = 100ms;
constexpr auto usual_stop_max = 30s;
constexpr auto hurried_stop_max = 1s;
constexpr auto health_interval_max = 1s;

// A program needs some time until it listens, and that is not worth a message.
constexpr auto quiet_start = 3s;

class server_run {
public:
  server_run(
    const server_run_options& options, process_signals& signals, child_program& child,
    std::optional<socket_address> local)
      : options_{options}, signals_{signals}, child_{child}, local_{local},
        // Other nodes could not reach an address of the loopback interface.
        link_{cluster::is_loopback(options.host) ? reach::one_node : reach::cluster} {
    *lease_.mutable_server() = to_wire(options.server);
    watch_anew();
  }

  expected<int> run() {
    const auto why = hold();
    probe_.reset(); // A server that stops waits for its connections.
    const auto is_hurried = has_lease_ && !withdraw();
    const auto is_stopped = !child_.has_ended();
    child_.signal(SIGTERM);
    wait_until(
      [this] { return child_.has_ended(); }, is_hurried ? hurried_stop_max : stop_max());
    if (!child_.has_ended())
      child_.signal(SIGKILL);
    if (why)
      return why;
    const auto code = child_.exit_code().value_or(128 + SIGKILL);
    // A program that is killed, as for lack of memory, cannot say so itself.
    if (!is_stopped && code == 128 + SIGKILL)
      say("the program was killed with SIGKILL");
    return is_stopped && code == 128 + SIGTERM ? EXIT_SUCCESS : code;
  }

private:
  static time_point now() {
    return time_point{std::chrono::steady_clock::now().time_since_epoch()};
  }

  [[nodiscard]] duration stop_max() const {
    return options_.stop_max.value_or(usual_stop_max);
  }

  /// Or until the time is over. Returns false if a signal has come first.
  template <class Condition>
  bool wait_until(const Condition& is_done, duration time_max) {
    for (const auto until = now() + time_max; !is_done() && now() < until;)
      if (signals_.wait(lease_pause) == process_signals::event::signal)
        return false;
    return true;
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
    else if (!x.problem().empty() && now() - since_ >= quiet_start)
      say(fmt::format("{} gets no calls: {}", x.name(), x.problem()));
  }

  /// Until a signal comes, the program ends, or the node refuses the first lease.
  error hold() {
    while (!child_.has_ended()
           && signals_.wait(lease_pause) == process_signals::event::deadline) {
      if (is_hung()) {
        if (!kill())
          return {};
        if (auto why = child_.start())
          return why;
        watch_anew();
      }
      if (now() >= next_lease_)
        if (auto why = renew())
          return why;
    }
    return {};
  }

  error renew() {
    const auto reply = ask();
    if (reply)
      show(*reply);
    else if (!has_lease_ && (reply.error() == ec::unauthorized || reply.error() == ec::invalid_argument || reply.error() == ec::not_found))
      return reply.error();
    else
      say("no lease, trying again: " + sentence_of(reply.error()));
    has_lease_ = has_lease_ || static_cast<bool>(reply);
    const auto is_ready = reply && reply->state() == "ready";
    if (is_ready)
      watch_.answered_node();
    next_lease_ = now() + (is_ready ? 1s : 2 * lease_pause);
    return {};
  }

  void watch_anew() {
    since_ = next_lease_ = now();
    watch_ = silence_watch{options_.silence_max};
    if (local_ && options_.silence_max > 0ms)
      probe_.emplace(
        *local_, options_.server.address,
        std::min<duration>(health_interval_max, options_.silence_max / 4));
  }

  bool is_hung() {
    if (!probe_)
      return false;
    watch_.saw(probe_->look(now()), now());
    return watch_.is_hung();
  }

  /// Returns false if a signal has come, or if the program has not ended.
  bool kill() {
    say(fmt::format(
      "restarting the program, because it has left its health check unanswered or has been "
      "blocked for {}; --silence-timeout 0 switches this off",
      print_value(options_.silence_max)));
    child_.signal(SIGKILL);
    // Another process of the group may hold the port a little longer.
    const auto is_gone = [this] { return child_.has_ended() && !is_in_use(*local_); };
    return wait_until(is_gone, usual_stop_max) && child_.has_ended();
  }

  /// Ends the lease, and waits until the node has no more calls or messages at the server. Returns
  /// false if another signal has come first.
  bool withdraw() {
    lease_.set_leaving(true);
    if (!child_.has_ended())
      say("waiting for the calls in progress");
    auto limit = now() + stop_max();
    const auto is_done = [this, &limit] {
      const auto reply = ask();
      // The node limits the wait, by provider.finish_calls and the deadlines of messages.
      if (reply && !options_.stop_max)
        limit = now() + stop_max();
      // A node that cannot be reached sends no calls.
      return (reply ? reply->state() == "gone" : reply.error() == ec::unreachable)
             || child_.has_ended() || now() >= limit;
    };
    return wait_until(is_done, duration_max);
  }

  const server_run_options& options_;
  process_signals& signals_;
  child_program& child_;
  std::optional<socket_address> local_; // Where this machine reaches the server.
  connection link_;
  LeaseCommand lease_;
  std::optional<health_probe> probe_;
  silence_watch watch_{options_.silence_max};
  time_point since_{}; // The latest start of the program.
  time_point next_lease_{};
  std::string said_;
  bool has_lease_ = false;
};

} // namespace

expected<int> run_server(server_run_options x) {
  if (x.program.empty())
    return fail(
      ec::invalid_argument, "name the program after --, as in: run -- python3 server.py");
  const auto own = address_for_server(x.node, x.port.value_or(0));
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
  // Behind address translation, --host is no address of this machine.
  auto local = find_local({x.host, own->port});
  if (!local)
    local = find_local(*own);
  auto signals = process_signals{};
  if (signals.last_error())
    return signals.last_error();
  ::setenv("PORT", std::to_string(own->port).c_str(), 1);
  auto child = child_program{x.program};
  if (auto why = child.start())
    return why;
  return server_run{x, signals, child, local}.run();
}

} // namespace troupe::apps
