#include "apps/kit/service_object.hpp"
#include "router/calls/service_wire.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <shop.troupe.h>

namespace troupe::apps {
namespace {

using namespace std::chrono_literals;
using shop::Item;

class desk final : public shop::Desk {
public:
  explicit desk(std::vector<std::string>* notes) : notes_{notes} {}

private:
  result<Item> Order(const Item& request) override {
    if (request.count() == 0)
      return fail(code::invalid_argument, "order at least one");
    if (request.count() < 0)
      throw std::runtime_error{"negative"};
    return take(request);
  }

  result<Item> take(const Item& request) {
    auto known = co_await stock_.Read(request);
    if (known.count() < request.count())
      co_return fail("sold_out", "only " + std::to_string(known.count()) + " are left");
    after(1s, [this, name = request.name()] { notes_->push_back("shipped " + name); });
    co_return co_await stock_.Take(request, {.deadline = 5s});
  }

  std::vector<std::string>* notes_;
  shop::Stock::client stock_{*this};
};

/// Keeps what a service asks for.
class fake_runtime final : public router::service_runtime {
public:
  struct call_made {
    std::string service;
    router::call_request what;
    router::call_ended done;
  };

  router::call_id call(
    const std::string& service, router::call_request what,
    router::call_ended done) override {
    calls.push_back({service, std::move(what), std::move(done)});
    return {{}, calls.size()};
  }
  void cancel(const router::call_id& x) override {
    calls.at(x.number - 1).done(fail(ec::cancelled, "as wanted"));
  }
  void report_overload(const error&) override {}
  void after(duration delay, std::function<void()> what) override {
    timers.emplace_back(delay, std::move(what));
  }
  [[nodiscard]] time_point now() const override { return present; }
  void read(router::data_read_request, router::rows_answered) override {}
  void write(router::data_write_request, router::rows_answered) override {}

  std::vector<call_made> calls;
  std::vector<std::pair<duration, std::function<void()>>> timers;
  time_point present = time_point{} + 1h;
};

Item item(std::int64_t count) {
  auto result = Item{};
  result.set_name("lamp");
  result.set_count(count);
  return result;
}

struct service_object_fixture {
  service_object_fixture() {
    auto service = define_service(
      shop::Desk::methods(), [this] { return std::make_unique<desk>(&notes); },
      {"n1", &context, {{"items_max", "7"}, {"pause", "2 s"}}});
    methods = service.make_methods(runtime);
  }

  void order(std::int64_t count) {
    auto x = router::invocation{};
    x.id = {router::caller_id{uuid{0, 1}}, 1};
    x.trace = router::trace_id{uuid{1, 2}};
    x.remaining = 3s;
    x.attachments = {{"tenant", "blue"}};
    x.method = "Order";
    x.content = item(count).SerializeAsString();
    methods.at(0).handle(x, router::responder{[this](expected<std::string> got) {
                           answer = std::move(got);
                         }});
  }

  void reply(std::size_t call, std::int64_t count) {
    runtime.calls.at(call).done(
      router::call_answer{item(count).SerializeAsString(), 1, {}, {}});
  }

