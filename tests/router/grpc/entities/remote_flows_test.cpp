/// What the node does for replies and flows, with the test as the worker.
#include "router/actors/outbox/message_marks.hpp"
#include "router/calls/message_calls.hpp"
#include "router/calls/method_options_wire.hpp"
#include "tests/router/grpc/entities/pad.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

using namespace std::chrono_literals;

const auto flow_methods = std::string{R"(
  rpc Edit(Note) returns (troupe.flows.Status) { option (troupe.options.flow) = true; }
  rpc Edited(Note) returns (Note) { option (troupe.options.result_of) = "Edit"; })"};

const auto still_running
  = std::string{"failure { code: 'flow_running' message: 'wait' }"};

struct flow_pad : pad {
  flow_pad() : pad{"*", false, flow_methods} {}

  /// Returns the next call as a message, whose sender's row is new.
  pad_call message(const std::string& method, const outgoing_message& what = {}) {
    auto result = pad_call{
      .method = method,
      .content = note("a"),
      .from = "notes.Pad",
      .keyed = true,
      .remaining = 10s};
    const auto now_ms = storage::to_wall_ms(context.clock->wall_time());
    mark_sender(result.attachments, {caller, 0}, {{slot{1}, "e1"}, now_ms});
    mark_tag_and_reply(result.attachments, {caller, 0}, what);
    return result;
  }

  void pass(duration time) {
    runtime.present += time;
    for (auto i = 0; i < 2; ++i) { // A poll, and the run that it plans.
      run_timers();
      runtime.settle();
    }
  }
};

} // namespace

TEST_CASE_FIXTURE(
  flow_pad, "remote flows: a turn has the id, tag and reply of its message") {
  call(message(
    "Copy", {.tag = "00/1", .replied = message_reply{"notes.Mail", "Send", "x"}}));
  CHECK(turn.message_id() == id_for_receiver("e1"));
  CHECK(
    turn.tag() + ' ' + turn.replied().method() + ' ' + turn.replied().reply()
    == "00/1 Send x");
  CHECK((turn.attachments().empty() && turn.seed().empty() && turn.rows().empty()));
  end(effects(""));
  call(message("Copy", {.replied = message_reply{}}));
  CHECK((turn.has_replied() && !turn.replied().has_reply()));
  end(effects(""));
  run("");
  CHECK((turn.message_id().empty() && !turn.has_replied()));
}

TEST_CASE_FIXTURE(
  flow_pad, "remote flows: the turn of a flow has a new seed, and its row") {
  run("rows { name: 'troupe.flow/Edit' value: 'head' }");
  auto seeds = std::vector<std::string>{};
  for (const auto* method : {"Edit", "Edit", "Edited"}) {
    call({.method = method, .content = note("a")});
    CHECK(turn.rows().at(0).value() == "head");
    seeds.push_back(turn.seed());
    end(effects(""));
  }
  CHECK((seeds[0].size() == 16 && seeds[0] != seeds[1] && seeds[2].empty()));
}

TEST_CASE_FIXTURE(flow_pad, "remote flows: a step is stored with its follow-ups") {
  call({.method = "Write", .content = note("a"), .attachments = {{"tenant", "t"}}});
  end(effects(
    "messages { service: 'notes.Mail' method: 'Send' parks_if_unknown: true "
    "on_reply { method: 'Copy' request: NOTE tag: 'r' } on_failure { method: 'Copy' request: NOTE } }"));
  const auto step = outbox().at(0);
  CHECK((step.parks_if_unknown && step.attachments.size() == 1));
  CHECK((step.on_reply.value().tag == "r" && step.on_reply.value().attachments.empty()));
  CHECK(step.on_failure.value().attachments.size() == 1);
}

TEST_CASE_FIXTURE(flow_pad, "remote flows: new rows wait until all nodes can read them") {
  runtime.old_nodes = "n2, n3";
  for (
    const auto* text :
    {"messages { method: 'Copy' request: NOTE tag: 'wake' }",
     "messages { method: 'Copy' request: NOTE tag: 'timer' delay_ms: 5 }",
     "messages { service: 'notes.Mail' method: 'Send' delay_ms: 5 on_reply { method: 'Copy' request: NOTE } }"})
    CHECK(
      run(text)
      == "busy: notes.Pad uses on_reply or a flow, which all nodes must know; upgrade n2, n3");
  CHECK(runtime.writes_count == 0);
  CHECK(
    run(
      "messages { method: 'Copy' request: NOTE on_failure { method: 'Copy' request: NOTE } }")
      .empty());
}

TEST_CASE_FIXTURE(
  flow_pad, "remote flows: the refusal of a tagged message is not stored") {
  for (const auto* tag : {"wake", ""}) {
    call(message("Copy", {.tag = tag}));
    end(effects("failure { code: 'no' }"));
    CHECK(runtime.writes_count == (*tag == '\0' ? 1 : 0));
  }
}

TEST_CASE_FIXTURE(flow_pad, "remote flows: a result waits, and holds up no other call") {
  call({.method = "Edited", .content = note("a"), .keyed = true, .remaining = 10s});
  std::exchange(waiting, nullptr)(effects(still_running));
  run_timers();
  runtime.settle();
  runtime.timers.clear(); // Only a change can wake it now.
  CHECK_FALSE(answers.contains(1));
  CHECK(run("reply: NOTE state: NOTE") == "x");
  pass(0s);
  REQUIRE(turn.method() == "Edited");
  SUBCASE("it stores no reply") {
    end(effects("reply: NOTE"));
    CHECK(answers[1] == "x");
  }
  SUBCASE("it must change nothing") {
    end(effects("state: NOTE"));
    check_has(answers[1], "must change nothing");
  }
  CHECK(runtime.writes_count == 1);
}

