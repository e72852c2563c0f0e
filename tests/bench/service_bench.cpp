// A program on troupe whose nodes echo, count and call each other, for run.py. A node provides
// all of its services, or the one that BENCH_PROVIDES names: driver, echo or counter.
#include "apps/entry/entry.hpp"
#include "apps/kit/app_services.hpp"
#include "router/calls/service_wire.hpp"
#include "storage/model/key_slot.hpp"
#include "storage/model/record.hpp"
#include "tests/bench/bench.pb.h"
#include "tests/bench/call_load.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <counter.troupe.h>

namespace {

using namespace std::chrono_literals;
using namespace troupe;
using bench::v1::EchoMessage;
using bench::v1::RunReply;
using bench::v1::RunRequest;

bool provides(std::string_view service) {
  const auto* said = std::getenv("BENCH_PROVIDES");
  return said == nullptr || std::string_view{said} == service;
}

router::service_definition echo_service() {
  return {
    {"", "bench.Echo", ""},
    {router::make_method<EchoMessage, EchoMessage>(
      "Echo", true,
      [](const EchoMessage& x, const router::typed_responder<EchoMessage>& respond) {
        respond(x);
      })}};
}

/// An entity: each call is a durable write.
class counter final : public counting::Counter {
  troupe::result<counting::Count> Add(const counting::Visitor&) override {
    count_.change().set_count(count_->count() + 1);
    return *count_;
  }

  troupe::result<counting::Count> Transfer(const counting::Visitors& x) override {
    auto other = counting::Visitor{};
    other.set_name(x.to());
    later(counters_.Add(other));
    return Add(other);
  }

  troupe::result<counting::Count> Read(const counting::Visitor&) override {
    return *count_;
  }

  troupe::state<counting::Count> count_{*this};
  counting::Counter::client counters_{*this};
};

class cart final : public counting::Cart {
  troupe::result<counting::Count> Fill(const counting::Lines& x) override {
    lines_.change() = x;
    return counting::Count{};
  }

  troupe::result<counting::Count> Add(const counting::Position& x) override {
    if (std::cmp_greater_equal(x.line(), lines_->lines_size()))
      return troupe::fail("no_line", "the cart has no such line");
    auto& line = *lines_.change().mutable_lines(static_cast<int>(x.line()));
    line.set_quantity(line.quantity() + 1);
    auto result = counting::Count{};
    result.set_count(line.quantity());
    return result;
  }

  troupe::result<counting::Count> Read(const counting::Visitor&) override {
    auto result = counting::Count{};
    for (const auto& line : lines_->lines())
      result.set_count(result.count() + line.quantity());
    return result;
  }

  troupe::state<counting::Lines> lines_{*this};
};

std::int64_t machine_ns() {
  return std::chrono::nanoseconds{std::chrono::steady_clock::now().time_since_epoch()}
    .count();
}

/// Each call is a durable write, as for `counter`. A run ends at the entity "0".
class relay final : public counting::Relay {
  static constexpr auto ring_size = 16;
  static constexpr auto flood_step = std::uint64_t{128};

  static counting::Baton begun(counting::Baton x) {
    if (x.began_ns() == 0)
      x.set_began_ns(machine_ns());
    return x;
  }

  troupe::result<counting::Baton> Pass(const counting::Baton& x) override {
    if (x.left() > 0) {
      auto next = begun(x);
      next.set_left(x.left() - 1);
      next.set_name(std::to_string(next.left() % ring_size));
      later(relays_.Pass(next));
    }
    return Take(x);
  }

  troupe::result<counting::Baton> Flood(const counting::Baton& x) override {
    auto next = begun(x);
    next.set_name("0");
    while (next.left() > 0 && x.left() - next.left() < flood_step) {
      next.set_left(next.left() - 1);
      later(relays_.Take(next));
    }
    next.set_name(x.name());
    if (next.left() > 0)
      later(relays_.Flood(next));
    return counting::Baton{};
  }

  troupe::result<counting::Baton> Take(const counting::Baton& x) override {
    auto& state = state_.change();
    state.set_count(state.count() + 1);
    if (x.left() == 0) {
      state.set_run(x.run());
      state.set_took_ns(machine_ns() - x.began_ns());
    }
    return counting::Baton{};
  }

  troupe::result<counting::Baton> Read(const counting::Baton&) override {
    return *state_;
  }

