// A program on troupe for tests: its service `test.Counter` notes each execution as a
// line in a file of its process, and answers a little later, so that calls are under way
// when a provider is killed. Methods: Count, which is idempotent, CountOnce, which is
// not, CountSlowly, which is not either and takes 3 s for each tenth call, and Relay,
// which calls Count and answers what it answers. Compute keeps its thread busy for 5 s.
// With COUNTER_AUTHORIZES, `test.Access` decides who may call others.
#include "apps/entry/entry.hpp"
#include "router/calls/authorizer.pb.h"
#include "router/calls/service_wire.hpp"
#include "tests/integration/programs/counter.pb.h"
#include "tests/integration/programs/counter_load.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <fstream>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include <unistd.h>

namespace {

using namespace troupe;
using test::v1::CountReply;
using test::v1::CountRequest;
using count_responder = router::typed_responder<CountReply>;
using namespace std::chrono_literals;

constexpr auto slow_method = "CountSlowly";

/// Answers each execution some time after it, on a thread of its own.
class counter {
public:
  counter() : thread_{[this](const std::stop_token& stop) { answer_all(stop); }} {
    auto* folder = std::getenv("COUNTER_DIR");
    file_.open(
      std::string{folder != nullptr ? folder : "."} + "/" + std::to_string(getpid()),
      std::ios::app);
  }

  void execute(
    const char* method, std::chrono::milliseconds work, const CountRequest& request,
    count_responder respond) {
    auto guard = std::lock_guard{mutex_};
    file_ << method << ' ' << request.id() << std::endl;
    auto reply = CountReply{};
    reply.set_executions(++executions_);
    pending_.emplace(
      clock_type::now() + work, answer{std::move(reply), std::move(respond)});
    wake_.notify_one();
  }

private:
  using clock_type = std::chrono::steady_clock;

  struct answer {
    CountReply reply;
    count_responder respond;
  };

  void answer_all(const std::stop_token& stop) {
    for (;;) {
      auto lock = std::unique_lock{mutex_};
      if (!wake_.wait(lock, stop, [this] { return !pending_.empty(); }))
        return;
      // One that is due earlier may come meanwhile.
      if (const auto due = pending_.begin()->first; clock_type::now() < due) {
        wake_.wait_until(lock, stop, due, [&] { return pending_.begin()->first < due; });
        continue;
      }
      auto next = pending_.extract(pending_.begin());
      lock.unlock();
      next.mapped().respond(std::move(next.mapped().reply));
    }
  }

  std::mutex mutex_;
  std::condition_variable_any wake_;
  std::multimap<clock_type::time_point, answer> pending_; // By when they are due.
  std::ofstream file_;
  std::uint64_t executions_ = 0;
  std::jthread thread_;
};

router::method_definition make_relay(router::service_runtime& runtime) {
  return router::make_method<CountRequest, CountReply>(
    "Relay", true, [&runtime](const CountRequest& request, count_responder respond) {
      const auto trace = respond.trace();
      runtime.call(
        "test.Counter", router::make_request("Count", true, request, trace),
        [respond = std::move(respond)](const expected<router::call_answer>& answer) {
          respond(router::read_reply<CountReply>(answer));
        });
    });
}

router::method_definition make_compute() {
  return router::make_method<CountRequest, CountReply>(
    "Compute", false, [](const CountRequest&, const count_responder& respond) {
      const auto end = std::chrono::steady_clock::now() + 5s;
      while (std::chrono::steady_clock::now() < end) {
      }
      respond(CountReply{});
    });
}

/// Decides who may call others: only the key `shop`.
router::service_definition make_authorizer() {
  using router::v1::AuthorizeReply;
  using router::v1::AuthorizeRequest;
  const auto decide = [](
                        const AuthorizeRequest& request,
                        const router::typed_responder<AuthorizeReply>& respond) {
    auto reply = AuthorizeReply{};
    reply.set_allowed(request.caller() == "shop");
    respond(std::move(reply));
  };
  return {
    {"", "test.Access", ""},
    {router::make_method<AuthorizeRequest, AuthorizeReply>("Authorize", true, decide)}};
}

std::vector<router::service_definition>
make_services(const apps::service_environment& /*node*/) {
  static auto counted = counter{};
  auto method = [](const char* name, bool idempotent) {
    return router::make_method<CountRequest, CountReply>(
      name, idempotent, [name](const CountRequest& request, count_responder respond) {
        const auto is_tenth = name == slow_method && request.id().ends_with('0');
        counted.execute(name, is_tenth ? 3'000ms : 20ms, request, std::move(respond));
      });
  };
  auto result = router::service_definition{{"", "test.Counter", ""}, {}};
  result.make_methods = [method](router::service_runtime& runtime) {
    return std::vector{
      method("Count", true), method("CountOnce", false), method(slow_method, false),
      make_relay(runtime), make_compute()};
  };
  if (std::getenv("COUNTER_AUTHORIZES") == nullptr)
    return {std::move(result)};
  return {std::move(result), make_authorizer()};
}

} // namespace

int main(int argc, char** argv) {
  auto load = test::load_options{};
  return apps::run(
    argc, argv,
    {.name = "counter",
     .services = make_services,
     .commands
     = {{.name = "load",
         .about = "call test.Counter, and print what became of each call",
         .flags
         = {{"--connect", "HOST:PORT", "a node's link address", &load.connect},
            {"--method", "NAME", "what to call", &load.method},
            {"--calls", "N", "how many calls; 0: until the input ends", &load.call_count},
            {"--in-flight", "N", "how many at one time", &load.in_flight_max},
            {"--prefix", "TEXT", "what the calls' ids begin with", &load.prefix}},
         .run = [&] { return test::run_load(load); }}}});
}
