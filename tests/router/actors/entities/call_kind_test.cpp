#include "router/actors/outbox/message_marks.hpp"
#include "router/calls/entity_key.hpp"
#include "router/calls/keyed_calls.hpp"
#include "tests/router/actors/entities/entity_fixture.hpp"

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

call_kind kind_on_arrival(const invocation& x) {
  const auto call = entity_call_of(
    x, some_entity, false, x.keyed ? sender_of(x, {}) : std::nullopt, {});
  CHECK((call.sender != nullptr) == (call.place() == reply_place::receipt));
  return call.kind;
}

/// Returns whether the reply is looked up, and after which ends of the method it is stored.
std::string treatment_of(const entity_call& x) {
  auto result = std::string{x.needs_lookup() ? "lookup:" : "run:"};
  const auto add = [&](const char* name, const entity_result& end) {
    if (x.stores_reply(end))
      result.append(" ").append(name);
  };
  add("read", {.reply = "ok"});
  add("change", {.reply = "ok", .changes = {"state", {}, {}}});
  add("failure", {.reply = "no", .failed = true, .changes = {"state", {}, {}}});
  add("refusal", {.reply = "no", .failed = true, .is_refusal = true});
  add(
    "temporary", {.reply = "no", .failed = true, .temporary = true, .is_refusal = true});
  return result;
}

} // namespace

TEST_CASE("call kind: it follows from who retries the call") {
  auto x = invocation{};
  x.id = call_number(1);
  CHECK(kind_on_arrival(x) == call_kind::plain);
  x.keyed = true;
  CHECK(kind_on_arrival(x) == call_kind::client_key);

  SUBCASE("a row of an outbox") {
    mark_sender(x.attachments, x.id, {{slot{7}, "e"}, 42});
  }
  SUBCASE("a first attempt that is stored if it fails") {
    x.attachments.emplace(sender_attachment, to_string(x.id.caller.value()) + "@1");
  }
  SUBCASE("a job of release 0.3, which names no row") { x.attachments["job-run"] = "1"; }
  CHECK(kind_on_arrival(x) == call_kind::stored);
  x.from = "shop.Order";
  CHECK(kind_on_arrival(x) == call_kind::message);
  x.method = timer_method;
  CHECK(kind_on_arrival(x) == call_kind::timer);
  x.keyed = false;
  CHECK(kind_on_arrival(x) == call_kind::plain);
}

TEST_CASE("call kind: it says where a reply is stored, and when it is looked up") {
  struct expectation {
    call_kind kind;
    bool idempotent;
    reply_place place;
    std::string first;
    std::string retry = first;
  };
  const auto all = std::string{"lookup: read change failure refusal"};
  for (const auto& x : std::vector<expectation>{
         {call_kind::plain, false, reply_place::recent, "run: change", all},
         {call_kind::plain, true, reply_place::nowhere, "run:"},
         {call_kind::client_key, false, reply_place::row, all},
         {call_kind::client_key, true, reply_place::row, "lookup: change"},
         {call_kind::message, false, reply_place::receipt, all},
         {call_kind::message, true, reply_place::receipt, all},
         {call_kind::timer, false, reply_place::receipt, "lookup: refusal"},
         {call_kind::timer, true, reply_place::receipt, "lookup: refusal"},
         {call_kind::stored, false, reply_place::receipt, all},
         {call_kind::stored, true, reply_place::receipt, "lookup: change refusal"}}) {
    CAPTURE(x.kind);
    CAPTURE(x.idempotent);
    auto call
      = entity_call{.kind = x.kind, .idempotent = x.idempotent, .answered_below = 1};
    CHECK(call.place() == x.place);
    CHECK(treatment_of(call) == x.first);
    call.is_retry = true;
    CHECK(treatment_of(call) == x.retry);
  }
}

TEST_CASE("call kind: a caller that trims no replies gets a row for each") {
  CHECK(entity_call{.answered_below = 0}.place() == reply_place::row);
}

} // namespace troupe::router::test
