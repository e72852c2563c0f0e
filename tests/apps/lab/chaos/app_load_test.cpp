#include "apps/lab/chaos/app_load.hpp"
#include "tests/support/temporary_directory.hpp"

#include <chrono>
#include <fstream>
#include <future>
#include <optional>
#include <thread>

#include <doctest/doctest.h>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

/// Makes a call in JSON and one in Protobuf, waits, and reports the results.
class probe final : public workload {
public:
  explicit probe(stage& on) : on_{on} {}

  void start() override {
    call(router::content_form::json, in_json_);
    call(router::content_form::protobuf, in_protobuf_);
    on_.after(20ms, [this] { order_ += "late "; });
    on_.after({}, [this] { order_ += "soon "; });
  }
  void stop() override { on_.note("order", order_); }
  [[nodiscard]] bool idle() const override {
    return in_json_ && in_protobuf_ && order_ == "soon late ";
  }
  void check() override { checked_ = true; }
  [[nodiscard]] bool checked() const override { return checked_; }
  [[nodiscard]] std::vector<std::string> violations() const override {
    return {
      "json: " + std::string{to_string(code_of(*in_json_))},
      "protobuf: " + std::string{to_string(code_of(*in_protobuf_))}, "no property"};
  }
  [[nodiscard]] std::uint64_t acked_count() const override { return 7; }

private:
  void call(router::content_form form, std::optional<error>& result) {
    auto request = router::call_request{};
    request.form = form;
    on_.call("a/b:1", std::move(request), [&result](auto x) { result = x.error(); });
  }

  stage& on_;
  std::string order_;
  std::optional<error> in_json_;
  std::optional<error> in_protobuf_;
  bool checked_ = false;
};

apps::local_node nobody() {
  auto result = apps::local_node{};
  result.name = "n1";
  result.link = {"127.0.0.1", 1};
  return result;
}

} // namespace

TEST_CASE("app_load: a workload waits and calls, and gets errors of missing nodes") {
  const auto folder = test::temporary_directory{};
  const auto notes = folder.path() + "/app.txt";
  {
    auto load = app_load{
      [](stage& on) { return std::make_unique<probe>(on); },
      {nobody()},
      random_source{1},
      run_clock{},
      notes};
    load.start();
    while (!load.idle())
      std::this_thread::yield();
    load.stop();
    CHECK_FALSE(load.checked());
    load.check();
    CHECK(load.checked());
    CHECK(load.acked_count() == 7);
    const auto found = load.found();
    REQUIRE(found.size() == 3);
    CHECK(found[0].property == "json");
    CHECK(found[0].what == "invalid_argument");
    CHECK(found[1].property == "protobuf");
    CHECK(found[1].what == "unreachable");
    CHECK(found[2].property == "app");
    CHECK(found[2].what == "no property");
  }
  auto file = std::ifstream{notes};
  auto line = std::string{};
  std::getline(file, line);
  CHECK(line.ends_with(" order soon late "));
}

TEST_CASE("app_load: a workload that blocks is a violation, and does not block the run") {
  const auto folder = test::temporary_directory{};
  auto entered = std::promise<void>{};
  auto released = std::promise<void>{};
  live_stage* on = nullptr;
  workload* made = nullptr;
  {
    auto load = app_load{
      [&](stage& x) {
        on = static_cast<live_stage*>(&x);
        auto result = std::make_unique<probe>(x);
        made = result.get();
        return result;
      },
      {nobody()},
      random_source{1},
      run_clock{},
      folder.path() + "/app.txt",
      10ms};
    on->after({}, [&] {
      entered.set_value();
      released.get_future().wait();
    });
    entered.get_future().wait();
    CHECK(load.idle());
    CHECK(load.checked());
    const auto found = load.found();
    REQUIRE(found.size() == 1);
    CHECK(found[0].property == "workload");
    CHECK(found[0].what.starts_with("it has not returned for 0.010 s"));
  }
  // The load has left both to the blocked thread.
  const auto left_stage = std::unique_ptr<live_stage>{on};
  const auto left_workload = std::unique_ptr<workload>{made};
  released.set_value();
  left_stage->end();
}

TEST_CASE("app_load: actions planned after the end of a run never happen") {
  const auto folder = test::temporary_directory{};
  auto load = app_load{
    [](stage& on) { return std::make_unique<probe>(on); },
    {nobody()},
    random_source{1},
    run_clock{},
    folder.path() + "/app.txt"};
  load.start();
}

} // namespace troupe::lab
