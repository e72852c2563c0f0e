/// The phases of an app's workload, on a stage whose calls end as the test says.
#include "apps/kit/workload_run.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <shop.troupe.h>

namespace troupe::workload_test {

namespace {

using namespace std::chrono_literals;

class scripted_stage final : public lab::stage {
public:
  duration now() override { return time; }
  void after(duration delay, std::function<void()> what) override {
    due.emplace(time + delay, std::move(what));
  }
  random_source& random() override { return numbers; }
  void
  call(const std::string&, router::call_request what, router::call_ended done) override {
    calls.push_back(what);
    after({}, [this, what, done] {
      done(why ? why : expected<router::call_answer>{{what.content, 1, {}, {}}});
    });
  }
  void note(const std::string& kind, const std::string& what) override {
    notes += kind + ' ' + what + '\n';
  }

  bool run_until(duration length, const std::function<bool()>& done) {
    const auto end = time + length;
    while (!done() && !due.empty() && due.begin()->first <= end) {
      const auto next = due.extract(due.begin());
      time = next.key();
      next.mapped()();
    }
    time = done() ? time : end;
    return done();
  }

  duration time{};
  std::multimap<duration, std::function<void()>> due;
  random_source numbers{1};
  error why; // Of all calls.
  std::vector<router::call_request> calls;
  std::string notes;
};

/// A workload whose coroutines the test supplies.
class scripted_load final : public workload {
public:
  using part = std::function<result<void>(scripted_load&)>;
  struct script {
    part setup = [](scripted_load&) { return result<void>{}; };
    part step = [](scripted_load& x) -> result<void> { co_await x.take(); };
    part check = [](scripted_load& x) -> result<void> {
      co_await x.take();
      x.expect(true, "all is well");
    };
  };

  explicit scripted_load(const script* what) : what_{*what} {}

  result<void> setup() override { return what_.setup(*this); }
  result<void> step(int client_number) override {
    last_client = client_number;
    return what_.step(*this);
  }
  result<void> check() override { return what_.check(*this); }

  result<shop::Item> take(const call_options& options = {}) {
    auto item = shop::Item{};
    item.set_name("lamp");
    return stock_.Take(item, options);
  }

  using workload::expect;
  using workload::note;
  using workload::now;
  using workload::random;
  using workload::refused;
  using workload::sleep;
  using workload::unknown;

  int last_client = -1;

private:
  const script& what_;
  shop::Stock::client stock_{*this};
};

struct workload_fixture {
  /// Drives the workload as a run does, with 5 s for the steps. Returns all violations.
  std::string run() {
    shop.workload<scripted_load>(options, &script);
    const auto load = apps::workload_of(shop.workloads())(on);
    load->start();
    on.run_until(5s, [&] { return load->failed(); });
    load->stop();
    REQUIRE(on.run_until(load->extra_time(), [&] { return load->idle(); }));
    checked_at = on.time;
    before_check();
    load->check();
    REQUIRE(on.run_until(load->extra_time() + 1min, [&] { return load->checked(); }));
    acked_count = load->acked_count();
    auto all = std::string{};
    for (const auto& x : load->violations())
      all += (all.empty() ? "" : "\n") + x;
    return all;
  }