  // Destroyed last, because unfinished calls write to it when the runtime ends.
  std::optional<expected<std::string>> answer;
  actors::actor_context context;
  std::vector<std::string> notes;
  fake_runtime runtime;
  std::vector<router::method_definition> methods;
};

} // namespace

TEST_CASE_FIXTURE(
  service_object_fixture, "service_object: a method calls others and replies") {
  order(2);
  REQUIRE(runtime.calls.size() == 1);
  CHECK(runtime.calls[0].service == "shop.Stock");
  CHECK(runtime.calls[0].what.method == "Read");
  CHECK(runtime.calls[0].what.idempotent);
  reply(0, 10);
  REQUIRE(runtime.calls.size() == 2);
  CHECK_FALSE(runtime.calls[1].what.idempotent);
  CHECK_FALSE(answer);
  reply(1, 2);
  REQUIRE(answer);
  REQUIRE(*answer);
  CHECK(**answer == item(2).SerializeAsString());
}

TEST_CASE_FIXTURE(
  service_object_fixture, "service_object: calls belong to the call that is answered") {
  order(2);
  CHECK(runtime.calls.at(0).what.trace == router::trace_id{uuid{1, 2}});
  CHECK(runtime.calls[0].what.time_left == 3s);
  CHECK(runtime.calls[0].what.attachments.at("tenant") == "blue");
  runtime.present += 1s;
  reply(0, 10);
  CHECK(runtime.calls.at(1).what.trace == router::trace_id{uuid{1, 2}});
  CHECK(runtime.calls[1].what.time_left == 2s);
  CHECK(runtime.calls[1].what.deadline == 5s);
}

TEST_CASE_FIXTURE(service_object_fixture, "service_object: failures keep their codes") {
  SUBCASE("of troupe") {
    order(0);
    REQUIRE(answer);
    CHECK(answer->error() == ec::invalid_argument);
  }
  SUBCASE("of the app") {
    order(5);
    reply(0, 3);
    REQUIRE(answer);
    CHECK(render(answer->error()) == "sold_out: only 3 are left");
  }
  SUBCASE("of a call that failed") {
    order(5);
    runtime.calls.at(0).done(fail(ec::app_failed, "the shop is closed", "closed"));
    REQUIRE(answer);
    CHECK(render(answer->error()) == "closed: the shop is closed");
  }
}

TEST_CASE_FIXTURE(service_object_fixture, "service_object: timers run in the service") {
  order(1);
  reply(0, 10);
  REQUIRE(runtime.timers.size() == 1);
  CHECK(runtime.timers[0].first == 1s);
  runtime.timers[0].second();
  CHECK(notes == std::vector<std::string>{"shipped lamp"});
}

TEST_CASE_FIXTURE(
  service_object_fixture,
  "service_object: its end answers waiting calls, and timers stop") {
  order(1);
  reply(0, 10);
  methods.clear();
  REQUIRE(answer);
  CHECK(answer->error() == ec::internal);
  runtime.timers.at(0).second();
  reply(1, 1);
  CHECK(notes.empty());
}

TEST_CASE_FIXTURE(
  service_object_fixture,
  "service_object: a cancelled method ends with what it waits for") {
  order(2);
  CHECK_FALSE(answer);
  methods.at(0).cancel({router::caller_id{uuid{0, 1}}, 2}); // Another call.
  CHECK_FALSE(answer);
  methods.at(0).cancel({router::caller_id{uuid{0, 1}}, 1});
  REQUIRE(answer);
  CHECK(answer->error() == ec::cancelled);
}

TEST_CASE("service_settings: values have the type of their default") {
  const auto context = actors::actor_context{};
  auto node = service_node{
    "shop.Desk",
    {"n1", &context, {{"max", "7"}, {"pause", "2 s"}, {"open", "true"}, {"name", "x"}}}};
  struct access final : detail::node_access {
    explicit access(service_node& x) : to{x} {}
    void log(detail::log_severity, std::string_view, const detail::log_pairs&) override {}
    void measure(detail::measurement, const std::string&, double) override {}
    [[nodiscard]] const std::string* setting(const std::string& name) const override {
      return to.setting(name);
    }
    service_node& to;
  } all{node};
  const auto settings = service_settings{all};
  CHECK(settings.get("max", 1) == 7);
  CHECK(settings.get("pause", 100ms) == 2s);
  CHECK(settings.get("open", false));
  CHECK(settings.get("name", std::string{}) == "x");
  CHECK(settings.get("missing", 1.5) == 1.5);
  CHECK_THROWS_WITH(
    static_cast<void>(settings.get("name", 1)),
    "the setting name is 'x', but must be a whole number");
}

} // namespace troupe::apps
