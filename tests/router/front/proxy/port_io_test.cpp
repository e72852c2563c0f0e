#include "tests/router/front/proxy/fixture.hpp"

namespace troupe::router {
using namespace troupe::router::front;

namespace {

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: requests reach the servers of their route") {
  add("a", start_server("one"));
  add("a", start_server("two"));
  add("b", start_server("three"));
  rules.routes.back().new_prefix = "/new/";
  open();
  const auto peer = connect();
  REQUIRE(peer.send(
    ask("/a/x", "") + ask("/a/x", "") + ask("/b/x?y", "") + ask("/c/", "")
    + post("/a/", "body")));
  const auto answers = peer.receive_all();
  CHECK(says(answers, "one/a/x "));
  CHECK(says(answers, "two/a/x "));
  CHECK(says(answers, "three/new/x "));
  CHECK(says(answers, "HTTP/1.1 404 Not Found\r\n"));
  CHECK(says(answers, "/a/ body"));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: bodies of any size pass in both directions") {
  add("a", start_server("one"));
  open();
  auto body = std::string(std::size_t{8} << 20, ' ');
  for (std::size_t i = 0; i < body.size(); ++i)
    body[i] = static_cast<char>('a' + i / 1'000 % 26);
  const auto peer = connect();
  auto sender = std::jthread{[&] { REQUIRE(peer.send(post("/a/", body))); }};
  CHECK(peer.receive_all().ends_with("one/a/ " + body));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: parameters in a path do not lead past its route") {
  add("all", start_server("all"));
  rules.routes.back().location = "/";
  add("admin", start_server("admin"));
  open();
  for (const auto* path :
       {"/admin/x", "/admin;x/x", "/;x/admin/x", "/admin/x;jsessionid=1"})
    CHECK(says(exchange(ask(path)), "admin" + std::string{path}));
  CHECK(says(exchange(ask("/x;admin/")), "all/x;admin/"));
}

TEST_CASE_FIXTURE(front_fixture, "proxy_port: a route can limit bodies") {
  add("a", start_server("one"));
  rules.routes.back().body_max = {4};
  open();
  CHECK(says(exchange(post("/a/", "1234")), "one/a/ 1234"));
  CHECK(exchange(post("/a/", "12345")).starts_with("HTTP/1.1 413 Content Too Large\r\n"));
  constexpr auto chunks
    = "POST /a/ HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
      "4\r\n1234\r\n1\r\n5\r\n0\r\n\r\n";
  CHECK(exchange(chunks).starts_with("HTTP/1.1 413 Content Too Large\r\n"));
}

TEST_CASE_FIXTURE(front_fixture, "proxy_port: a group may have no servers yet") {
  rules.groups["a"].registered.emplace();
  rules.routes.emplace_back().group = "a";
  open();
  CHECK(exchange(ask("/")).starts_with("HTTP/1.1 503 Service Unavailable\r\n"));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a registered server with an unknown name is no mistake") {
  add("a", start_server("one"));
  rules.groups["a"].servers.insert(
    rules.groups["a"].servers.begin(),
    {.address = {"no such name", 1}, .may_be_unknown = true});
  open();
  CHECK(says(exchange(ask("/a/")), "one/a/"));
  rules.groups["a"].servers.front().may_be_unknown = false;
  CHECK_FALSE(check_rules(rules));
}

TEST_CASE_FIXTURE(front_fixture, "proxy_port: a large head may have a body") {
  const auto server = plain_server{};
  add("a", server.port());
  open({.header_max = kib(256)});
  const auto client = connect();
  const auto field = "X-Long: " + std::string(std::size_t{100} << 10, 'x') + "\r\n";
  REQUIRE(client.send(
    "POST /a/ HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n" + field + "\r\nbody"));
  const auto accepted = server.accept();
  CHECK(says(read_head(accepted), field));
  CHECK(accepted.receive(4) == "body");
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a response without a length is sent in chunks") {
  const auto server = plain_server{};
  add("a", server.port());
  open();
  const auto respond = [&](std::string_view request) {
    const auto client = connect();
    REQUIRE(client.send(request));
    {
      const auto accepted = server.accept();
      read_head(accepted);
      REQUIRE(accepted.send("HTTP/1.1 200 OK\r\n\r\nabc"));
    }
    return client.receive_all();
  };
  CHECK(respond(ask("/a/")).ends_with("\r\n\r\n3\r\nabc\r\n0\r\n\r\n"));
  CHECK(respond("GET /a/ HTTP/1.0\r\n\r\n").ends_with("\r\n\r\nabc"));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: chunks pass in both directions, and HEAD has no body") {
  const auto server = plain_server{};
  add("a", server.port());
  open();
  const auto client = connect();
  REQUIRE(client.send("POST /a/ HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
                      "3\r\nabc\r\n0\r\n\r\n"));
  const auto accepted = server.accept();
  CHECK(says(read_head(accepted), "Transfer-Encoding: chunked\r\n"));
  constexpr auto body = std::string_view{"3\r\nabc\r\n0\r\n\r\n"};
  CHECK(accepted.receive(body.size()) == body);
  constexpr auto response = std::string_view{
    "HTTP/1.1 200 OK\r\nDate: D\r\nTransfer-Encoding: chunked\r\n\r\n"};
  REQUIRE(accepted.send(std::string{response} + "2;x\r\nhi\r\n0\r\nX: y\r\n\r\n"));
  CHECK(
    client.receive(response.size() + 12)
    == std::string{response} + "2\r\nhi\r\n0\r\n\r\n");
  // The connection to the server is used again.
  REQUIRE(client.send("HEAD /a/ HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"));
  CHECK(read_head(accepted).starts_with("HEAD /a/ "));
  REQUIRE(accepted.send("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n"));
  CHECK(client.receive_all().ends_with("Content-Length: 5\r\nConnection: close\r\n\r\n"));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a safe request is repeated at another server") {
  const auto broken = plain_server{};
  add("a", broken.port());
  add("a", start_server("two"));
  open();
  auto breaker = std::jthread{[&] { read_head(broken.accept()); }};
  for (auto i = 0; i < 4; ++i)
    CHECK(says(exchange(ask("/a/")), "two/a/ "));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a request that may have been executed is not repeated") {
  const auto broken = plain_server{};
  add("a", broken.port());
  add("a", start_server("two"));
  rules.groups["a"].servers[1].backup = true; // So the other one is asked first.
  open();
  auto breaker = std::jthread{[&] { read_head(broken.accept()); }};
  CHECK(exchange(post("/a/", "x")).starts_with("HTTP/1.1 502 Bad Gateway\r\n"));
  CHECK(says(exchange(post("/a/", "x")), "two/a/ x"));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a request that no server has received is repeated") {
  const auto port = [] { return plain_server{}.port(); }(); // Nobody listens any more.
  add("a", port);
  add("a", start_server("two"));
  open();
  for (auto i = 0; i < 4; ++i)
    CHECK(says(exchange(post("/a/", "x")), "two/a/ x"));
  rules.groups.clear();
  rules.routes.clear();
  add("a", port);
  open();
  CHECK(exchange(ask("/a/")).starts_with("HTTP/1.1 502 Bad Gateway\r\n"));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a response that breaks off breaks off for the client") {
  const auto server = plain_server{};
  add("a", server.port());
  add("a", start_server("two"));
  rules.groups["a"].servers[1].backup = true;
  open();
  const auto client = connect();
  REQUIRE(client.send(ask("/a/")));
  {
    const auto accepted = server.accept();
    read_head(accepted);
    REQUIRE(accepted.send("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nabc"));
  }
  CHECK(client.receive_all().ends_with("\r\n\r\nabc"));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a kept connection that the server closes costs nothing") {
  const auto server = plain_server{};
  add("a", server.port());
  open();
  constexpr auto response
    = std::string_view{"HTTP/1.1 200 OK\r\nDate: D\r\nContent-Length: 0\r\n\r\n"};
  const auto client = connect();
  for (auto i = 0; i < 5; ++i) {
    REQUIRE(client.send("POST /a/ HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n"));
    const auto accepted = server.accept();
    read_head(accepted);
    REQUIRE(accepted.send(response));
    CHECK(client.receive(response.size()) == response);
  }
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a kept connection that ends does not move its client") {
  const auto server = plain_server{};
  add("a", server.port());
  add("a", start_server("two"));
  rules.groups["a"].servers[1].backup = true;
  open();
  const auto client = connect();
  REQUIRE(client.send(ask("/a/", "")));
  {
    const auto kept = server.accept();
    read_head(kept);
    REQUIRE(kept.send("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"));
    read_head(client);
    REQUIRE(client.send(ask("/a/")));
    read_head(kept);
  }
  const auto again = server.accept();
  read_head(again);
  REQUIRE(again.send("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nsame"));
  CHECK(client.receive_all().ends_with("same"));
}

TEST_CASE_FIXTURE(front_fixture, "proxy_port: a server that takes too long gets 504") {
  const auto server = plain_server{};
  add("a", server.port());
  rules.groups["a"].read_deadline = 300ms;
  open();
  CHECK(exchange(post("/a/", "x")).starts_with("HTTP/1.1 504 Gateway Timeout\r\n"));
  CHECK(exchange(ask("/a/")).starts_with("HTTP/1.1 504 Gateway Timeout\r\n"));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a client that takes long is no failure of the server") {
  const auto server = plain_server{};
  add("a", server.port());
  rules.groups["a"].read_deadline = 1s;
  open();
  const auto body = std::string(std::size_t{32} << 20, 'x'); // More than sockets buffer.
  const auto response = "HTTP/1.1 200 OK\r\nContent-Length: "
                        + std::to_string(body.size()) + "\r\n\r\n" + body;
  const auto client = connect();
  REQUIRE(client.send("POST /a/ HTTP/1.1\r\nHost: a\r\nConnection: close\r\n"
                      "Content-Length: 2\r\n\r\na"));
  const auto accepted = server.accept();
  read_head(accepted);
  std::this_thread::sleep_for(2s); // Longer than `read_deadline`.
  REQUIRE(client.send("b"));
  CHECK(accepted.receive(2) == "ab");
  auto sender = std::jthread{[&] { REQUIRE(accepted.send(response)); }};
  std::this_thread::sleep_for(2s);
  CHECK(client.receive_all().ends_with("\r\n\r\n" + body));
}

TEST_CASE_FIXTURE(front_fixture, "proxy_port: an upgrade makes a tunnel") {
  const auto server = plain_server{};
  add("a", server.port());
  open();
  const auto client = connect();
  REQUIRE(client.send(ask("/a/", "Connection: upgrade\r\nUpgrade: websocket\r\n")));
  const auto accepted = server.accept();
  CHECK(says(read_head(accepted), "Upgrade: websocket\r\n"));
  REQUIRE(accepted.send(
    "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\nhi"));
  CHECK(says(read_head(client), "HTTP/1.1 101 "));
  CHECK(client.receive(2) == "hi");
  REQUIRE(client.send("GET no more\r\n"));
  CHECK(accepted.receive(13) == "GET no more\r\n");
  REQUIRE(accepted.send(std::string_view{"\0\1", 2}));
  CHECK(client.receive(2) == std::string_view{"\0\1", 2});
  client.half_close();
  CHECK(accepted.receive_all().empty());
  REQUIRE(accepted.send("bye"));
  accepted.half_close();
  CHECK(client.receive_all() == "bye");
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a request whose client is gone is given up") {
  const auto server = plain_server{};
  add("a", server.port());
  open();
  auto client = connect();
  REQUIRE(client.send(ask("/a/")));
  const auto accepted = server.accept();
  read_head(accepted);
  REQUIRE(accepted.send("HTTP/1.1 200 OK\r\n\r\n"));
  read_head(client);
  client.reset();
  while (accepted.send(std::string(100'000, 'x'))) {
  }
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a client that leaves before the response makes room") {
  const auto server = plain_server{};
  add("a", server.port());
  rules.groups["a"].servers[0].requests_max = 1;
  rules.groups["a"].queue_deadline = timeout;
  open();
  auto accepted = std::vector<tcp_peer>{}; // They stay open, without a response.
  for (auto i = 0; i < 3; ++i) {
    const auto client = connect();
    REQUIRE(client.send(ask("/a/" + std::to_string(i))));
    accepted.push_back(server.accept());
    CHECK(read_head(accepted.back()).starts_with("GET /a/" + std::to_string(i)));
  }
}

TEST_CASE_FIXTURE(front_fixture, "proxy_port: HTTP/2 announces its limit of streams") {
  open({.http2_streams_max = 7});
  const auto client = connect();
  REQUIRE(client.send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
  const auto settings
    = client.receive(static_cast<unsigned char>(client.receive(9).at(2)));
  CHECK(says(settings, {"\0\3\0\0\0\7", 6}));
}

} // namespace
} // namespace troupe::router
