#include "router/front/proxy/tls_client_io.hpp"
#include "tests/router/front/proxy/fixture.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <openssl/ssl.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a cookie binds clients to their server while it is up") {
  add("a", start_server("one"));
  add("a", start_server("two"));
  rules.groups["a"].sticky_cookie = "route";
  open();
  const auto first = exchange(ask("/a/"));
  const auto mine = std::string{says(first, "one/a/ ") ? "one" : "two"};
  const auto begin = first.find("Set-Cookie: ") + 12;
  const auto cookie = first.substr(begin, first.find(';', begin) - begin);
  CHECK(cookie.starts_with("route="));
  const auto fields = "Connection: close\r\nCookie: x=y; " + cookie + "\r\n";
  for (auto i = 0; i < 6; ++i) {
    const auto answer = exchange(ask("/a/", fields));
    CHECK(says(answer, mine + "/a/ "));
    CHECK_FALSE(says(answer, "Set-Cookie"));
  }
  servers[mine == "one" ? 0 : 1]->listening.reset();
  const auto moved = exchange(ask("/a/", fields));
  CHECK(says(moved, (mine == "one" ? "two" : "one") + std::string{"/a/ "}));
  CHECK(says(moved, "Set-Cookie: route="));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: requests wait while the servers have no room") {
  const auto server = plain_server{};
  add("a", server.port());
  rules.groups["a"].servers[0].requests_max = 1;
  open();
  constexpr auto response
    = std::string_view{"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"};
  const auto one = connect();
  REQUIRE(one.send(ask("/a/1")));
  const auto accepted = server.accept();
  CHECK(read_head(accepted).starts_with("GET /a/1 "));
  const auto two = connect();
  REQUIRE(two.send(ask("/a/2")));
  CHECK(says(exchange(ask("/c/")), " 404 ")); // So the front has seen the second request.
  REQUIRE(accepted.send(response));
  CHECK(read_head(accepted).starts_with("GET /a/2 "));
  REQUIRE(accepted.send(response));
  CHECK(one.receive_all().starts_with("HTTP/1.1 200 OK\r\n"));
  CHECK(two.receive_all().starts_with("HTTP/1.1 200 OK\r\n"));
  rules.groups["a"].queue_max = 0;
  open();
  const auto three = connect();
  REQUIRE(three.send(ask("/a/3")));
  const auto again = server.accept();
  read_head(again);
  CHECK(says(exchange(ask("/a/")), " 503 "));
}

