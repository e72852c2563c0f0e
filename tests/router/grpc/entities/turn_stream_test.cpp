#include "tests/router/grpc/entities/pad.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router::test {

namespace {

using namespace std::chrono_literals;

/// A state that is large enough to be kept.
std::string diary(const std::string& text) { return note(std::string(2'000, 'x'), text); }

/// Appends the request's text to the state, and replies with the state. Some texts do more.
code_v1::Effects run_diary(const code_v1::Turn& turn) {
  auto result = code_v1::Effects{};
  const auto text = text_of(turn.request());
  if (text == "R" && turn.rows().empty()) {
    result.add_needs("r");
    return result;
  }
  const auto all = text == "?" ? std::to_string(static_cast<int>(turn.exists()))
                               : text_of(turn.state()) + text;
  result.set_reply(note("", all));
  if (!text.empty() && text != "?")
    result.set_state(diary(all));
  if (text == "F")
    result.mutable_failure()->set_code("refused");
  result.set_erase(text == "E");
  if (
    text == "W") // The node refuses these effects, but the worker has changed its state.
    result.add_rows();
  if (text == "X")
    result.set_expire_after_ms(1);
  return result;
}

struct streamed_pad : pad {
  streamed_pad() : pad{"*", true} {}

  void write(const std::string& text, const std::string& key = "a") {
    begin({.method = "Write", .content = note(key, text)});
  }
  /// Lets the node send what it has, and returns the next chain.
  code_v1::Chain next_chain() {
    runtime.settle();
    server->receive();
    REQUIRE(!server->chains.empty());
    auto result = std::move(server->chains.front());
    server->chains.pop_front();
    return result;
  }
  void answer(const code_v1::Answers& x) {
    server->send(x.SerializeAsString());
    run_timers();
  }
  void answer(const std::string& text) {
    auto x = code_v1::Answers{};
    REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &x));
    answer(x);
  }
  /// Runs node, shard and worker until all are idle. Returns the last call's answer.
  std::string work() {
    for (auto is_busy = true; is_busy;) {
      run_timers();
      runtime.settle();
      server->receive();
      is_busy = !server->chains.empty();
      for (const auto& x : std::exchange(server->chains, {})) {
        states_sent += x.turns(0).state().empty() ? 0 : 1;
        answer(runner.run(x));
      }
    }
    return answers[last];
  }
  /// Begins a call for each letter at once, and returns their answers.
  std::string write_all(const std::string& letters) {
    const auto first = last + 1;
    for (const auto x : letters)
      write({x});
    work();
    auto result = std::string{};
    for (auto i = first; i <= last; ++i)
      result += answers.at(i).substr(0, answers.at(i).find(':')) + ' ';
    return result;
  }
  /// Another node changes the stored state.
  void overwrite(const std::string& text) {
    auto other = pad{};
    other.caller = caller_id{uuid{2, last}};
    other.rows.restore(rows);
    other.call();
    auto x = code_v1::Effects{};
    x.set_state(diary(text));
    while (other.waiting)
      other.end(x.SerializeAsString());
    rows.restore(other.rows);
  }

  chain_runner runner{run_diary};
  int states_sent = 0;
};

} // namespace

TEST_CASE_FIXTURE(streamed_pad, "turn stream: the turns of one moment share a message") {
  write("1", "a");
  write("2", "b");
  write("3", "a");
  const auto first = next_chain();
  CHECK(server->batch_count == 1);
  REQUIRE(first.turns_size() == 2);
  CHECK(first.turns(1).timeout_ms() == 1'000);
  CHECK(next_chain().id() == first.id() + 2);
}

TEST_CASE_FIXTURE(streamed_pad, "turn stream: a worker gets a large state only once") {
  write_all("a");
  write_all("b");
  CHECK(write_all("cdF") == "abc abcd refused ");
  CHECK(write_all("Re") == "abcdR abcdRe ");
  CHECK(states_sent == 1);
  CHECK(runner.miss_count == 0);
}

TEST_CASE_FIXTURE(
  streamed_pad, "turn stream: a state that the worker has dropped is sent") {
  write_all("a");
  write_all("b");
  runner.kept.clear();
  CHECK(write_all("cd") == "abc abcd ");
  CHECK(runner.miss_count == 1);
}

TEST_CASE_FIXTURE(streamed_pad, "turn stream: a failure does not end its chain") {
  write_all("a");
  CHECK(write_all("bcFd") == "ab abc refused abcd ");
  CHECK(runner.ahead_count == 2);
}

TEST_CASE_FIXTURE(
  streamed_pad, "turn stream: no turn sees a change that does not count") {
  write_all("a");
  write_all("b");
  SUBCASE("wrong effects") { CHECK(write_all("cWd") == "abc internal abcd "); }
  SUBCASE("wrong effects at the end of a chain") {
    write_all("W");
    CHECK(write_all("c") == "abc ");
  }
  SUBCASE("a view that changes its state") {
    begin({.method = "Watch", .content = note("a", "v")});
    CHECK(write_all("c") == "abc ");
    write("d");
    begin({.method = "Watch", .content = note("a", "v")});
    CHECK(write_all("e") == "abcde ");
  }
  SUBCASE("an erasure") { CHECK(write_all("E?c?") == "abE 0 c 1 "); }
  SUBCASE("an expiry") {
    write_all("X");
    deliver(outbox().at(0));
    CHECK(write_all("c") == "c ");
  }
  SUBCASE("a lost write, or a restore") {
    overwrite("z");
    CHECK(write_all("c") == "zc ");
  }
  SUBCASE("a timeout") {
    write("c");
    const auto late = runner.run(next_chain());
    runtime.present += 1s;
    run_timers();
    check_has(work(), "deadline_exceeded");
    answer(late);
    CHECK(write_all("d") == "abd ");
  }
  SUBCASE("a new stream") {
    server->lose_stream();
    ++server->connections;
    write("1", "other");
    runtime.settle();
    end(effects(""));
    server->receive();
    runner.kept = {{1, diary("wrong")}, {2, diary("wrong")}};
    CHECK(write_all("c") == "abc ");
  }
}

TEST_CASE_FIXTURE(
  streamed_pad, "turn stream: a turn learns that its entity was created") {
  CHECK(write_all("?a?") == "0 a 1 ");
}

TEST_CASE_FIXTURE(
  streamed_pad, "turn stream: a call that has left its chain is left out") {
  write_all("a");
  write("b");
  write("c");
  begin({.method = "Write", .content = note("a", "d"), .remaining = 10ms});
  write("e");
  answer(runner.run(next_chain()));
  const auto chain = next_chain();
  REQUIRE(chain.turns_size() == 3);
  runtime.present += 10ms;
  answer(runner.run(chain));
  CHECK(work() == "abce");
}

TEST_CASE_FIXTURE(streamed_pad, "turn stream: an exception fails only its own turn") {
  write("a");
  write("b");
  const auto id = next_chain().id();
  answer(fmt::format(
    "answers {{ id: {} exception: 'TypeError' }} answers {{ id: {} skipped: true }}", id,
    id + 1));
  CHECK(work() == "b");
  check_has(
    answers[1], "internal: notes.Pad.Write at here:1 has failed with internal: Type");
}

TEST_CASE_FIXTURE(
  streamed_pad, "turn stream: too large effects fail only their own turn") {
  write("a", "a");
  write("b", "b");
  auto x = runner.run(next_chain());
  x.mutable_answers(0)->mutable_effects()->set_reply(
    std::string(fake_channel::effects_bytes_max, 'x'));
  answer(x);
  CHECK(work() == "b");
  check_has(answers[1], "too_large");
}

TEST_CASE_FIXTURE(
  streamed_pad, "turn stream: a worker that breaks the protocol loses it") {
  write("a");
  write("b");
  next_chain();
  SUBCASE("no message") { server->send("\xff"); }
  SUBCASE("an unknown turn") { answer("answers { id: 3 skipped: true }"); }
  SUBCASE("the wrong order") { answer("answers { id: 2 effects {} }"); }
  CHECK(!server->has_stream());
  run_timers();
  runtime.settle();
  check_has(answers[1], "unreachable");
}

TEST_CASE_FIXTURE(
  streamed_pad, "turn stream: turns beyond the window wait or are refused") {
  for (auto i = 0; i < 20; ++i)
    write("a", std::to_string(i));
  runtime.settle();
  server->receive();
  REQUIRE(server->chains.size() == 8);
  SUBCASE("the worker begins them") {
    answer("begun: 8");
    server->receive();
    CHECK(server->chains.size() == 20);
    CHECK(runtime.overloads_count == 0);
  }
  SUBCASE("the worker hangs") {
    runtime.present += 800ms;
    run_timers();
    run_timers();
    runtime.settle();
    CHECK(answers.size() == 12);
    check_has(answers[20], "busy: ");
    CHECK(runtime.overloads_count == 12);
    runtime.present += 10s;
    run_timers();
    CHECK(!server->has_stream());
  }
}

TEST_CASE_FIXTURE(streamed_pad, "turn stream: retries go one at a time, and alone") {
  const auto retry = [this](std::uint64_t number, const std::string& key) {
    last = number;
    begin({.attempt = 2, .method = "Write", .content = note(key, "a")});
  };
  retry(1, "a");
  retry(2, "b");
  write("b");
  const auto first = next_chain();
  CHECK(first.turns_size() == 1);
  CHECK(server->chains.empty());
  SUBCASE("the next follows the answer") { answer(runner.run(first)); }
  SUBCASE("the next does not miss its deadline") {
    runtime.present += 250ms;
    run_timers();
  }
  server->receive();
  CHECK(std::ranges::any_of(
    server->chains, [](const auto& x) { return x.turns(0).key() == "b"; }));
}

TEST_CASE("sent_chain: holds only a few large answers") {
  auto chain = sent_chain{};
  chain.calls.resize(5);
  chain.keeps_state = true;
  while (!chain.is_complete())
    chain.answered(std::optional{std::string(std::size_t{3} << 20U, 'x')}, {});
  auto held = std::string{};
  for (std::size_t i = 0; i < 5; ++i)
    chain.await(i, [&](const turn_answer& x) { held += *x ? 'y' : 'n'; });
  CHECK(held == "yyynn");
  CHECK(!chain.keeps_state);
}

TEST_CASE("turn stream: a worker without one is asked again on a new connection") {
  auto node = pad{};
  node.run("");
  node.run("");
  CHECK(node.server->stream_count == 1);
  ++node.server->connections;
  node.run("");
  CHECK(node.server->stream_count == 2);
}

TEST_CASE("turn stream: random calls, losses and foreign writes give a serial result") {
  for (auto seed = std::uint64_t{1}; seed <= 30; ++seed) {
    CAPTURE(seed);
    auto random = random_source{seed};
    auto node = streamed_pad{};
    auto state = std::string{};
    for (auto round = 0; round < 30; ++round) {
      if (random.below(4) == 0)
        node.overwrite(state = std::to_string(round));
      if (random.below(6) == 0)
        node.runner.kept.clear();
      auto letters = std::string{};
      for (auto count = 1 + random.below(12); count > 0; --count)
        letters += std::string_view{"abcdefFFR"}[random.below(9)];
      node.write_all(letters);
      // A lost write may change the order of concurrent calls.
      auto replies = std::map<std::size_t, std::pair<char, std::string>>{};
      for (auto number = node.last - letters.size(); const auto x : letters)
        if (const auto& reply = node.answers.at(++number); x != 'F')
          REQUIRE(replies.try_emplace(reply.size(), x, reply).second);
      for (const auto& [size, x] : replies)
        REQUIRE(x.second == (state += x.first));
    }
    CHECK(node.runner.hit_count > 0);
  }
}

} // namespace troupe::router::test
