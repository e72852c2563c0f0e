// tests/integration/front/front_import_test.py compares what routes do with nginx itself.
#include "actors/base/text.hpp"
#include "router/front/import/translate.hpp"
#include "router/front/import/values.hpp"
#include "router/front/routes/front_file.hpp"
#include "tests/router/front/import/reports.hpp"
#include "tests/support/fuzz.hpp"

#include <algorithm>
#include <array>

#include <doctest/doctest.h>

namespace troupe::router::front::nginx::test {
namespace {

std::size_t directive_count(const directive& block) {
  auto result = std::size_t{0};
  if (!is_among(block.name, "map types geo split_clients"))
    for (const auto& x : block.children)
      result += 1 + directive_count(*x);
  return result;
}

} // namespace

TEST_CASE("nginx import: the hidden defaults of nginx are written out") {
  CHECK(
    report_of(
      "server {\nserver_name localhost;\nlocation / {\nproxy_pass http://a:81/v1/;\n}}")
    == R"(# Settings for troupe.toml:
#   [front]
#   listen = "0.0.0.0:80"
#   header_max = "32 KiB"
#   header_line_max = "8 KiB"
#   strict_heads = true

[groups.a-81] # n:4
servers = ["a:81"]
connect_deadline = "1 min"
kept_connections_max = 0

[[sites]] # n:1
hosts = ["localhost"]
default = true
ports = ["http"]
like_nginx = true
normalize_go_to = false
field_names = "plain"

[[sites.routes]] # n:1
first = true
prefix = "/"
methods = ["TRACE"]
status = 405

[[sites.routes]] # n:1
first = true
prefix = "/"
when = {"{method}" = "[^A-Z_-]"}
status = 400

[[sites.routes]] # n:3
prefix = "/"
group = "a-81"
new_prefix = "/v1/"
body_max = "1 MiB"
cookie_path = false
gzip = false
rewrite_redirects = {"http://a:81/v1/" = "/"}
upgrades = []
request_fields = {Host = "a:81"}
response_fields = {Server = ""}
n:1: server: kept
n:2: server_name: kept
n:3: location: kept
n:4: proxy_pass: differs: servers get HTTP/1.1, as with `proxy_http_version 1.1`; )"
       "the new URL may be percent-encoded in another way; a ? without a query may stay or vanish\n");
}

TEST_CASE(
  "nginx import: a file that is included twice has one verdict for each directive") {
  const auto result = translated(
    "server { location /a { include p; } location /b { include p; proxy_pass http://a; } }",
    {{"/etc/p", "proxy_set_header A b;"}});
  REQUIRE(result);
  CHECK(std::ranges::count(result->verdicts, "p:1", &verdict::place) == 1);
  CHECK(result->verdicts.size() == 7);
  CHECK(to_string(result->verdicts[3]) == "p:1: proxy_set_header: kept");
}

TEST_CASE("nginx import: a refusal closes its location, and the nested ones") {
  for (const auto* cause :
       {"unknown;",
        "auth_request /x;",
        "include missing;",
        "deny 1.2.3;",
        "listen 80;",
        "if ($ssl_client_verify != SUCCESS) { return 403; }",
        "if ($a) { deny all; }",
        "limit_except GET { unknown; }",
        "location ~ (a { deny all; }",
        "deny all x;",
        "add_header A \xD6;",
        "limit_req zone=none;",
        "if (-f /stop) { return 503; }",
        "allow ::/0; deny all;",
        "proxy_read_timeout 1ms;",
        "limit_rate 1k;",
        "set $limit_rate 1k;",
        "max_ranges 0;",
        "real_ip_header A;",
        "proxy_ssl_protocols TLSv1.3;"}) {
    const auto report = of_server(
      "error_page 503 = /b; location /b { return 204; } location /a { proxy_pass http://a; "
      "location /a/c { return 205; }"
      + std::string{cause} + "}");
    check_has(report, ": refused: ");
    check_has(report, "prefix = \"/a\"\nstatus = 503 # refused\n\n");
    check_has(report, "prefix = \"/a/c\"\nstatus = 503 # refused\n\n");
    check_has(report, "prefix = \"/b\"\nstatus = 204");
    check_lacks(report.substr(0, report.find("[[sites.routes]]")), "error_pages");
  }
}

