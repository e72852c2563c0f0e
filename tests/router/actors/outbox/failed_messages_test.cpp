#include "router/actors/outbox/failed_messages.hpp"
#include "router/actors/outbox/message_marks.hpp"
#include "router/actors/outbox/outbox.pb.h"
#include "router/actors/outbox/outbox_keys.hpp"

#include <chrono>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

outgoing_message refused_charge() {
  return {
    .service = "shop.Bank",
    .method = "Charge",
    .content = std::string{"\0\xff", 2},
    .from = "shop.Order",
    .to_entity = "ann",
    .order = {7, 2},
    .on_failure = failure_call{"shop.Order", "Cancel", "17", {{"tenant", "acme"}}, "17"},
    .failure = message_failure{"invalid_argument", "no such currency", 1'000, 1}};
}

} // namespace

TEST_CASE("failed_messages: one write keeps the message and calls its failure method") {
  const auto write = setting_aside("e1", 5, refused_charge(), std::chrono::seconds{2});
  CHECK(write.when.at(0).what == decltype(write.when[0].what){storage::has_version{5}});
  REQUIRE(write.effects.size() == 3);
  CHECK_FALSE(write.effects[0].value);
  const auto undo = *decode_message(write.effects[1].value->bytes);
  CHECK(undo.method == "Cancel");
  CHECK(undo.to_entity == "17");
  CHECK(undo.attachments.at("tenant") == "acme");
  const auto told = failed_message_in(undo.attachments);
  REQUIRE(told);
  CHECK(told->content == refused_charge().content);
  CHECK(told->failure == refused_charge().failure);
  CHECK(write.effects[2].key == "re1");
  CHECK(write.effects[2].value->expire_at_ms == 3'000);
}

TEST_CASE("failed_messages: a refusal of the app is kept only if nothing handles it") {
  auto x = refused_charge();
  x.failure->code = "poor";
  CHECK(setting_aside("e1", 5, x, {}).effects.back().key == "e1!");
  x.on_failure.reset();
  CHECK(setting_aside("e1", 5, x, {}).effects.back().key == "re1");
}

TEST_CASE("failed_messages: a retry is another call, and has no failure method") {
  const auto write = retrying("re1", 6, refused_charge());
  CHECK(write.effects.at(1).key == "e1#");
  const auto again = *decode_message(write.effects[1].value->bytes);
  CHECK_FALSE(again.on_failure);
  CHECK_FALSE(again.failure);
  CHECK(order_of(again, 9) == message_order{9, 2});
}

TEST_CASE(
  "failed_messages: earlier versions cannot read what they would lose or repeat") {
  const auto is_readable = [](const outgoing_message& x) {
    CHECK(decode_message(encode(x)) == x);
    return v1::StoredMessage{}.ParseFromString(encode(x));
  };
  CHECK(is_readable({.service = "shop.Bank", .to_entity = "", .order = {0, 1}}));
  CHECK_FALSE(is_readable({.on_failure = refused_charge().on_failure}));
  CHECK_FALSE(is_readable({.failure = refused_charge().failure}));
}

TEST_CASE("message_marks: a call that inherits the attachments has no predecessor") {
  const auto call = [](std::uint64_t x) { return call_id{caller_id{uuid{x, x}}, x}; };
  auto attached = attachments{};
  mark_predecessor(attached, call(2), call(11));
  CHECK(predecessor_in(attached, call(2)) == call(11));
  CHECK_FALSE(predecessor_in(attached, call(3)));
}

TEST_CASE("failed_messages: the id of a message names its slot") {
  CHECK(slot_of_message(message_id(slot{16'383}, "key")) == slot{16'383});
  for (const auto* wrong : {"", "all", "400000000000", "00000000000g", "0000000000000"})
    CHECK_FALSE(slot_of_message(wrong));
}

} // namespace troupe::router::test
