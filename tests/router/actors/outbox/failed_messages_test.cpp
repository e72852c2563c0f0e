#include "router/actors/outbox/failed_messages.hpp"
#include "router/actors/outbox/message_marks.hpp"
#include "router/actors/outbox/outbox.pb.h"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/calls/message_calls.hpp"
#include "tests/router/actors/entities/shard_runtime.hpp"

#include <chrono>
#include <string>
#include <utility>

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
    .on_failure = follow_up{"shop.Order", "Cancel", "17", {{"tenant", "acme"}}, "17"},
    .failure = message_failure{"invalid_argument", "no such currency", 1'000, 1}};
}

outgoing_message charge_with_follow_ups() {
  auto result = refused_charge();
  result.failure.reset();
  result.on_reply = follow_up{"shop.Order", "Paid", "17", {}, "17", "step"};
  return result;
}

/// An outbox with one message, whose row has the key "e1" and the version 1.
struct one_message {
  one_message() {
    write(
      {{},
       {{"e1", storage::row{0, 0, 0, encode(what)}, storage::space::outbox}},
       {},
       {}});
  }

  bool write(storage::conditional_write x) {
    auto request = data_write_request{};
    request.in = slot{0};
    request.what = std::move(x);
    return rows.execute(request).reply == failed_message_changed;
  }
  bool succeed(std::uint64_t version = 1) {
    auto x = what;
    x.replied = message_reply{"shop.Bank", "Charge", "receipt"};
    return write(replying("e1", version, x, 5'000));
  }
  bool give_up(bool parks = false) {
    auto x = what;
    x.failure = message_failure{.code = "internal", .at_ms = 1'000, .is_parked = parks};
    return write(setting_aside("e1", 1, x, std::chrono::seconds{2}));
  }

  [[nodiscard]] storage::row row(const std::string& key) const {
    return rows.get({slot{0}, storage::space::outbox}, key).value();
  }
  [[nodiscard]] outgoing_message at(const std::string& key) const {
    return decode_message(row(key).bytes).value();
  }
  [[nodiscard]] std::string keys() const {
    auto result = std::string{};
    rows.scan(
      {slot{0}, storage::space::outbox}, {}, [&](std::string_view key, const auto&) {
        result.append(key).append(" ");
        return true;
      });
    return result;
  }

  outgoing_message what = charge_with_follow_ups();
  apps::test::shared_rows rows;
};

call_id call_number(std::uint64_t x) { return {caller_id{uuid{x, x}}, x}; }

std::string id_of_row(const std::string& key, std::uint64_t call = 1) {
  auto attached = attachments{};
  mark_sender(attached, call_number(call), {{slot{3}, key}, call});
  return message_id_in(attached, call_number(call));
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

TEST_CASE("failed_messages: release 0.4 cannot read what it would ignore") {
  const auto is_readable = [](const outgoing_message& x) {
    const auto bytes = with_order(with_time(encode(x), 0), {});
    CHECK(decode_message(bytes) == x);
    const auto result = v1::StoredMessage{}.ParseFromString(
      bytes.substr(bytes.starts_with('\0') ? 1 : 0));
    CHECK(needs_replies(bytes) == !result);
    return result;
  };
  CHECK(is_readable(refused_charge()));
  CHECK(
    is_readable({.failure = message_failure{.may_have_run = false, .is_refusal = true}}));
  CHECK_FALSE(is_readable({.on_failure = follow_up{.tag = "step"}}));
  CHECK_FALSE(is_readable({.failure = message_failure{.is_parked = true}}));
  CHECK_FALSE(is_readable({.on_reply = follow_up{}}));
  CHECK_FALSE(is_readable({.parks_if_unknown = true}));
  CHECK_FALSE(is_readable({.tag = "wake"}));
  CHECK_FALSE(is_readable({.replied = message_reply{}}));
  CHECK_FALSE(is_readable({.replied = message_reply{.content = ""}}));
  CHECK_FALSE(is_readable({.was_parked = true}));
  CHECK_FALSE(decode_message(parked_stub));
}

TEST_CASE("failed_messages: a failure that release 0.4 has stored may have run") {
  auto stored = v1::StoredMessage{};
  stored.mutable_failure()->set_code("internal");
  CHECK(decode_message(stored.SerializeAsString()).value().failure.value().may_have_run);
}

TEST_CASE_FIXTURE(one_message, "failed_messages: of two masters, one calls a follow-up") {
  SUBCASE("the success is first") {
    CHECK(succeed());
    CHECK_FALSE(give_up());
    CHECK_FALSE(succeed());
    CHECK(keys() == "e1= ");
    const auto call = at("e1=");
    CHECK(call.method + ' ' + call.tag + ' ' + call.from == "Paid step shop.Order");
    CHECK(call.replied.value().content == "receipt");
    CHECK(call.time_ms == 5'000);
    CHECK_FALSE((call.on_reply || call.on_failure));
  }
  SUBCASE("the failure is first") {
    CHECK(give_up());
    CHECK_FALSE(succeed());
    CHECK(keys() == "e1! re1 ");
  }
}

TEST_CASE_FIXTURE(one_message, "failed_messages: no reply follows a failure method") {
  auto keeps_reply = false;
  SUBCASE("it has run") {}
  SUBCASE("there is none") {
    what.on_failure.reset();
    keeps_reply = true;
  }
  REQUIRE(give_up());
  REQUIRE(write(retrying("re1", 2, at("re1"))));
  CHECK(at("e1#").on_reply == (keeps_reply ? what.on_reply : std::nullopt));
  CHECK_FALSE(at("e1#").on_failure);
}

TEST_CASE_FIXTURE(one_message, "failed_messages: a parked message waits for a decision") {
  REQUIRE(give_up(true));
  REQUIRE(keys() == "e1 re1 "); // The first keeps the receipt.
  CHECK(row("e1").bytes == parked_stub);
  CHECK(row("re1").expire_at_ms == 0);
  CHECK_FALSE(succeed());
  const auto parked = at("re1");
  SUBCASE("a retry is the same call, with its follow-ups") {
    CHECK(write(retrying("re1", 2, parked)));
    CHECK_FALSE(write(dropping_failed("re1", 2, parked, 9'000)));
    REQUIRE(keys() == "e1 ");
    const auto again = at("e1");
    CHECK((again.on_reply == what.on_reply && again.on_failure == what.on_failure));
    CHECK((again.was_parked && !again.failure));
  }
  SUBCASE("a drop calls its failure method") {
    CHECK(write(dropping_failed("re1", 2, parked, 9'000)));
    REQUIRE(keys() == "e1! ");
    const auto told = failed_message_in(at("e1!").attachments).value().failure.value();
    CHECK((told.code == "dropped" && told.is_dropped && told.may_have_run));
    CHECK(at("e1!").time_ms == 9'000);
  }
  SUBCASE("it is not retried if an earlier master has delivered and deleted it") {
    write({{}, {{"e1", std::nullopt, storage::space::outbox}}, {}, {}});
    CHECK_FALSE(write(retrying("re1", 2, parked)));
  }
}

TEST_CASE_FIXTURE(one_message, "failed_messages: to drop a dead letter calls nothing") {
  REQUIRE(give_up());
  write({{}, {{"e1!", std::nullopt, storage::space::outbox}}, {}, {}});
  CHECK(write(dropping_failed("re1", 2, at("re1"), 9'000)));
  CHECK(keys().empty());
}

TEST_CASE("message_marks: the id of a message outlasts retries, and names nothing else") {
  const auto retried = retrying("re1", 6, refused_charge()).effects.at(1).key;
  CHECK(id_of_row("e1").size() == 32);
  CHECK(id_of_row(retried, 2) == id_of_row("e1"));
  CHECK(id_of_row(retried + retry_mark, 3) == id_of_row("e1"));
  for (const auto* other : {"e2", "e1!", "e1=", "e1/shop.Audit", "m1"})
    CHECK((id_of_row(other).size() == 32 && id_of_row(other) != id_of_row("e1")));
  CHECK(id_of_row("f1").empty()); // A stored call.
  CHECK(id_of_row("j1").empty()); // The call of a job.
}

TEST_CASE("message_marks: no other call gets the id, the tag and the reply") {
  const auto message
    = outgoing_message{.tag = "wake", .replied = message_reply{"a", "b", "\xff"}};
  auto attached = attachments{{"tenant", "acme"}};
  mark_sender(attached, call_number(1), {{slot{3}, "e1"}});
  mark_tag_and_reply(attached, call_number(1), message);
  CHECK(tag_in(attached, call_number(1)) == "wake");
  CHECK(reply_in(attached, call_number(1)) == message.replied);
  CHECK(tag_in(attached, call_number(2)).empty());
  CHECK_FALSE(reply_in(attached, call_number(2)));
  CHECK(message_id_in(attached, call_number(2)).empty());
  for (const auto& [name, value] : attached)
    CHECK(is_inherited_by_calls(name) == (name == "tenant"));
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
