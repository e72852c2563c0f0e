#include "router/redis/pubsub/event_flags.hpp"
#include "router/redis/pubsub/feature.hpp"
#include "tests/router/redis/pubsub/hub_fixture.hpp"

namespace troupe::router {

using namespace troupe::router::redis;

namespace {

struct channels_fixture : hub_fixture {
  test_connection ann{hub};
  test_connection bob{hub};
  pubsub_feature feature{hub};

  static actors::rights_ptr rights_to(const std::string& pattern) {
    auto result = std::make_shared<actors::granted_rights>();
    result->grant(actors::right::read, {pattern});
    result->grant(actors::right::write, {pattern});
    return result;
  }

  std::string ask(const std::vector<std::string>& words, const port_client& by = {}) {
    const auto request = std::vector<std::string_view>{words.begin(), words.end()};
    auto result = std::string{};
    feature.run({look_up_command(request).spec, words, by}, [&](std::string x) {
      result = std::move(x);
    });
    return result;
  }

  void commit(const note& x) {
    auto notes = std::string{};
    put_note(notes, x);
    hub.take(notes);
  }
};

TEST_CASE_FIXTURE(channels_fixture, "pubsub_client: counts subscriptions as Redis does") {
  CHECK(ann.send("unsubscribe") == "*3 $11 unsubscribe $-1 :0 ");
  CHECK(ann.send("subscribe a a") == "*3 $9 subscribe $1 a :1 *3 $9 subscribe $1 a :1 ");
  CHECK(ann.send("psubscribe p*") == "*3 $10 psubscribe $2 p* :2 ");
  CHECK(ann.send("ssubscribe s") == "*3 $10 ssubscribe $1 s :1 ");
  CHECK(ann.send("unsubscribe") == "*3 $11 unsubscribe $1 a :1 ");
  CHECK(ann.send("punsubscribe x") == "*3 $12 punsubscribe $1 x :1 ");
  CHECK(ann.send("punsubscribe") == "*3 $12 punsubscribe $2 p* :0 ");
  CHECK(ann.client.is_subscribed());
  CHECK(ann.send("sunsubscribe") == "*3 $12 sunsubscribe $1 s :0 ");
  CHECK_FALSE(ann.client.is_subscribed());
}

TEST_CASE_FIXTURE(
  channels_fixture, "pubsub_client: all may hear Sentinel's events, and none send them") {
  ann.by.rights = rights_to("cart:*");
  CHECK(ann.send("subscribe +switch-master") == "*3 $9 subscribe $14 +switch-master :1 ");
  CHECK(bob.send("publish +switch-master x") == ":0 ");
  CHECK(
    ann.client.announce({"+switch-master", {"x"}}, resp_version::two)
    == "*3\r\n$7\r\nmessage\r\n$14\r\n+switch-master\r\n$1\r\nx\r\n");
  ann.send("unsubscribe");
  CHECK(ann.client.announce({"+switch-master", {"x"}}, resp_version::two).empty());
}

TEST_CASE_FIXTURE(
  channels_fixture, "pubsub_client: ordinary patterns get no events of Sentinel") {
  ann.send("psubscribe * *down");
  bob.send("psubscribe [-+]sdown");
  CHECK(ann.client.announce({"+sdown", {"x"}}, resp_version::two).empty());
  CHECK_FALSE(ann.client.announce({"+sdown", {"x"}, true}, resp_version::two).empty());
  CHECK_FALSE(bob.client.announce({"+sdown", {"x"}}, resp_version::two).empty());
}

TEST_CASE_FIXTURE(
  channels_fixture, "pubsub_client: gets its own message first in RESP3") {
  ann.by.protocol = resp_version::three;
  ann.send("subscribe a");
  ann.send("psubscribe a*");
  CHECK(
    ann.send("publish a x")
    == ">3 $7 message $1 a $1 x >4 $8 pmessage $2 a* $1 a $1 x :2 ");
}

TEST_CASE_FIXTURE(
  channels_fixture, "pubsub_client: gets earlier messages before it unsubscribes") {
  ann.send("ssubscribe a");
  CHECK(bob.send("spublish a x") == ":1 ");
  CHECK(
    ann.send("sunsubscribe a")
    == "*3 $8 smessage $1 a $1 x *3 $12 sunsubscribe $1 a :0 ");
}

TEST_CASE_FIXTURE(
  channels_fixture, "pubsub_client: gets no message before its confirmation") {
  hub.use([](pubsub_hub::access in) {
    in.core.member_is_present(node_id{uuid{0, 2}}, incarnation{1}, in.now, in.out);
  });
  CHECK(ann.send("subscribe a") == "");
  commit({note_kind::message, 0, "a", "x"});
  CHECK(ann.received() == "");
  CHECK(ann.client.is_busy());
  clock.passed += hub.config().confirm_deadline;
  CHECK(hub.turn({}).wake_at == time_point::max());
  CHECK(ann.received() == "*3 $9 subscribe $1 a :1 *3 $7 message $1 a $1 x ");
}

TEST_CASE_FIXTURE(
  channels_fixture, "pubsub_client: hears all databases of its set, and no other") {
  ann.send("subscribe a");
  bob.by.database = 3;
  CHECK(bob.send("publish a x") == ":1 ");
  bob.by.database = databases_per_set;
  CHECK(bob.send("publish a y") == ":0 ");
  CHECK(ann.received() == "*3 $7 message $1 a $1 x ");
}

TEST_CASE_FIXTURE(
  channels_fixture, "pubsub_client: rights cover channels, patterns and events") {
  ann.by.rights = rights_to("cart:*");
  CHECK(ann.send("subscribe cart:1 order:1").starts_with("-NOPERM"));
  CHECK(ann.send("publish order:1 x").starts_with("-NOPERM"));
  CHECK_FALSE(ann.client.is_subscribed());
  ann.send("psubscribe *");
  hub.use([](pubsub_hub::access in) {
    in.core.set_events({0, *parse_event_flags("KEA"), 1});
  });
  bob.send("publish order:1 x");
  commit({note_kind::event, 0, "order:1", "set", event_class::string});
  CHECK(ann.received() == "");
  commit({note_kind::event, 0, "cart:1", "set", event_class::string});
  CHECK(
    ann.received()
    == "*4 $8 pmessage $1 * $21 __keyspace@0__:cart:1 $3 set "
       "*4 $8 pmessage $1 * $18 __keyevent@0__:set $6 cart:1 ");
}

TEST_CASE_FIXTURE(channels_fixture, "pubsub_client: refuses a name that is too long") {
  CHECK(ann.send("subscribe " + std::string(topic_name_bytes_max + 1, 'x'))
          .starts_with("-ERR"));
}

TEST_CASE_FIXTURE(
  channels_fixture, "pubsub_feature: lists and counts what the client may see") {
  ann.send("subscribe cart:1 order:1");
  bob.send("subscribe order:1");
  ann.send("psubscribe a*");
  bob.send("psubscribe a*");
  CHECK(ask({"pubsub", "numsub", "order:1"}) == "*2\r\n$7\r\norder:1\r\n:2\r\n");
  CHECK(ask({"pubsub", "numpat"}) == ":1\r\n");
  CHECK(ask({"pubsub", "shardchannels"}) == "*0\r\n");
  CHECK(ask({"pubsub", "channels", "c*"}) == "*1\r\n$6\r\ncart:1\r\n");
  auto limited = port_client{};
  limited.who.rights = rights_to("cart:*");
  CHECK(ask({"pubsub", "channels"}, limited) == "*1\r\n$6\r\ncart:1\r\n");
}

TEST_CASE_FIXTURE(
  channels_fixture, "pubsub_feature: only who may write all keys sets events") {
  hub.attach([] {});
  auto reply = std::string{};
  const auto keep = [&](std::string x) { reply = std::move(x); };
  auto by = port_client{};
  by.who.rights = rights_to("cart:*");
  feature.set_config(by, "notify-keyspace-events", "KEA", keep);
  CHECK(reply.starts_with("-NOPERM"));
  by.who.rights = rights_to("*");
  feature.set_config(by, "notify-keyspace-events", "KEA", keep);
  hub.turn({}).event_requests.at(0).done({});
  CHECK(reply == "+OK\r\n");
}

} // namespace

} // namespace troupe::router
