#include "cluster/founding/messages.hpp"
#include "cluster/membership/membership_wire.hpp"
#include "cluster/membership/messages.hpp"
#include "tests/support/codec_bytes.hpp"

#include <chrono>
#include <string>
#include <variant>

#include <doctest/doctest.h>

namespace troupe::cluster {

namespace {

const auto id1 = node_id{uuid{1, 2}};
const auto id2 = node_id{uuid{3, 4}};

member make_member(const node_id& id, member_state state = member_state::alive) {
  return {
    .node = {id, node_name{"n1"}, incarnation{3}},
    .endpoints = {"a:7400", "a:6400", "a:8400"},
    .protocols = {1, 2},
    .meta = std::string{"m\0x", 3},
    .refutation = refutation{5},
    .state = state,
    .accuser = state == member_state::suspect ? id2 : node_id{},
    .gone_for = std::chrono::seconds{present(state) ? 0 : 86'399}};
}

std::vector<member> all_states() {
  auto result = std::vector<member>{};
  for (auto state :
       {member_state::alive, member_state::suspect, member_state::dead,
        member_state::left})
    result.push_back(make_member(id1, state));
  return result;
}

std::vector<membership_message> samples() {
  return {
    ping{probe_seq{7}, id2, all_states()},
    ping_req{probe_seq{8}, id2, {}},
    ack{probe_seq{9}, {make_member(id1)}},
    nack{probe_seq{10}},
    gossip{all_states()},
    gossip{},
    push_pull{push_pull::kind::request, all_states()},
    push_pull{push_pull::kind::reply, {}}};
}

const actors::message_codecs& codecs() {
  static const auto result = [] {
    auto all = actors::message_codecs{};
    register_codecs(all);
    return all;
  }();
  return result;
}

std::string encode(const membership_message& x) { return test::encoded(codecs(), x); }

expected<membership_message> decode_membership(std::string_view bytes) {
  return test::decoded<membership_message>(codecs(), "troupe.cluster.membership", bytes);
}

void check_malformed(const membership_message& x) {
  auto result = decode_membership(encode(x));
  REQUIRE_FALSE(result);
  CHECK(result.error() == ec::malformed);
}

} // namespace

TEST_CASE("membership_wire: every kind of message survives the wire") {
  for (const auto& x : samples()) {
    auto result = decode_membership(encode(x));
    REQUIRE(result);
    CHECK(*result == x);
  }
}

TEST_CASE("membership_wire: names with invalid UTF-8 are preserved") {
  auto odd = make_member(id1);
  odd.node.name = node_name{"\xff\xfe"};
  odd.endpoints.link = "\xff:1";
  auto message = membership_message{gossip{{odd}}};
  auto result = decode_membership(encode(message));
  REQUIRE(result);
  CHECK(*result == message);
}

TEST_CASE("membership_wire: a claim with an unknown state is malformed") {
  check_malformed(gossip{{make_member(id1, static_cast<member_state>(0))}});
  check_malformed(gossip{{make_member(id1, static_cast<member_state>(5))}});
}

TEST_CASE("membership_wire: a claim without an id is malformed") {
  check_malformed(gossip{{make_member(node_id{})}});
}

TEST_CASE("membership_wire: a claim with too large a meta is malformed") {
  auto large = make_member(id1);
  large.meta = std::string(meta_bytes_max, 'x');
  CHECK(decode_membership(encode(gossip{{large}})));
  large.meta += 'x';
  check_malformed(gossip{{large}});
}

TEST_CASE("membership_wire: a probe without a target is malformed") {
  check_malformed(ping{probe_seq{1}, node_id{}, {}});
  check_malformed(ping_req{probe_seq{1}, node_id{}, {}});
}

TEST_CASE("membership_wire: a push_pull with an unknown kind is malformed") {
  check_malformed(push_pull{static_cast<push_pull::kind>(0), {}});
  check_malformed(push_pull{static_cast<push_pull::kind>(3), {}});
}

TEST_CASE("membership_wire: empty messages and garbage are malformed") {
  for (const auto* bytes : {"", "\xff\xff\xff", "hello"}) {
    auto result = decode_membership(bytes);
    REQUIRE_FALSE(result);
    CHECK(result.error() == ec::malformed);
  }
}

TEST_CASE("membership_wire: truncated messages are handled") {
  for (const auto& x : samples()) {
    auto whole = encode(x);
    for (auto size = std::size_t{0}; size < whole.size(); ++size)
      if (auto result = decode_membership(std::string_view{whole}.substr(0, size)))
        CHECK(encode(*result).size() <= size);
  }
}

TEST_CASE("membership_wire: both types of messages use the control lane") {
  auto membership
    = codecs().encode(caf::make_message(membership_message{nack{probe_seq{1}}}));
  REQUIRE(membership);
  CHECK(membership->type == "troupe.cluster.membership");
  CHECK(membership->lane == actors::lane::control);
  CHECK(codecs().decode(membership->type, membership->payload));
  auto founding
    = codecs().encode(caf::make_message(founding_message{node_name{"n1"}, {}, {}}));
  REQUIRE(founding);
  CHECK(founding->type == "troupe.cluster.founding");
  CHECK(founding->lane == actors::lane::control);
  CHECK(codecs().decode(founding->type, founding->payload));
}

} // namespace troupe::cluster