TEST_CASE_FIXTURE(flow_pad, "remote flows: a result stops waiting before its deadline") {
  auto wanted = std::string{"flow_running: wait"};
  auto what = pad_call{.method = "Edited", .content = note("a"), .remaining = 10s};
  auto rest = duration{8'500ms};
  SUBCASE("a call") {}
  SUBCASE("a message") {
    what = message("Edited");
    wanted = "busy: wait";
  }
  SUBCASE("on a node that leaves") { rest = {}; }
  call(what);
  end(effects(still_running));
  answers.clear();
  pass(1s); // Another node may have written.
  REQUIRE(waiting);
  CHECK(answers.empty());
  runtime.drains = rest == duration{};
  pass(rest);
  CHECK(answers[1] == wanted);
  CHECK(runtime.writes_count == 0);
}

TEST_CASE_FIXTURE(flow_pad, "remote flows: a message for a result overtakes no other") {
  auto what = message("Edited");
  mark_predecessor(what.attachments, {caller, 0}, {caller, 7});
  call(what);
  CHECK_FALSE(waiting);
  CHECK(errors[1] == ec::busy);
}

TEST_CASE_FIXTURE(flow_pad, "remote flows: the loss of a worker names its suspects") {
  const auto lose = [this](const char* losses, ec how) {
    auto what = message("Copy");
    set_own_mark(what.attachments, losses_attachment, {caller, 0}, losses);
    call(what);
    end(fail(how, "reset"));
    return detail_of(errors[last]);
  };
  CHECK(lose("0", ec::link_lost) == attempt_detail::worker_lost);
  CHECK(lose("1", ec::link_lost) == attempt_detail::worker_lost_alone);
  CHECK(lose("1", ec::unreachable) == attempt_detail::none);
  CHECK(lose("1", ec::deadline_exceeded) == attempt_detail::none);
  runtime.drains = true;
  CHECK(lose("1", ec::deadline_exceeded) == attempt_detail::worker_lost_alone);
}

TEST_CASE_FIXTURE(flow_pad, "remote flows: an expiry waits for the end of a flow") {
  const auto store_state = [this](const std::string& state) {
    run(R"(rows { name: 'troupe.flow/Edit' value: '\n\002\010\00)" + state + "' }");
  };
  run("state: NOTE expire_after_ms: 5");
  for (const auto* running_or_paused : {"1", "2"}) {
    store_state(running_or_paused);
    deliver(outbox().at(0));
    run("");
    CHECK(turn.exists());
    REQUIRE(outbox().size() == 1);
  }
  store_state("3");
  deliver(outbox().at(0));
  run("");
  CHECK_FALSE(turn.exists());
}

TEST_CASE("method options: the description has the terms of delivery") {
  const auto service = describe_pad("rpc Watch", flow_methods + R"(
    rpc Slow(Note) returns (Note) {
      option (troupe.options.delivery).deadline = "90s";
      option (troupe.options.delivery).give_up_after = "1d";
      option (troupe.options.delivery).at_once = 300;
    } rpc Watch)");
  auto entity = service_definition{};
  entity.entity_field = 1;
  const auto made = with_description(entity, &service->service());
  check_has(sentence_of(made.mistake), "Slow are wrong: messages to entities have");
  CHECK(made.delivery == registry::delivery_options{{"Slow", {90s, 24h, 300}}});
  CHECK(stored_flow_type(service->service())->full_name() == "troupe.flows.StoredFlow");
  CHECK(stored_flow_type(describe_pad()->service()) == nullptr);
  check_has(
    sentence_of(with_description({}, &service->service()).mistake),
    "only an entity has flows");
}

TEST_CASE("method options: a wrong one is named") {
  for (const auto& x : std::vector<std::array<std::string, 3>>{
         {"Note", R"(delivery) = { deadline: "soon" })", "delivery.deadline: "},
         {"Note", R"(delivery) = { deadline: "1min" })", "move slow work"},
         {"Note", R"(delivery) = { give_up_after: "0s" })", "delivery.give_up_after"},
         {"stream Note", "delivery) = { at_once: 1 }", "gets no messages"},
         {"Note", "flow) = true", "must return a troupe.flows.Status"},
         {"Note", R"(result_of) = "Copy")", R"("Copy" is no method of its service with)"},
         {"stream Note", R"(result_of) = "Edit")", "only status_of can return a stream"},
         {"Note", R"(flow) = true; option (troupe.options.cancels) = "Edit")",
          "only one of"},
         {"troupe.flows.Status",
          R"(flow) = true; option (troupe.options.retention) = "7")", "retention"}}) {
    const auto service = describe_pad(
      "rpc Watch", flow_methods + "rpc Wrong(Note) returns (" + x[0]
                     + ") { option (troupe.options." + x[1] + "; } rpc Watch");
    const auto why = sentence_of(check_method_options(service->service(), true));
    check_has(why, "the options of notes.Pad.Wrong are wrong: ");
    check_has(why, x[2]);
  }
}

} // namespace troupe::router::test
