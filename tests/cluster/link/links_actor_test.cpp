/// Tests messages between actors on two linked nodes.
#include "cluster/link/link_carrier_actor.hpp"
#include "cluster/link/link_wire.hpp"
#include "tests/cluster/link/links_fixture.hpp"

namespace troupe::cluster::links_test {

TEST_CASE_FIXTURE(
  fixture, "links_actor: a contact returns the peer, and both ends report the link") {
  auto peer = ask<peer_identity>(a.links, contact{b.address});
  REQUIRE(peer);
  CHECK(peer->id == b.id);
  CHECK(peer->name == node_name{"n2"});
  REQUIRE(a.news.size() == 1);
  CHECK(a.news[0].kind == link::news_kind::up);
  CHECK(a.news[0].peer.id == b.id);
  REQUIRE(b.news.size() == 1);
  CHECK(b.news[0].peer.id == a.id);
  CHECK(b.news[0].address == a.address);
}

/// Says hello as a node with link version 1, and records the answer.
caf::behavior make_earlier_node(caf::event_based_actor* self, byte_buffer* answer) {
  auto open = std::make_shared<actors::connection_ptr>();
  return {
    [self, open](const actors::connected& x) {
      auto first = hello{};
      first.cluster_name = "mall";
      first.from
        = {node_id{uuid{0, 3}}, node_name{"n3"}, incarnation{1}, link_role::node};
      first.link_address = "n3:7400";
      first.version_min = first.version_max = 1;
      auto bytes = byte_buffer{};
      append_frame(bytes, std::move(first));
      *open = x.connection;
      x.connection->write(std::move(bytes));
      x.connection->read(caf::actor_cast<actors::connection_owner>(self));
    },
    [answer](const actors::received& x) { *answer = x.bytes; },
  };
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: a node of version 1 is welcomed after its probe") {
  auto answer = byte_buffer{};
  const auto earlier = system.spawn(make_earlier_node, &answer);
  transport.dial(
    {"n1", 7400}, actors::dial_id{1}, 1s, caf::actor_cast<actors::dial_owner>(earlier));
  system.settle();
  REQUIRE(answer.size() > frame_header_bytes);
  const auto frame = decode_link_frame(as_text(answer).substr(frame_header_bytes));
  REQUIRE(frame);
  CHECK(std::get<welcome>(*frame).version == 1);
}

TEST_CASE_FIXTURE(fixture, "links_actor: a contact uses an existing link") {
  meet();
  for (const auto* from : {&a, &b}) {
    const auto& to = from == &a ? b : a;
    auto peer = ask_for<peer_identity>(1s, from->links, contact{to.address});
    REQUIRE(peer);
    CHECK(peer->id == to.id);
  }
  CHECK(a.news.empty());
  CHECK(b.news.empty());
}

TEST_CASE_FIXTURE(fixture, "links_actor: a contact to a peer that is gone dials again") {
  meet();
  kill(b);
  auto peer = ask_for<peer_identity>(20s, a.links, contact{b.address});
  REQUIRE_FALSE(peer);
  CHECK(code_of(peer.error()) == ec::unreachable);
}

TEST_CASE_FIXTURE(
  fixture,
  "links_actor: a dial for an earlier node at an address keeps the present link") {
  meet();
  const auto earlier = node_id{uuid{0, 9}};
  caf::anon_send(a.links, peer_moved{earlier, b.address});
  auto former = ask<caf::strong_actor_ptr>(a.links, refer{earlier, "echo"});
  REQUIRE(former);
  auto answer = ask_for<word>(1s, caf::actor_cast<echo_actor>(*former), word{"hello"});
  REQUIRE_FALSE(answer);
  CHECK(code_of(answer.error()) == ec::unreachable);
  CHECK(a.news.empty());
  CHECK(b.news.empty());
}

TEST_CASE_FIXTURE(fixture, "links_actor: a new subscriber gets the links that are up") {
  meet();
  caf::anon_send(a.links, subscribe_links{system.spawn(make_listener, &a.news)});
  system.settle();
  REQUIRE(a.news.size() == 1);
  CHECK(a.news[0].kind == link::news_kind::up);
}

TEST_CASE_FIXTURE(fixture, "links_actor: a contact fails if no node listens") {
  auto peer = ask_for<peer_identity>(20s, a.links, contact{"n9:7400"});
  REQUIRE_FALSE(peer);
  CHECK(code_of(peer.error()) == ec::unreachable);
}

TEST_CASE_FIXTURE(fixture, "links_actor: a contact with ourselves fails") {
  auto peer = ask_for<peer_identity>(20s, a.links, contact{a.address});
  REQUIRE_FALSE(peer);
  CHECK(code_of(peer.error()) == ec::already_exists);
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: both ends log a link between two clusters once") {
  caf::anon_send(a.links, cluster_joined{cluster_id{uuid{7, 1}}});
  caf::anon_send(b.links, cluster_joined{cluster_id{uuid{7, 2}}});
  system.settle();
  for (auto round = 0; round < 2; ++round) {
    auto peer = ask_for<peer_identity>(20s, a.links, contact{b.address});
    REQUIRE_FALSE(peer);
    CHECK(code_of(peer.error()) == ec::foreign_cluster);
  }
  for (auto* x : {&a, &b}) {
    auto warnings = std::vector<std::string>{};
    for (const auto& line : x->context.lines)
      if (line.find("level=warn") != std::string::npos)
        warnings.push_back(line);
    REQUIRE(warnings.size() == 1);
    CHECK(warnings[0].find("link refused") != std::string::npos);
    CHECK(warnings[0].find(" peer=") != std::string::npos);
    CHECK(warnings[0].find(to_string(cluster_id{uuid{7, 1}})) != std::string::npos);
    CHECK(warnings[0].find(to_string(cluster_id{uuid{7, 2}})) != std::string::npos);
    CHECK(warnings[0].find("another seed") != std::string::npos);
  }
}

TEST_CASE_FIXTURE(fixture, "links_actor: a request through a reference is answered") {
  meet();
  auto answer = ask<word>(reference(), word{"hello"});
  REQUIRE(answer);
  CHECK(answer->text == "re: hello");
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: a reference knows the version while the link is up") {
  const auto version = [](const echo_actor& x) {
    return actors::link_version_of(caf::actor_cast<caf::strong_actor_ptr>(x));
  };
  CHECK(version(echo) == actors::local_link_version);
  CHECK(version(reference()) == 0);
  meet();
  CHECK(version(reference()) == link_version_max);
  kill(b);
  system.advance(2s);
  CHECK(version(reference()) == 0);
}

TEST_CASE_FIXTURE(fixture, "links_actor: a burst of messages arrives in order") {
  meet();
  const auto to = reference();
  auto sent = std::vector<std::string>{};
  for (auto i = 0; i < 300; ++i) { // More than one buffer takes.
    sent.push_back(std::to_string(i) + std::string(500, 'x'));
    caf::anon_send(to, word{sent.back()});
  }
  system.settle();
  CHECK(log.words == sent);
}

TEST_CASE_FIXTURE(
  fixture, "link_carrier: only the first message that waits wakes the link") {
  auto wakes = 0;
  const auto counting = system.spawn([&wakes](caf::event_based_actor*) {
    return caf::behavior{[&wakes](link_carry) { ++wakes; }};
  });
  auto carrier = link_carrier{caf::actor_cast<link_actor>(counting), nullptr, 1'000};
  const auto taken_after = [&](int count) {
    for (auto i = 0; i < count; ++i)
      carrier.carry({});
    system.settle();
    auto result = std::vector<actors::outgoing>{};
    carrier.take(result);
    return result.size();
  };
  CHECK(taken_after(64) == 64);
  CHECK(wakes == 1);
  CHECK(taken_after(1) == 1);
  CHECK(wakes == 2);
  carrier.close();
  CHECK(taken_after(1) == 0);
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: malformed content ends the link, and both ends know why") {
  meet();
  caf::anon_send(caf::actor_cast<caf::actor>(reference()), garbled{});
  system.settle();
  for (const auto* x : {&a, &b}) {
    REQUIRE_FALSE(x->news.empty());
    CHECK(x->news[0].kind == link::news_kind::lost);
    CHECK(sentence_of(x->news[0].why) == "the link broke: garbled");
  }
}

TEST_CASE_FIXTURE(fixture, "links_actor: a request dials a peer whose address is known") {
  caf::anon_send(a.links, peer_moved{b.id, b.address});
  auto answer = ask<word>(reference(), word{"hello"});
  REQUIRE(answer);
  CHECK(answer->text == "re: hello");
}

TEST_CASE_FIXTURE(fixture, "links_actor: a request to an unknown name fails") {
  meet();
  auto answer = ask<word>(reference("nobody"), word{"hello"});
  REQUIRE_FALSE(answer);
  CHECK(code_of(answer.error()) == ec::not_found);
}

TEST_CASE_FIXTURE(fixture, "links_actor: a message without a codec fails") {
  meet();
  auto answer = ask<word>(reference(), whisper{"hello"});
  REQUIRE_FALSE(answer);
  CHECK(code_of(answer.error()) == ec::not_remotable);
}

TEST_CASE_FIXTURE(fixture, "links_actor: a post has the identity of its node") {
  meet();
  caf::anon_send(a.links, post{b.id, "echo", caf::make_message(word{"news"})});
  system.settle();
  REQUIRE(log.origins.size() == 1);
  CHECK(log.origins[0].id == a.id);
  CHECK(log.words == std::vector<std::string>{"news"});
}

TEST_CASE_FIXTURE(fixture, "links_actor: an unsent note is reported to its sender") {
  auto talker = system.spawn(make_talker, &log);
  auto to = caf::actor_cast<caf::strong_actor_ptr>(reference());
  caf::anon_send(talker, to, word{"hello"}); // The peer's address is unknown.
  system.settle();
  CHECK(log.words == std::vector<std::string>{"unreachable: hello"});
}

TEST_CASE_FIXTURE(fixture, "links_actor: a request in flight fails with the link") {
  b.directory.put(
    "deaf", caf::actor_cast<caf::strong_actor_ptr>(system.spawn(make_deaf, &log)));
  meet();
  auto deaf = reference("deaf");
  auto request = system.self()->request(deaf, caf::infinite, word{"hello"});
  system.settle();
  kill(b);
  system.advance(100ms);
  request.receive(
    [](const word&) { FAIL("nobody answered"); },
    [](error& why) { CHECK(code_of(actors::ours(why)) == ec::link_lost); });
}

TEST_CASE_FIXTURE(fixture, "links_actor: a monitor fires when the remote actor ends") {
  meet();
  auto ends = std::vector<error>{};
  auto watcher = system.spawn(make_watcher, &ends);
  caf::anon_send(watcher, caf::actor_cast<caf::strong_actor_ptr>(reference()));
  system.settle();
  CHECK(ends.empty());
  caf::anon_send_exit(echo, caf::exit_reason::user_shutdown);
  system.settle();
  CHECK(ends.size() == 1);
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: a monitor fires when the node is gone for down_after") {
  meet();
  auto ends = std::vector<error>{};
  auto watcher = system.spawn(make_watcher, &ends);
  caf::anon_send(watcher, caf::actor_cast<caf::strong_actor_ptr>(reference()));
  system.settle();
  kill(b);
  system.advance(900ms);
  CHECK(ends.empty());
  system.advance(400ms);
  REQUIRE(ends.size() == 1);
  REQUIRE(a.news.size() == 2);
  CHECK(a.news[0].kind == link::news_kind::lost);
  CHECK(a.news[1].kind == link::news_kind::down);
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: a monitor fires when membership declares the node dead") {
  meet();
  auto ends = std::vector<error>{};
  auto watcher = system.spawn(make_watcher, &ends);
  caf::anon_send(watcher, caf::actor_cast<caf::strong_actor_ptr>(reference()));
  system.settle();
  caf::anon_send(a.links, peer_died{b.id, incarnation{1}});
  system.settle();
  CHECK(ends.size() == 1);
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: a receiver that does not process messages stops the sender") {
  auto receiver = system.spawn(make_deaf, &log);
  b.directory.put("deaf", caf::actor_cast<caf::strong_actor_ptr>(receiver));
  meet();
  auto deaf = reference("deaf");
  constexpr auto megabyte = std::size_t{1} << 20;
  for (auto i = 0; i < 40; ++i)
    caf::anon_send(deaf, word{std::string(megabyte, 'x')});
  system.settle();
  caf::anon_send(receiver, caf::ok_atom_v);
  system.settle();
  // The window and the queue have 4 MiB each. Both may exceed that by one message.
  CHECK(log.words.size() >= 6);
  CHECK(log.words.size() <= 10);
  auto more = log.words.size();
  caf::anon_send(deaf, word{"again"});
  system.settle();
  CHECK(log.words.size() == more + 1);
}

// Whoever hears that a reference has ended sends again to somebody else.
TEST_CASE_FIXTURE(
  fixture, "links_actor: a message is not sent when its reference has ended") {
  meet();
  const auto to = caf::actor_cast<caf::strong_actor_ptr>(reference());
  caf::anon_send(caf::actor_cast<echo_actor>(to), word{"late"});
  actors::end_reference(to, fail(ec::unreachable, "the peer cannot be reached"));
  system.settle();
  CHECK(log.words.empty());
}

TEST_CASE_FIXTURE(fixture, "links_actor: messages with reserved space are not lost") {
  auto receiver = system.spawn(make_deaf, &log);
  b.directory.put("deaf", caf::actor_cast<caf::strong_actor_ptr>(receiver));
  meet();
  auto deaf = caf::actor_cast<caf::strong_actor_ptr>(reference("deaf"));
  auto rooms = 0U;
  auto waiter
    = caf::actor_cast<caf::strong_actor_ptr>(system.spawn(make_room_counter, &rooms));
  constexpr auto megabyte = std::size_t{1} << 20;
  auto sent = 0U;
  while (actors::claim_room(deaf, megabyte, waiter) == actors::claim::granted) {
    ++sent;
    actors::send_claimed(
      deaf, nullptr, caf::make_message(word{std::string(megabyte, 'x')}), megabyte);
    system.settle();
  }
  system.settle();
  CHECK(sent >= 6);
  CHECK(sent <= 10);
  CHECK(rooms == 0);
  CHECK(
    actors::claim_room(deaf, link_config{}.frame_bytes_max, waiter)
    == actors::claim::never);
  caf::anon_send(reference("deaf"), word{"unasked"}); // It has a separate limit.
  system.settle();
  caf::anon_send(receiver, caf::ok_atom_v);
  system.settle();
  CHECK(rooms == 1);
  CHECK(log.words.size() == sent + 1);
  CHECK(actors::claim_room(deaf, megabyte, waiter) == actors::claim::granted);
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: actors that wait for queue space learn of the link's end") {
  b.directory.put(
    "deaf", caf::actor_cast<caf::strong_actor_ptr>(system.spawn(make_deaf, &log)));
  meet();
  auto deaf = caf::actor_cast<caf::strong_actor_ptr>(reference("deaf"));
  auto rooms = 0U;
  auto waiter
    = caf::actor_cast<caf::strong_actor_ptr>(system.spawn(make_room_counter, &rooms));
  const auto most = link_config{}.queue_bytes_max;
  REQUIRE(actors::claim_room(deaf, most, waiter) == actors::claim::granted);
  REQUIRE(actors::claim_room(deaf, most, waiter) == actors::claim::refused);
  // The second claim does not add an entry.
  REQUIRE(actors::claim_room(deaf, most, waiter) == actors::claim::refused);
  system.settle();
  CHECK(rooms == 0);
  kill(a);
  CHECK(rooms == 1);
  CHECK(actors::claim_room(deaf, 1, waiter) == actors::claim::refused);
}

TEST_CASE_FIXTURE(fixture, "links_actor: leaving tells the peers and ends") {
  meet();
  CHECK(ask_for<caf::ok_atom>(10s, b.links, atom::leave_links_v));
  REQUIRE_FALSE(a.news.empty());
  CHECK(a.news.back().kind == link::news_kind::down);
  auto peer = ask_for<peer_identity>(20s, a.links, contact{b.address});
  CHECK_FALSE(peer);
}

TEST_CASE_FIXTURE(fixture, "links_actor: lists its links") {
  meet();
  auto list = ask<std::vector<link_summary>>(a.links, atom::list_links_v);
  REQUIRE(list);
  REQUIRE(list->size() == 1);
  CHECK(list->front().peer.id == b.id);
  CHECK(list->front().address == b.address);
  CHECK(list->front().up);
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: a leave is announced to current and later peers") {
  meet();
  caf::anon_send(a.links, atom::announce_v);
  system.settle();
  REQUIRE(b.news.size() == 1);
  CHECK(b.news[0].kind == link::news_kind::leaving);
  CHECK(b.news[0].peer.id == a.id);
  auto later = std::vector<link_news>{};
  caf::anon_send(b.links, subscribe_links{system.spawn(make_listener, &later)});
  system.settle();
  REQUIRE(later.size() == 2);
  CHECK(later[1].kind == link::news_kind::leaving);
  // An answer does not withdraw the announcement.
  CHECK(ask<peer_identity>(b.links, contact{a.address}));
}

TEST_CASE_FIXTURE(fixture, "links_actor: a process leaves after the announcement") {
  meet();
  caf::anon_send(a.links, atom::announce_v);
  system.settle();
  REQUIRE(ask<caf::ok_atom>(a.links, atom::leave_links_v));
  REQUIRE(b.news.size() == 3);
  CHECK(b.news[2].kind == link::news_kind::down);
  CHECK(b.news[1].why == ec::unreachable);
  CHECK(b.news[2].why == ec::unreachable);
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: a link is closed on demand though it is pinned") {
  meet();
  caf::anon_send(a.links, pin_link{b.id, true});
  caf::anon_send(a.links, close_link{b.id});
  system.advance(10s);
  CHECK(links_of_a() == 0);
  REQUIRE(!b.news.empty());
  CHECK(b.news.back().kind == link::news_kind::down);
  CHECK(ask<peer_identity>(a.links, contact{b.address}));
}

} // namespace troupe::cluster::links_test
