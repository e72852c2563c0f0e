#include "cluster/keys/tls_channel.hpp"

#include <memory>
#include <string>

#include <doctest/doctest.h>

namespace troupe::cluster {
namespace {

std::shared_ptr<tls_keys> keys_of(const std::string& text) {
  auto ring = key_ring::parse(text);
  REQUIRE(ring);
  return std::make_shared<tls_keys>(std::move(*ring), [] { return std::int64_t{1'000}; });
}

const auto own_key_line = cluster_key_line(std::string(32, 'a'));
const auto other_key_line = cluster_key_line(std::string(32, 'b'));

/// Both ends of a connection.
struct channel_pair {
  channel_pair(const std::string& ours, const std::string& theirs)
      : client{keys_of(ours), true}, server{keys_of(theirs), false} {}

  /// Passes bytes back and forth until neither end has more.
  void exchange() {
    for (auto moved = true; moved;) {
      moved = false;
      for (auto* from : {&client, &server}) {
        const auto is_client = from == &client;
        const auto bytes = from->take_output();
        moved = moved || !bytes.empty();
        if (auto& why = is_client ? server_failure : client_failure;
            !why && !bytes.empty())
          why = (is_client ? server : client)
                  .receive(bytes, is_client ? at_server : at_client);
      }
    }
  }

  tls_channel client;
  tls_channel server;
  byte_buffer at_client;
  byte_buffer at_server;
  error client_failure;
  error server_failure;
};

} // namespace

TEST_CASE("tls_channel: both ends learn whose key the other has") {
  auto pair = channel_pair{
    own_key_line, other_key_line + "\ntroupe-former-cluster-key:"
                    + std::string{own_key_line}.substr(19)};
  pair.exchange();
  REQUIRE(pair.client.is_open());
  REQUIRE(pair.server.is_open());
  CHECK(pair.server.peer().role == key_role::node);
  const auto text = std::string(100'000, 'x');
  pair.client.send(as_bytes(text));
  pair.server.send(as_bytes("y"));
  pair.exchange();
  CHECK(as_text(pair.at_server) == text);
  CHECK(as_text(pair.at_client) == "y");
}

TEST_CASE("tls_channel: the role comes from the key") {
  auto alice = key_ring::parse(own_key_line)->make({key_role::viewer, "alice", 1, 0});
  auto pair = channel_pair{*alice, own_key_line};
  pair.exchange();
  REQUIRE(pair.server.is_open());
  CHECK(pair.server.peer().role == key_role::viewer);
  CHECK(pair.server.peer().name == "alice");
}

TEST_CASE("tls_channel: a wrong key is refused, and both ends say why") {
  auto forged = *key_ring::parse(own_key_line)->make({key_role::viewer, "bob", 1, 0});
  forged.replace(forged.find("viewer"), 6, "operator");
  for (const auto& [key, given_why] :
       {std::pair{other_key_line, "another cluster"},
        std::pair{forged, "that it does not have"}}) {
    const auto& why = given_why;
    CAPTURE(why);
    auto pair = channel_pair{key, own_key_line};
    pair.exchange();
    CHECK_FALSE(pair.server.is_open());
    CHECK(sentence_of(pair.server_failure).find(why) != std::string::npos);
    CHECK(sentence_of(pair.client_failure).find("refuses this key") != std::string::npos);
  }
}

TEST_CASE("tls_keys: a key ends with its time, its revocation and its cluster key") {
  const auto keys = keys_of(own_key_line); // It is the time 1,000.
  const auto id = keys->keys()->cluster_keys()[0];
  const auto alice = key_owner{key_role::op, "alice", 100, 0, id};
  CHECK_FALSE(keys->refusal_of(alice));
  CHECK(keys->refusal_of({key_role::op, "alice", 100, 1'000, id}) == ec::unauthorized);
  CHECK(keys->refusal_of({key_role::op, "alice", 1'100, 0, id}) == ec::unauthorized);
  const auto before = keys->version();
  keys->revoked().read("bob 200\nalice 100\nalice 50\n");
  CHECK(keys->version() != before);
  CHECK(keys->refusal_of(alice) == ec::unauthorized);
  const auto newer = key_owner{key_role::op, "alice", 201, 0, id};
  CHECK_FALSE(keys->refusal_of(newer));
  keys->replace(*key_ring::parse(other_key_line));
  CHECK(keys->refusal_of(newer) == ec::unauthorized);
  CHECK(keys->refusal_of({.cluster_key = id}) == ec::unauthorized);
}

TEST_CASE("tls_channel: a peer without TLS is told apart") {
  auto server = tls_channel{keys_of(own_key_line), false};
  auto out = byte_buffer{};
  const auto why = server.receive(as_bytes("GET / HTTP/1.1\r\n\r\n"), out);
  CHECK(sentence_of(why).find("uses no key") != std::string::npos);
}

TEST_CASE("tls_channel: somebody with a certificate is not taken for a node") {
  // The other end of the connection ends the handshake without a key.
  auto pair = channel_pair{own_key_line, other_key_line};
  pair.exchange();
  CHECK_FALSE(pair.client.is_open());
  CHECK(pair.client_failure == ec::unauthorized);
}

} // namespace troupe::cluster
