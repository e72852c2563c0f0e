#include "router/http/networks_io.hpp"
#include "tests/router/front/proxy/fixture.hpp"

namespace troupe::router {
using namespace troupe::router::front;

namespace {

class one_server : public front_fixture {
public:
  one_server() { add("a", server.port()); }

  [[nodiscard]] tcp_peer sending(std::string_view request) const {
    auto result = connect();
    REQUIRE(result.send(request));
    return result;
  }

  /// Answers the next request, and returns its head.
  static std::string serve(const tcp_peer& accepted, const std::string& start = "204 ") {
    auto result = read_head(accepted);
    REQUIRE(accepted.send("HTTP/1.1 " + start + "\r\n\r\n"));
    return result;
  }

  /// Returns the head that the server gets.
  [[nodiscard]] std::string passed(std::string_view request) const {
    const auto client = sending(request);
    return serve(server.accept(), "204 \r\nConnection: close");
  }

  plain_server server;
};

TEST_CASE_FIXTURE(one_server, "front_exchange: a login stays with its client") {
  const auto* login = "";
  const auto* response = "204 ";
  SUBCASE("after credentials") { login = "Authorization: Negotiate abc\r\n"; }
  SUBCASE("after a challenge") {
    response = "401 \r\nWWW-Authenticate: NTLM\r\nContent-Length: 0";
  }
  open();
  const auto owner = sending(ask("/a/", login));
  const auto own = server.accept();
  serve(own, response);
  read_head(owner);
  for (auto i = 0; i < 2; ++i) {
    CHECK(says(passed(ask("/a/other")), "/a/other"));
    REQUIRE(owner.send(ask("/a/own", "")));
    CHECK(says(serve(own), "/a/own"));
    read_head(owner);
  }
  owner.half_close();
  CHECK(own.receive_all().empty());
}

TEST_CASE_FIXTURE(one_server, "front_exchange: a login keeps its server") {
  rules.groups["a"].servers.clear();
  for (const auto* name : {"1", "2"})
    rules.groups["a"].servers.push_back({.address = {"127.0.0.1", start_server(name)}});
  open();
  const auto answers
    = exchange(ask("/a/", "Authorization: NTLM abc\r\n") + ask("/a/", "") + ask("/a/"));
  CHECK(says(answers, "1/a/") != says(answers, "2/a/"));
}

TEST_CASE_FIXTURE(one_server, "front_exchange: some connections keep no login") {
  auto& kept_max = rules.groups["a"].kept_connections_max;
  SUBCASE("those of proxies") { open({.trusted_proxies = {"127.0.0.1"}}); }
  SUBCASE("those of a group that keeps none") {
    kept_max = 0;
    open();
  }
  const auto client = sending(ask("/a/", "Authorization: NTLM abc\r\n") + ask("/a/next"));
  const auto accepted = server.accept();
  CHECK(says(serve(accepted), "Connection: close") == (kept_max == 0));
  CHECK(read_head(accepted).empty());
}

TEST_CASE_FIXTURE(
  one_server, "front_exchange: a POST gets a tunnel that can be half closed") {
  rules.routes.back().upgrades = {"tcp"};
  SUBCASE("with buffers") { rules.routes.back().buffer_request = true; }
  SUBCASE("without") {}
  open();
  const auto client = sending(
    "POST /a/ HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: h2c, tcp\r\n"
    "Content-Length: 2\r\n\r\n{}");
  const auto accepted = server.accept();
  REQUIRE(says(
    serve(accepted, "101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp"),
    "Upgrade: tcp\r\n"));
  CHECK(says(read_head(client), "Upgrade: tcp\r\n"));
  REQUIRE(client.send("input"));
  client.half_close();
  CHECK(accepted.receive_all() == "{}input");
  REQUIRE(accepted.send("output"));
  accepted.half_close();
  CHECK(client.receive_all() == "output");
}

TEST_CASE_FIXTURE(
  one_server, "front_exchange: a server switches only to what was offered") {
  open();
  for (const auto* named :
       {"", "\r\nUpgrade: h2c", "\r\nUpgrade: websocket, h2c",
        "\r\nUpgrade: websocket\r\nUpgrade: h2c"}) {
    const auto client
      = sending(ask("/a/", "Connection: upgrade\r\nUpgrade: websocket\r\n"));
    const auto accepted = server.accept();
    serve(accepted, std::string{"101 \r\nConnection: upgrade"} + named);
    REQUIRE(says(read_head(client), " 502 "));
    CHECK(accepted.receive_all().empty());
  }
  CHECK(listening->servers()[0].failed == 0);
}

TEST_CASE_FIXTURE(one_server, "front_exchange: a route chooses the names of fields") {
  for (const auto rule :
       {field_name_rule::any, field_name_rule::underscores, field_name_rule::plain}) {
    rules.routes.back().field_names = rule;
    open();
    const auto head = passed(ask("/a/", "A-1: x\r\nB_2: x\r\nC.3: x\r\n"));
    CHECK(says(head, "A-1"));
    CHECK(says(head, "B_2") == (rule != field_name_rule::plain));
    CHECK(says(head, "C.3") == (rule == field_name_rule::any));
  }
}

TEST_CASE_FIXTURE(
  one_server, "front_exchange: the named field has the client's address") {
  const auto client_is = [&](std::string_view fields, const std::string& address) {
    CAPTURE(fields);
    CHECK(says(passed(ask("/a/", fields)), "X-Real-IP: " + address + "\r\n"));
  };
  auto config
    = front::config{.trusted_proxies = {"127.0.0.0/8"}, .real_ip_field = "X-Real-IP"};
  open(config);
  client_is("X-Real-IP: 192.0.2.1\r\nX-Forwarded-For: 10.1.1.1\r\n", "192.0.2.1");
  client_is("X-Forwarded-For: 10.1.1.1\r\n", "127.0.0.1");
  client_is("X-Real-IP: 10.1.1.1 127.0.0.2\r\nX-Real-IP: 10.2.2.2\r\n", "127.0.0.2");
  client_is("X-Real-IP: 010..1.1:80,\r\n", "10.0.1.1");
  client_is("X-Real-IP: [2001:DB8:0::1]:80\r\n", "2001:db8::1");
  client_is("X-Real-IP: ::ffff:a01:101\r\n", "::ffff:10.1.1.1");
  CHECK(network_of("::ffff:10.1.1.1") == "10.1.1.1");
  for (const auto* x : {"10.1.1.1:0", "10.1.1.256", "[::1]", "fe80::1%1", ",10.1.1.1"})
    client_is("X-Real-IP: " + std::string{x} + "\r\n", "127.0.0.1");
  config.real_ip_field = "X-Forwarded-For";
  config.real_ip_recursive = true;
  open(config);
  client_is(
    "X-Forwarded-For: 10.2.2.2, 10.1.1.1\r\nX-Forwarded-For: 127.0.0.2\r\n", "10.1.1.1");
  client_is("X-Forwarded-For: 10.1.1.1, x, 127.0.0.2\r\n", "127.0.0.2");
  config.real_ip_field = "proxy_protocol";
  open(config);
  client_is("proxy_protocol: 10.1.1.1\r\nX-Real-IP: 10.1.1.1\r\n", "127.0.0.1");
}

TEST_CASE_FIXTURE(
  front_fixture, "front_exchange: a proxy names the scheme only if it may") {
  add("a", start_server("one"));
  rules.routes.back().https_only = true;
  for (const auto may : {true, false}) {
    open({.trusted_proxies = {"127.0.0.1"}, .trust_forwarded_proto = may});
    CHECK(
      says(
        exchange(ask("/a/", "X-Forwarded-Proto: https\r\nConnection: close\r\n")),
        "one/a/")
      == may);
  }
}

TEST_CASE_FIXTURE(one_server, "front_exchange: some requests reach no server") {
  open({.header_line_max = kib(1)});
  const auto status_of
    = [&](const std::string& x) { return read_head(sending(x)).substr(9, 3); };
  const auto rest = std::string{" /a/ HTTP/1.1\r\nHost: a\r\nMax-Forwards: "};
  CHECK(status_of("OPTIONS" + rest + "0\r\n\r\n") == "200");
  CHECK(status_of("TRACE" + rest + "0\r\n\r\n") == "501");
  CHECK(status_of("CONNECT" + rest + "1\r\n\r\n") == "405");
  CHECK(status_of(ask("/a/", "Authorization: a\r\nauthorization: b\r\n")) == "400");
  CHECK(status_of(ask("/a/", "X: " + std::string(1'020, 'x') + "\r\n")) == "400");
  CHECK(status_of(ask("/a/" + std::string(1'020, 'x'))) == "414");
  const auto head = passed("OPTIONS" + rest + "1\r\n\r\n");
  CHECK(says(head, "Max-Forwards: 0\r\n"));
  CHECK_FALSE(says(head, "Max-Forwards: 1"));
  CHECK(says(passed("GET" + rest + "0\r\n\r\n"), "Max-Forwards: 0\r\n"));
}

TEST_CASE_FIXTURE(one_server, "front_exchange: rare but valid messages pass") {
  open();
  constexpr auto body = "Transfer-Encoding: chunked\r\n\r\n2 \t;a=b\r\nhi\r\n0";
  const auto client = sending(
    std::string{"POST /a/ HTTP/1.2\r\nHost: a\r\nConnection: close\r\n"} + body
    + "\r\n\r\n");
  auto fields = std::string{};
  for (auto i = 0; i < 250; ++i)
    fields += "X: y\r\n";
  const auto accepted = server.accept();
  CHECK(serve(accepted, "200 \r\n" + fields + body).starts_with("POST /a/ HTTP/1.1\r\n"));
  CHECK(read_head(accepted) == "2\r\nhi\r\n0\r\n\r\n");
  CHECK(says(read_head(client), fields));
  CHECK(client.receive_all() == "2\r\nhi\r\n0\r\n\r\n");
}

TEST_CASE_FIXTURE(
  one_server, "front_exchange: a 304 has the tag of the compressed page") {
  rules.routes.back().gzip = true;
  open();
  for (const std::string tag : {"W/\"v1\"", "\"v1\""}) {
    const auto client
      = sending(ask("/a/", "Accept-Encoding: gzip\r\nIf-None-Match: " + tag + "\r\n"));
    serve(server.accept(), "304 \r\nETag: \"v1\"\r\nConnection: close");
    const auto head = read_head(client);
    CHECK(says(head, "ETag: " + tag));
    CHECK(says(head, "Vary: Accept-Encoding") == tag.starts_with("W/"));
  }
}

TEST_CASE_FIXTURE(one_server, "front_exchange: strict_heads refuses odd hosts and tabs") {
  const auto is_refused = [&](const std::string& url, const std::string& host) {
    return says(
      read_head(sending("GET " + url + "/ HTTP/1.1\r\nHost: " + host + "\r\n\r\n")),
      " 400 ");
  };
  for (const auto is_strict : {false, true}) {
    open({.strict_heads = is_strict});
    for (const auto* host :
         {"a..b", ".", "", "a\t", "a\r\nX:\ty", "a\r\nIf-Range: 1\r\nif-range: 1"})
      CHECK(is_refused("", host) == is_strict);
    CHECK(is_refused("http://a", "b") == is_strict);
    CHECK(is_refused("http://a_b", "a_b") == is_strict);
    CHECK_FALSE(is_refused("http://A.b:80", "A.b:80"));
    CHECK_FALSE(is_refused("", "a_b.\r\nX: y\tz"));
    CHECK_FALSE(is_refused("http://[::1]:80", "[::1]:80"));
  }
}

} // namespace
} // namespace troupe::router