TEST_CASE_FIXTURE(
  front_fixture,
  "proxy_port: a failed probe takes a server out before it costs requests") {
  const auto broken = plain_server{};
  add("a", broken.port());
  add("a", start_server("two"));
  auto& group = rules.groups["a"];
  group.probe = probe_kind::http;
  group.probe_path = "/alive";
  group.probe_interval = 100ms;
  group.probe_fails = 1;
  open();
  const auto probed = broken.accept();
  CHECK(read_head(probed).starts_with("GET /alive HTTP/1.1\r\nHost: "));
  CHECK(listening->servers()[0].state == "ready");
  REQUIRE(probed.send("HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"));
  auto& up = metrics.make_gauge(
    "troupe_router_front_server_up",
    "0 while a server is avoided because it is down, otherwise 1.",
    {{"group", "a"}, {"server", "127.0.0.1:" + std::to_string(broken.port())}});
  while (up.value() != 0)
    std::this_thread::sleep_for(1ms);
  for (auto i = 0; i < 4; ++i)
    CHECK(says(exchange(post("/a/", "x")), "two/a/ x"));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a server that another front suspects is probed") {
  const auto port = [] { return plain_server{}.port(); }(); // Nobody listens any more.
  add("a", port);
  add("a", start_server("two"));
  open();
  const auto state_of
    = [&](std::size_t server) { return listening->servers()[server].state; };
  listening->suspect(rules.groups["a"].servers[0].name());
  listening->suspect(rules.groups["a"].servers[1].name());
  while (state_of(0) != "down")
    std::this_thread::sleep_for(1ms);
  CHECK(state_of(1) == "ready");
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: rules change without closing a connection") {
  const auto server = plain_server{};
  add("a", server.port());
  open();
  const auto tunnel = connect();
  REQUIRE(tunnel.send(ask("/a/", "Connection: upgrade\r\nUpgrade: websocket\r\n")));
  const auto accepted = server.accept();
  read_head(accepted);
  REQUIRE(accepted.send(
    "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n"));
  read_head(tunnel);
  const auto client = connect();
  REQUIRE(client.send(ask("/b/", "")));
  CHECK(read_head(client).starts_with("HTTP/1.1 404 "));
  rules.groups.clear();
  rules.routes.clear();
  add("b", start_server("two"));
  auto checked = check_rules(rules);
  REQUIRE(checked);
  listening->change(std::move(*checked));
  REQUIRE(client.send(ask("/b/") + ask("/a/")));
  CHECK(says(client.receive_all(), "two/b/ "));
  REQUIRE(tunnel.send("ping"));
  CHECK(accepted.receive(4) == "ping");
  REQUIRE(accepted.send("pong"));
  CHECK(tunnel.receive(4) == "pong");
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: files come from their folder and nowhere else") {
  auto name = (std::filesystem::temp_directory_path() / "front-XXXXXX").string();
  REQUIRE(::mkdtemp(name.data()) != nullptr);
  const auto above = std::filesystem::path{name};
  std::filesystem::create_directories(above / "public/images");
  std::ofstream{above / "secret"} << "secret";
  std::ofstream{above / "public/page"} << "page";
  add("a", start_server("one"));
  rules.routes.back().location = "/a";
  rules.routes.back().new_prefix = "/new/";
  auto& files = rules.routes.emplace_back();
  files.location = "/static";
  files.directory = above / "public";
  open();
  CHECK(exchange(ask("/static/page")).ends_with("\r\n\r\npage"));
  CHECK(says(exchange(ask("/static/images?a")), "Location: /static/images/?a\r\n"));
  // Browsers would take two slashes for the beginning of a host.
  CHECK(says(exchange(ask("//b/..%2fstatic/images")), "Location: /static/images/"));
  CHECK(says(exchange(ask("/static../secret")), " 404 "));
  CHECK(says(exchange(ask("/static..")), " 404 "));
  CHECK(says(exchange(ask("/a../x")), " 404 "));
  std::filesystem::remove_all(above);
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: a server that is removed leaves no metrics") {
  add("a", start_server("one"));
  add("a", start_server("two"));
  open();
  CHECK(says(exchange(ask("/a/")), " 200 "));
  const auto servers_measured = [this] {
    auto result = std::size_t{0};
    for (const auto& family : metrics.snapshot())
      if (family.name.starts_with("troupe_router_front_server_"))
        result = std::max(result, family.samples.size());
    return result;
  };
  CHECK(servers_measured() == 2);
  rules.groups["a"].servers.pop_back();
  listening->change(*check_rules(rules));
  const auto until = std::chrono::steady_clock::now() + timeout;
  while (servers_measured() > 1 && std::chrono::steady_clock::now() < until)
    CHECK(says(exchange(ask("/a/")), " 200 "));
  CHECK(servers_measured() == 1);
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: servers read the path that has decided about the route") {
  add("a", start_server("one"));
  open();
  CHECK(says(exchange(ask("/b/..%2fa/x%2Fy?z")), "one/a/x/y "));
  CHECK(says(exchange(ask("/a/x%2Fy")), "one/a/x%2Fy "));
  CHECK(says(exchange(ask("/b/../a/x")), "one/a/x "));
  CHECK(says(exchange(ask("/a/..;/b")), " 400 "));
  CHECK(says(exchange(ask("/b#/../a/")), " 400 "));
}

TEST_CASE_FIXTURE(
  front_fixture, "proxy_port: IPv4 clients keep their address on a port for IPv6") {
  const auto server = plain_server{};
  add("a", server.port());
  open({.listen = {"::", 0}});
  const auto client = connect();
  REQUIRE(client.send(ask("/a/")));
  CHECK(says(read_head(server.accept()), "X-Forwarded-For: 127.0.0.1\r\n"));
}

TEST_CASE("front groups: the same authorities can have different depths") {
  auto kept = std::vector<std::shared_ptr<const tls_client>>{};
  for (const auto depth : {0U, 2U}) {
    auto config = group_config{};
    config.tls = true;
    config.tls_verify_depth = depth;
    kept.push_back(*tls_client::of(config));
    auto* session = kept.back()->begin("a.test", {});
    CHECK(SSL_get_verify_depth(session) == static_cast<int>(depth));
    SSL_free(session);
  }
}

} // namespace
} // namespace troupe::router