TEST_CASE("nginx import: a refusal in a server or above closes the whole server") {
  const auto* open = "location / { return 204; }";
  for (const auto& text :
       {"server { ssl_verify_client on; " + std::string{open} + "}",
        "server { location ~ ^/(pub { deny all; } " + std::string{open} + "}",
        "server { merge_slashes off; " + std::string{open} + "}",
        "server { ssl_protocols TLSv1.3; " + std::string{open} + "}",
        "server { set_real_ip_from ::/0; " + std::string{open} + "}",
        "unknown; server { " + std::string{open} + "}"}) {
    check_has(report_of(text), "prefix = \"/\"\nstatus = 503");
    check_lacks(report_of(text), "204");
  }
  const auto beside
    = report_of("stream { server { listen 1; } } http { server { return 204; } }");
  check_has(beside, "listen: refused: it is a part of 'stream' at n:1");
  check_has(beside, "status = 204");
}

TEST_CASE("nginx import: all locations share one budget") {
  auto conditions = std::string{};
  for (auto i = 0; i < 6; ++i) {
    const auto n = std::to_string(i);
    conditions += "if ($arg_" + n + ") { set $b x$b; }";
  }
  auto doubled = std::string{"set $a x; set $b x;"};
  for (auto i = 0; i < 12; ++i)
    doubled += "set $a $a$a;";
  auto locations = std::string{};
  for (auto i = 0; i < 40; ++i)
    locations += "location /" + std::to_string(i) + " { return 204; }";
  check_has(
    of_server(doubled + conditions + "add_header A $a$b;" + locations), "too many cases");
}

TEST_CASE("nginx import: the text of a user stays text") {
  check_has(
    of_server(R"(return 200 "{host} \"'\n$host";)"), R"(text = "{{host} \"'\n{host}")");
  check_lacks(report_of("server { listen '80\n[a]'; 'b\n\x1b' c; }"), "\x1b");
}

TEST_CASE("nginx import: damaged files give an error, or valid routes and all verdicts") {
  const auto* sample = R"(upstream u { server a:1 weight=2; hash $uri; }
map $uri $m { default 0; /a 1; ~^/(?<n>b) $n; }
server { listen 80; server_name a .b; root /srv; if ($m) { return 302 /$m; }
location / { try_files $uri @c; error_page 404 =200 /e; allow ::1; deny all; }
location ~ ^/(d) { rewrite ^/(.*) /e?f=$1 break; proxy_pass http://u; add_header A "${host}"; }
location /g/ { alias /srv/; expires 1d; } location @c { set $h u; proxy_pass http://$h; } })";
  constexpr auto parts = std::to_array<std::string_view>(
    {"{",          "}",          ";",      "\"",       "\"\" ",
     " ",          "\\",         "$",      "${",       "$1",
     "(",          ")",          "\n",     "#",        "?",
     "=",          "include n;", "break;", "if () {}", "location = {}",
     "set '' '';", "\xFF",       "\x01"});
  auto random = random_source{1};
  auto valid_count = 0;
  for (auto i = 0; i < 300; ++i) {
    const auto text = router::test::damaged(sample, parts, random);
    INFO(text);
    const auto tree = parse(text, "/etc/n", source_with({}));
    const auto result = translated(text);
    REQUIRE(static_cast<bool>(tree) == static_cast<bool>(result));
    if (!result)
      continue;
    ++valid_count;
    CHECK(parse_front_rules(result->routes, "routes"));
    CHECK(result->verdicts.size() >= directive_count(*tree->root));
  }
  CHECK(valid_count > 100);
}

TEST_CASE("nginx import: a general difference is told only if it concerns the file") {
  const auto count
    = [](const char* text) { return translated(text)->general_differences.size(); };
  CHECK(count("server { return 301 https://a/; }") == 2);
  CHECK(count("server { return 301 /a; }") == 3);
  CHECK(count("server { absolute_redirect off; return 301 /a; }") == 2);
  CHECK(count("server { location / { proxy_pass http://a; } }") == 5);
}

} // namespace troupe::router::front::nginx::test