  troupe::state<counting::Baton> state_{*this};
  counting::Relay::client relays_{*this};
};

/// The steps of a run visit the entities in turn, as the calls of `driver` do.
class crowd final : public counting::Crowd {
  // As in messages_table.py.
  static constexpr auto entity_count = std::uint64_t{10'000};
  static constexpr auto chain_count = std::uint64_t{64};
  static constexpr auto shard_count = 4;

  static std::string name_at(std::uint64_t step) {
    return std::to_string(step % entity_count);
  }

  static int shard_at(std::uint64_t step) {
    return storage::key_slot(name_at(step)).value() * shard_count / storage::slot_count;
  }

  static counting::Chain sent_to(std::uint64_t step, counting::Chain x) {
    x.set_name(name_at(step));
    return x;
  }

  troupe::result<counting::Count> Start(const counting::Chain& x) override {
    auto next = x;
    next.set_began_ns(machine_ns());
    for (std::uint64_t i = 0; i < chain_count; ++i) {
      next.set_left(x.left() - i);
      later(others_.Step(sent_to(next.left(), next)));
    }
    return counted();
  }

  troupe::result<counting::Count> Step(const counting::Chain& x) override {
    if (x.saga() == counting::Chain::NONE)
      return Confirm(x);
    const auto home = shard_at(x.left());
    auto partner = x.left() + entity_count / 2;
    while ((shard_at(partner) == home) != (x.saga() == counting::Chain::SAME_SHARD))
      ++partner;
    later(others_.Reserve(sent_to(partner, x)), troupe::on_failure(others_.Cancel(x)));
    return counted();
  }

  troupe::result<counting::Count> Reserve(const counting::Chain& x) override {
    later(others_.Confirm(sent_to(x.left(), x)));
    return counted();
  }

  troupe::result<counting::Count> Confirm(const counting::Chain& x) override {
    auto next = x;
    if (x.left() > chain_count) {
      next.set_left(x.left() - chain_count);
      later(others_.Step(sent_to(next.left(), next)));
    } else {
      next.set_name("end");
      later(others_.End(next));
    }
    return counted();
  }

  troupe::result<counting::Count> Cancel(const counting::Chain&) override {
    return counted();
  }

  troupe::result<counting::Count> End(const counting::Chain& x) override {
    if (counted().count() % chain_count == 0) {
      auto last = counting::Baton{};
      last.set_name("0");
      last.set_run(x.run());
      last.set_began_ns(x.began_ns());
      later(relays_.Take(last));
    }
    return *count_;
  }

  counting::Count counted() {
    count_.change().set_count(count_->count() + 1);
    return *count_;
  }

  troupe::state<counting::Count> count_{*this};
  counting::Crowd::client others_{*this};
  counting::Relay::client relays_{*this};
};

/// Orders jobs that are all due at the same time.
class planner final : public counting::Planner {
  using clock = std::chrono::steady_clock;

  troupe::result<counting::Count> Plan(const counting::Jobs& x) override {
    constexpr auto at_once = std::size_t{256};
    const auto due = clock::now() + std::chrono::milliseconds{x.delay_ms()};
    const auto left = [due] {
      return std::max(
        std::chrono::duration_cast<std::chrono::milliseconds>(due - clock::now()),
        std::chrono::milliseconds{1});
    };
    const auto end = x.first() + x.count();
    for (auto i = x.first(); i < end;) {
      auto batch = std::vector<troupe::result<bool>>{};
      for (; i < end && batch.size() < at_once; ++i)
        batch.push_back(troupe::schedule(
          *this, "run-" + std::to_string(i), troupe::in(left()),
          &counting::Planner::client::Run, counting::Visitor{}));
      for (auto& each : batch)
        co_await std::move(each);
    }
    co_return counting::Count{};
  }

  troupe::result<counting::Count> Run(const counting::Visitor&) override {
    metrics().count("runs_total");
    return counting::Count{};
  }
};

/// Makes the measured calls. It is a service itself, because apps call from services, too.
class driver : public std::enable_shared_from_this<driver> {
public:
  explicit driver(router::service_runtime& runtime) : runtime_{runtime} {}

  /// One run at a time.
  void run(const RunRequest& x, router::typed_responder<RunReply> respond) {
    load_.emplace(x.calls(), x.in_flight());
    keys_ = x.keys();
    respond_.emplace(std::move(respond));
    call();
  }

private:
  void call() {
    while (load_->wants_more()) {
      const auto since = load_->begin();
      runtime_.call(
        keys_ > 0 ? "counting.Counter" : "bench.Echo",
        keys_ > 0 ? add_request() : echo_request(),
        [self = shared_from_this(), since](const expected<router::call_answer>& x) {
          self->ended(since, static_cast<bool>(x));
        });
    }
  }

  void ended(bench::call_load::clock::time_point since, bool ok) {
    load_->end(since, ok);
    if (!load_->done()) {
      call();
      return;
    }
    const auto result = load_->result();
    auto reply = RunReply{};
    reply.set_seconds(result.seconds);
    reply.set_p50_us(result.p50_us);
    reply.set_failures(result.failures);
    (*respond_)(std::move(reply));
  }

  router::call_request add_request() {
    auto content = counting::Visitor{};
    content.set_name(std::to_string(next_key_++ % keys_));
    auto result = router::make_request("Add", false, content);
    result.deadline = 60s;
    return result;
  }

  static router::call_request echo_request() {
    auto content = EchoMessage{};
    content.set_content(std::string(64, 'x'));
    auto result = router::make_request("Echo", true, content);
    result.deadline = 60s;
    return result;
  }

  router::service_runtime& runtime_;
  std::optional<bench::call_load> load_;
  std::uint32_t keys_ = 0; // Of entities; 0: the load is for the echo service.
  std::uint32_t next_key_ = 0;
  std::optional<router::typed_responder<RunReply>> respond_;
};

router::service_definition driver_service() {
  auto result = router::service_definition{{"", "bench.Driver", ""}, {}};
  result.make_methods = [](router::service_runtime& runtime) {
    return std::vector{router::make_method<RunRequest, RunReply>(
      "Run", false,
      [to = std::make_shared<driver>(runtime)](
        const RunRequest& x, router::typed_responder<RunReply> respond) {
        to->run(x, std::move(respond));
      })};
  };
  return result;
}

std::vector<router::service_definition>
make_services(const apps::service_environment& node) {
  auto result = provides("counter") ? apps::services_of(troupe::app{"bench"}
                                                          .serve<counter>()
                                                          .serve<cart>()
                                                          .serve<relay>()
                                                          .serve<crowd>()
                                                          .serve<planner>())(node)
                                    : std::vector<router::service_definition>{};
  if (provides("driver"))
    result.push_back(driver_service());
  if (provides("echo"))
    result.push_back(echo_service());
  return result;
}

} // namespace

int main(int argc, char** argv) {
  return apps::run(argc, argv, {.name = "service_bench", .services = make_services});
}