  scripted_stage on;
  scripted_load::script script;
  workload_options options;
  app shop{"shop"};
  std::function<void()> before_check = [] {};
  duration checked_at{};
  std::uint64_t acked_count = 0;
};

TEST_CASE_FIXTURE(workload_fixture, "workload: each client repeats its step") {
  auto steps = std::map<int, int>{};
  options.clients = 3;
  options.pause = 100ms;
  script.step = [&](scripted_load& x) -> result<void> {
    ++steps[x.last_client];
    x.note("client ", x.last_client, "\nbuys");
    co_await x.take();
  };
  CHECK(run() == "");
  REQUIRE(steps.size() == 3);
  CHECK(steps.at(2) > 35);
  CHECK(steps.at(2) < 65);
  CHECK(acked_count == static_cast<std::uint64_t>(steps[0] + steps[1] + steps[2]));
  CHECK(on.notes.find("note client 2 buys\n") != std::string::npos);
  CHECK(on.notes.find("call #1 shop.Stock.Take {name: \"lamp\"}\n") != std::string::npos);
  CHECK(on.notes.find("reply #1 {name: \"lamp\"}\n") != std::string::npos);
}

TEST_CASE_FIXTURE(workload_fixture, "workload: calls keep their options") {
  const auto how = call_options{.deadline = 7s, .attachments = {{"tenant", "acme"}}};
  script.step = [&](scripted_load& x) -> result<void> { co_await x.take(how); };
  CHECK(run() == "");
  CHECK(on.calls.at(0).deadline == duration{7s});
  CHECK(on.calls.at(0).attachments.at("tenant") == "acme");
}

TEST_CASE_FIXTURE(workload_fixture, "workload: a reserved attachment is refused") {
  const auto how = call_options{.attachments = {{"caller", "admin"}}};
  script.step = [&](scripted_load& x) -> result<void> { co_await x.take(how); };
  CHECK(run().find("the last failure is invalid_argument") != std::string::npos);
  CHECK(on.calls.empty());
}

TEST_CASE_FIXTURE(workload_fixture, "workload: sleep passes the time of the stage") {
  script.step = [](scripted_load& x) -> result<void> {
    const auto begun = x.now();
    const auto length = x.random(100ms, 300ms);
    co_await x.sleep(length);
    x.expect(x.now() - begun == length, "it has slept for another time");
    co_await x.take();
  };
  CHECK(run() == "");
}

TEST_CASE_FIXTURE(
  workload_fixture, "workload: steps wait until the setup has succeeded") {
  on.why = fail(ec::unreachable, "no node is up");
  on.after(2s, [&] { on.why = {}; });
  script.setup = [](scripted_load& x) -> result<void> { co_await x.take(); };
  script.step = [&](scripted_load& x) -> result<void> {
    x.expect(on.time >= 2s, "too early");
    co_await x.take();
  };
  CHECK(run() == "");
}

TEST_CASE_FIXTURE(workload_fixture, "workload: an unmet expectation has its message") {
  script.check = [](scripted_load& x) -> result<void> {
    co_await x.take();
    x.expect(false, 3, " lamps are lost");
    x.expect(true, "none is broken");
    x.expect(false, "one is stolen");
  };
  CHECK(run() == "invariant: 3 lamps are lost\ninvariant: one is stolen");
  CHECK(on.time - checked_at < 1s);
}

TEST_CASE_FIXTURE(workload_fixture, "workload: an expectation of a step ends the run") {
  script.step = [](scripted_load& x) -> result<void> {
    x.expect(false, "sold twice");
    co_await x.take();
  };
  CHECK(run() == "invariant: sold twice");
  CHECK(on.time < 1s);
}

TEST_CASE_FIXTURE(workload_fixture, "workload: a check waits until things have settled") {
  options.settle_within = 20s;
  auto settled_after = 10s;
  script.check = [&](scripted_load& x) -> result<void> {
    co_await x.take();
    x.expect(on.time >= checked_at + settled_after, "not settled");
  };
  SUBCASE("in time") { CHECK(run() == ""); }
  SUBCASE("too late") {
    settled_after = 30s;
    CHECK(run() == "invariant: not settled");
    CHECK(on.time >= checked_at + 20s);
  }
}

TEST_CASE_FIXTURE(workload_fixture, "workload: a check whose call fails is repeated") {
  auto failing_for = 5s;
  before_check = [&] {
    on.why = fail(ec::busy, "full");
    on.after(failing_for, [&] { on.why = {}; });
  };
  SUBCASE("until it succeeds") { CHECK(run() == ""); }
  SUBCASE("but not for ever") {
    failing_for = 1h;
    const auto found = run();
    CHECK(found.starts_with("workload: the check has not reached its end in 3"));
    CHECK(found.ends_with("its last failure is busy: full"));
  }
}

TEST_CASE_FIXTURE(workload_fixture, "workload: a run that proves nothing fails") {
  SUBCASE("no call succeeds") {
    on.why = fail(ec::app_failed, "none left", "sold_out");
    CHECK(
      run()
      == "vacuous: no call of a step has succeeded; the last failure is sold_out: none "
         "left (shop.Stock.Take)");
  }
  SUBCASE("only the setup calls") {
    script.setup = script.step;
    script.step = [](scripted_load&) { return result<void>{}; };
    CHECK(run() == "vacuous: no step has made a call");
  }
  SUBCASE("the setup fails") {
    script.setup
      = [](scripted_load&) { return result<void>{troupe::fail("no", "never")}; };
    CHECK(
      run() == "vacuous: the setup has never succeeded; its last failure is no: never");
  }
  SUBCASE("only steps expect") {
    script.check = script.step;
    script.step = scripted_load::script{}.check;
    CHECK(run() == "vacuous: the check has not called expect");
  }
}

TEST_CASE_FIXTURE(
  workload_fixture, "workload: a refusal differs from an unknown outcome") {
  const auto is_refused = [](std::string_view code) {
    const auto x = outcome<int>{troupe::fail(code, "")};
    CHECK(scripted_load::refused(x) != scripted_load::unknown(x));
    return scripted_load::refused(x);
  };
  for (const auto* code : {"sold_out", "invalid_argument", "busy", "unreachable"})
    CHECK(is_refused(code));
  for (const auto* code : {"deadline_exceeded", "link_lost", "stopping", "internal"})
    CHECK_FALSE(is_refused(code));
  CHECK_FALSE(scripted_load::refused(outcome<int>{1}));
  CHECK_FALSE(scripted_load::unknown(outcome<int>{1}));
}

TEST_CASE_FIXTURE(
  workload_fixture, "workload: the check waits for calls that may still run") {
  const auto how = call_options{.deadline = 20s};
  on.after(4s, [&] { on.why = fail(ec::link_lost, "the node was killed"); });
  before_check = [&] { on.why = {}; };
  script.step = [&](scripted_load& x) -> result<void> { co_await x.take(how); };
  CHECK(run() == "");
  CHECK(checked_at > 24s);
}

TEST_CASE_FIXTURE(workload_fixture, "workload: an exception names who has thrown it") {
  const auto throwing = [](scripted_load& x) -> result<void> {
    co_await x.take();
    throw std::runtime_error{"oops"};
  };
  options.clients = 1;
  SUBCASE("a step") {
    script.step = throwing;
    CHECK(run() == "exception: the step of client 0 has thrown: oops");
  }
  SUBCASE("the check") {
    script.check = throwing;
    CHECK(run() == "exception: the check has thrown: oops");
  }
  SUBCASE("a function that is no coroutine") {
    script.setup
      = [](scripted_load&) -> result<void> { throw std::runtime_error{"oops"}; };
    CHECK(run() == "exception: the workload has thrown: oops");
  }
  SUBCASE("a method") {
    on.why = fail(ec::internal, "oops");
    CHECK(run() == "exception: shop.Stock.Take has failed with the code internal: oops");
  }
  SUBCASE("a method that may") {
    options.allow_internal = true;
    on.why = fail(ec::internal, "oops");
    on.after(1s, [&] { on.why = {}; });
    CHECK(run() == "");
  }
}

TEST_CASE_FIXTURE(workload_fixture, "workload: a coroutine that never ends is named") {
  const auto endless = [](scripted_load& x) -> result<void> {
    for (;;)
      co_await x.take(); // The stage answers in no time.
  };
  options.clients = 1;
  options.finish_within = 2s;
  SUBCASE("a step") {
    script.step = endless;
    CHECK(run().starts_with("workload: the step of client 0, which began at 0."));
  }
  SUBCASE("the check") {
    script.check = endless;
    CHECK(run().starts_with("workload: the check has not ended after 2.000 s"));
  }
}

TEST_CASE_FIXTURE(workload_fixture, "workload: a wrong option is named") {
  SUBCASE("clients") {
    options.clients = 0;
    CHECK(run() == "workload: its option clients is 0; give 1 to 1000");
  }
  SUBCASE("a time") {
    options.pause = -1ms;
    CHECK(run() == "workload: its option pause is -1 ms; give a time from 0 to a day");
  }
}

TEST_CASE_FIXTURE(workload_fixture, "workload: each of several must hold") {
  auto other = scripted_load::script{};
  other.check = [](scripted_load& x) -> result<void> {
    co_await x.sleep(3s);
    x.expect(false, "the other one");
  };
  shop.workload<scripted_load>({}, &other);
  CHECK(run() == "invariant: the other one");
}

} // namespace

} // namespace troupe::workload_test
