#include "router/redis/pubsub/messages.hpp"
#include "tests/support/codec_bytes.hpp"

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::redis;

namespace {

expected<pubsub_packet> sent_over_link(pubsub_batch batch, session_mark from = {1, 2}) {
  auto codecs = actors::message_codecs{};
  register_pubsub_codecs(codecs);
  const auto packet = pubsub_packet{
    from, {3, 4}, 5, std::make_shared<const pubsub_batch>(std::move(batch))};
  return test::decoded<pubsub_packet>(
    codecs, "troupe.pubsub.v1.Packet", test::encoded(codecs, packet));
}

TEST_CASE("pubsub_wire: a packet keeps all its fields") {
  const auto key = pubsub_topic{topic_kind::key, 17, std::string{"\xff\0k", 3}, "list"};
  const auto pattern = pubsub_topic{topic_kind::pattern, 1, "a*"};
  const auto x = sent_over_link(
    {.number = 6,
     .settings = {{1, 64, 9}},
     .interests = {{key, {2, 77}}},
     .is_complete = true,
     .messages
     = {std::make_shared<const pubsub_message>(pubsub_message{key, "\xfe", true})},
     .lost = {pattern},
     .has_lost_any = true,
     .has_more = true});
  REQUIRE(x);
  CHECK((x->from == session_mark{1, 2} && x->to == session_mark{3, 4} && x->acked == 5));
  const auto& batch = *x->batch;
  CHECK((batch.number == 6 && batch.is_complete && batch.has_lost_any && batch.has_more));
  const auto& setting = batch.settings.at(0);
  CHECK((setting.set == 1 && setting.flags == 64 && setting.version == 9));
  CHECK(
    (batch.interests.at(0).of == key && batch.interests[0].now == topic_interest{2, 77}));
  const auto& message = *batch.messages.at(0);
  CHECK((message.to == key && message.text == "\xfe" && message.is_sure));
  CHECK((batch.lost.at(0) == pattern));
}

TEST_CASE("pubsub_wire: refuses what no node sends") {
  CHECK(sent_over_link({.number = 1}));
  CHECK_FALSE(sent_over_link({.number = 0}));
  CHECK_FALSE(sent_over_link({.number = 1}, {}));
  CHECK_FALSE(sent_over_link({.number = 1, .settings = {{256, 0, 1}}}));
  CHECK_FALSE(sent_over_link({.number = 1, .interests = {{{topic_kind{5}}, {}}}}));
  CHECK_FALSE(sent_over_link({.number = 1, .interests = {{{topic_kind::key}, {}}}}));
  CHECK_FALSE(sent_over_link({.number = 1, .lost = {{topic_kind::channel, 256}}}));
}

} // namespace

} // namespace troupe::router
