/// Replies of messages, and what the conformance cases cannot show about flows in C++.
#include "actors/base/text.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <trip.troupe.h>
#include <troupe/test.hpp>

namespace troupe::trip_test {
namespace {

using namespace std::chrono_literals;
using flows::Status;
using trip::Note;

Note note(
  const std::string& name, const std::string& text = {}, std::int64_t number = 0) {
  auto result = Note{};
  result.set_name(name);
  result.set_text(text);
  result.set_number(number);
  return result;
}

/// What the services share with the test.
struct trip_world {
  std::vector<std::string> attempts; // The message id of each run of Hotel.Reserve.
  bool is_mended = false;
  int living_frames_count = 0;
};

class hotel final : public trip::Hotel {
public:
  explicit hotel(trip_world* world) : world_{*world} {}

private:
  result<Note> Reserve(const Note& x) override {
    world_.attempts.push_back(message_id_of(*this));
    co_await sleep(std::chrono::seconds{x.number()});
    if (x.text() == "refuse")
      co_return fail("full", "no room");
    if (x.text() == "throw" || (x.text() == "stumble" && world_.attempts.size() < 3))
      throw std::runtime_error{"503"};
    if (x.text() == "inspect")
      co_return co_await self_.Inspect(x);
    co_return note(x.name(), x.text() == "large" ? std::string(300'000, 'x') : "room");
  }

  result<Note> Inspect(const Note& x) override {
    auto text = "id=" + message_id_of(*this);
    for (const auto& each : attached())
      if (each.first.starts_with("entity "))
        text += "," + each.first;
    return note(x.name(), text);
  }

  trip_world& world_;
  trip::Hotel::client self_{*this};
};

class at_exit {
public:
  explicit at_exit(std::function<void()> what) : what_{std::move(what)} {}
  at_exit(const at_exit&) = delete;
  at_exit& operator=(const at_exit&) = delete;
  ~at_exit() { what_(); }

private:
  std::function<void()> what_;
};

class traveller final : public trip::Trip {
public:
  explicit traveller(trip_world* world) : world_{*world} {}

private:
  result<Note> Book(flow& flow, const Note& x) override {
    if (x.text() == "both")
      return book_both(flow);
    if (x.text() == "rows")
      return count_in_rows(flow);
    if (x.text() == "destructor")
      return wait_with_destructor(flow);
    if (x.text() == "confirm")
      return await_confirmation(flow);
    return break_rule(flow, x);
  }

  result<Note> book_both(flow& flow) {
    auto slow = flow.step("slow", hotel_.Reserve(note("a", "", 90)));
    auto quick = flow.step("quick", hotel_.Reserve(note("b", "", 1)));
    const auto position = co_await flow.first(slow, quick);
    const auto all = co_await flow.all(slow, quick, flow.sleep("rest", 1s));
    co_return note(
      key(), std::get<0>(all).name() + std::get<1>(all).name(),
      static_cast<std::int64_t>(position));
  }

  result<Note> count() {
    const auto before = co_await counts_.get("count");
    const auto row = note(key(), "", before ? before->number() + 1 : 1);
    counts_.put("count", row);
    co_await sleep(10ms);
    co_return row;
  }

  result<Note> count_in_rows(flow& flow) {
    auto last = Note{};
    for (auto i = 0; i < 3; ++i) {
      last = co_await flow.local("count", [this] { return count(); });
      co_await flow.sleep("rest", 1s);
    }
    co_return last;
  }

  result<Note> wait_with_destructor(flow& flow) {
    ++world_.living_frames_count;
    const auto undo = at_exit{[&] {
      --world_.living_frames_count;
      state_.change().set_text("destroyed");
      counts_.put("count", note(key(), "", 7));
      later(hotel_.Reserve(note("later")));
      static_cast<void>(flow.step("undo", hotel_.Reserve(note("step"))));
    }};
    co_await flow.signal("never");
    co_return Note{};
  }

  result<Note> await_confirmation(flow& flow) {
    auto got = co_await outcome_of(flow.signal<Note>("confirmed", 10min));
    if (!got)
      co_await flow.step("release", hotel_.Reserve(note("release")));
    co_return got;
  }

  result<Note> break_rule(flow& flow, const Note& x) {
    co_await flow.sleep("begin", 1s);
    co_await flow.local("count", [this] {
      state_.change().set_number(state_->number() + 1);
      later(hotel_.Reserve(note("counted")));
    });
    auto done = outcome<void>{};
    if (!world_.is_mended)
      done = co_await outcome_of(misbehave(flow, x));
    if (!done)
      co_await flow.step("compensate", hotel_.Reserve(x));
    co_return x;
  }

  result<void> misbehave(flow& flow, const Note& x) {
    const auto& how = x.text();
    if (how == "throw")
      throw std::runtime_error{"a \xff bug"};
    if (how == "state")
      static_cast<void>(state_->number());
    if (how == "get")
      co_await counts_.get("count");
    if (how == "later")
      later(hotel_.Reserve(x));
    if (how == "call")
      co_await hotel_.Inspect(x);
    if (how == "sleep")
      co_await sleep(1s);
    if (how == "now")
      static_cast<void>(now());
    if (how == "huge")
      co_await flow.step("huge", hotel_.Reserve(note("a", std::string(300'000, 'x'))));
    if (how == "erase")
      co_await flow.local("erase", [this] { erase(); });
    if (how == "signal")
      co_await flow.local("signal", [this] { return confirm(Note{}); });
    if (how == "stuck") {
      auto outer = flow.sleep("outer", 1s);
      co_await flow.local("inner", [&] { return await_late(outer); });
    }
  }

  result<void> await_late(flow_step<void>& step) {
    co_await sleep(10ms);
    co_await step;
  }

  result<void> confirm(const Note& x) {
    co_await send_signal(*this, &client::Book, "confirmed", x);
  }

  result<void> Remind(flow& flow, const Note& x) override {
    co_await flow.sleep("wait", 1min);
    co_await flow.local("confirm", [&] { return confirm(x); });
  }

  result<Note> Confirm(const Note& x) override {
    if (x.text() == "unawaited")
      static_cast<void>(send_signal(*this, &client::Book, "confirmed", x));
    else
      co_await confirm(x);
    co_return x;
  }

  result<Note> Forget(const Note& x) override {
    erase();
    return x;
  }

  result<Note> Read(const Note&) override {
    const auto row = co_await counts_.get("count");
    co_return row.value_or(*state_);
  }

  result<Note> Ask(const Note& x) override {
    later(hotel_.Reserve(x), on_reply(self_.Answered(x)), on_failure(self_.Failed(x)));
    return note(key(), message_id_of(*this));
  }

  result<Note> Answered(const Note& x) override {
    const auto reply = co_await outcome_of(reply_of<Note>(*this));
    auto text = reply ? reply->text() : reply.why().code;
    if (x.text() == "inspect") {
      const auto nested = co_await hotel_.Inspect(x);
      text += has_substring(nested.text(), "entity replied") ? " inherited" : " clean";
    }
    co_return remember("reply " + text);
  }

  result<Note> Failed(const Note&) override {
    const auto failed = failed_message_of(*this).value();
    return remember(
      "failure " + failed.why.code + (failed.is_refusal ? " refusal" : "")
      + (failed.may_have_run && !failed.is_refusal ? " unknown" : ""));
  }

  Note remember(const std::string& text) {
    state_.change().set_text(state_->text() + text);
    return *state_;
  }

  trip_world& world_;
  state<Note> state_{*this};
  rows<Note> counts_{*this, "count"};
  trip::Hotel::client hotel_{*this};
  client self_{*this};
};

struct trip_fixture {
  template <class T>
  T get(result<T> x) {
    auto got = cluster.wait(std::move(x));
    REQUIRE_MESSAGE(got, (got ? "" : got.why().code + ": " + got.why().why));
    return *got;
  }

  template <class T>
  std::string code_of(result<T> x) {
    const auto got = cluster.wait(std::move(x));
    return got ? "" : got.why().code;
  }

  /// Returns what the follow-ups of one message have seen.
  std::string
  ask(const std::string& text, std::int64_t seconds, std::chrono::seconds time) {
    CHECK(get(trips.Ask(note(text, text, seconds))).text().empty());
    cluster.run_for(time);
    return get(trips.Read(note(text))).text();
  }

  trip_world world;
  app made = app{"trip"}.serve<hotel>(&world).serve<traveller>(&world);
  test_cluster cluster{made, 3};
  trip::Trip::client trips{cluster.node(1)};
  call_options patient{.deadline = 5min};
};

} // namespace

TEST_CASE_FIXTURE(
  trip_fixture, "on_reply: a message of 90 s runs once, and is answered") {
  CHECK(ask("slow", 90, 100s) == "reply room");
  CHECK(world.attempts.size() == 1);
}

TEST_CASE_FIXTURE(trip_fixture, "on_reply: each attempt has the id of its message") {
  CHECK(ask("stumble", 0, 3s) == "reply room");
  CHECK(ask("other", 0, 3s) == "reply room");
  REQUIRE(world.attempts.size() == 4);
  CHECK_FALSE(world.attempts[0].empty());
  CHECK(world.attempts[0] == world.attempts[2]);
  CHECK(world.attempts[0] != world.attempts[3]);
}

TEST_CASE_FIXTURE(trip_fixture, "on_reply: exactly one follow-up runs") {
  CHECK(ask("large", 0, 3s) == "reply too_large");
  CHECK(ask("refuse", 0, 3s) == "failure full refusal");
  // The masters are spread after a minute, and a new master would count the time anew.
  cluster.run_for(90s);
  CHECK(
    ask("throw", 0, 299s).empty()); // The method's option outlasts outbox.failing_max.
  cluster.run_for(2s);
  CHECK(get(trips.Read(note("throw"))).text() == "failure internal unknown");
}

TEST_CASE_FIXTURE(trip_fixture, "on_reply: nested calls inherit neither id nor reply") {
  CHECK(ask("inspect", 0, 3s) == "reply id= clean");
}

TEST_CASE_FIXTURE(
  trip_fixture, "flows: a client awaits steps that run at the same time") {
  CHECK(get(trips.Book(note("a", "both"))).waits_for_size() == 2);
  CHECK(code_of(trips.Result(note("a"))) == code::flow_running);
  const auto found = get(trips.Result(note("a"), patient));
  CHECK(found.text() == "ab");
  CHECK(found.number() == 1);
  CHECK(world.attempts.size() == 2);
  cluster.run_for(121s);
  CHECK(code_of(trips.Result(note("a"))) == code::not_found);
}

TEST_CASE_FIXTURE(
  trip_fixture, "flows: a local step that waits counts once, while nodes die") {
  for (auto node = 1; node <= 3; ++node) {
    const auto name = std::to_string(node);
    get(trips.Book(note(name, "rows"), patient));
    cluster.run_for(1'005ms);
    cluster.kill(node);
    cluster.start(node);
    CHECK(get(trips.Result(note(name), patient)).number() == 3);
    CHECK(get(trips.Read(note(name), patient)).number() == 3);
  }
}

TEST_CASE_FIXTURE(
  trip_fixture, "flows: the variables of a waiting flow end without effect") {
  get(trips.Book(note("a", "destructor")));
  get(trips.Confirm(note("a")));
  cluster.run_for(5s);
  CHECK(world.living_frames_count == 0);
  CHECK(world.attempts.empty());
  CHECK(get(trips.Read(note("a"))).SerializeAsString().empty());
  CHECK(get(trips.Status(note("a"))).state() == Status::RUNNING);
}

TEST_CASE_FIXTURE(trip_fixture, "flows: a broken rule pauses, and mended code resumes") {
  const auto causes = std::map<std::string, std::string>{
    {"throw", "its code has a bug: a ? bug"},
    {"state", "reads the state outside of a local step"},
    {"get", "reads rows"},
    {"later", "uses 'later'"},
    {"call", "calls trip.Hotel.Inspect outside of a step"},
    {"sleep", "instead of flow.sleep"},
    {"now", "instead of flow.now"},
    {"huge", "more than 256 KiB"},
    {"erase", "erases the entity"},
    {"signal", "to its own flow"},
    {"stuck", "waits for another step"}};
  for (const auto& x : causes)
    get(trips.Book(note(x.first, x.first)));
  cluster.run_for(10s);
  for (const auto& x : causes) {
    const auto status = get(trips.Status(note(x.first)));
    INFO(x.first, ": ", status.error().message());
    CHECK(status.state() == Status::PAUSED);
    CHECK(has_substring(status.error().message(), x.second));
    CHECK(get(trips.Read(note(x.first))).number() == 0);
  }
  CHECK(world.attempts.empty());
  world.is_mended = true;
  for (const auto& x : causes) {
    CHECK(get(trips.Result(note(x.first), patient)).text() == x.first);
    CHECK(get(trips.Read(note(x.first))).number() == 1);
  }
  cluster.run_for(5s);
  CHECK(world.attempts.size() == causes.size());
}

TEST_CASE_FIXTURE(
  trip_fixture, "flows: one flow signals to another, which a client watches") {
  get(trips.Book(note("a", "confirm")));
  auto states = trips.Watch(note("a"));
  CHECK(get(states.next())->state() == Status::RUNNING);
  get(trips.Remind(note("a", "yes")));
  CHECK(get(states.next())->state() == Status::SUCCEEDED);
  CHECK(get(trips.Result(note("a"))).text() == "yes");
}

TEST_CASE_FIXTURE(
  trip_fixture, "flows: an entity is erased only when its flows have ended") {
  get(trips.Book(note("a", "confirm")));
  CHECK(code_of(trips.Confirm(note("a", "unawaited"))) == code::invalid_argument);
  CHECK(code_of(trips.Forget(note("a"))) == "wrong_state");
  CHECK(get(trips.Cancel(note("a"))).is_cancelled());
  CHECK(code_of(trips.Result(note("a"), patient)) == code::flow_cancelled);
  CHECK(world.attempts.size() == 1);
  get(trips.Forget(note("a")));
  CHECK(get(trips.Status(note("a"))).state() == Status::NOT_STARTED);
}

} // namespace troupe::trip_test
