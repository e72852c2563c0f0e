// tests/integration/front_import_test.py compares what routes do with nginx itself.
#include "actors/base/text.hpp"
#include "router/front/import/translate.hpp"
#include "router/front/import/values.hpp"
#include "router/front/routes/front_file.hpp"
#include "tests/router/front/import/files.hpp"
#include "tests/support/fuzz.hpp"

#include <algorithm>
#include <array>

#include <doctest/doctest.h>

namespace troupe::router::front::nginx::test {
namespace {

expected<translation> translated(const std::string& text, const file_texts& files = {}) {
  return translate(
    text, "/etc/n", {.files = source_with(files), .exists = [](const std::string& x) {
                       return x.starts_with("/srv");
                     }});
}

/// The routes, followed by the verdicts.
std::string report_of(const std::string& text, const file_texts& files = {}) {
  const auto result = translated(text, files);
  if (!result)
    return sentence_of(result.error());
  auto all = result->routes;
  for (const auto& x : result->verdicts)
    all += to_string(x) + "\n";
  return all;
}

std::string of_server(const std::string& text) {
  return report_of("server {" + text + "}");
}

void check_has(const std::string& report, std::string_view part, bool wanted = true) {
  INFO(report);
  INFO(part);
  CHECK((report.find(part) != std::string::npos) == wanted);
}

void check_lacks(const std::string& report, std::string_view part) {
  check_has(report, part, false);
}

std::size_t route_count(const std::string& text) {
  const auto result = translated(text);
  REQUIRE(result);
  REQUIRE(
    std::ranges::count(result->verdicts, verdict_kind::refused, &verdict::kind) == 0);
  const auto marked = replace_all(result->routes, "[[sites.routes]]", "\1");
  return std::ranges::count(marked, '\1');
}

std::size_t directive_count(const directive& block) {
  auto result = std::size_t{0};
  if (!is_among(block.name, "map types geo split_clients"))
    for (const auto& x : block.children)
      result += 1 + directive_count(*x);
  return result;
}

} // namespace

TEST_CASE(
  "nginx import: a cache is translated unless it could send what nginx would not") {
  const auto with = [](const std::string& lines) {
    return of_server("proxy_cache a; location / {proxy_pass http://a:81;" + lines + "}");
  };
  const auto timed
    = with("proxy_cache_valid 5m; proxy_cache_valid 404 5m; proxy_cache_valid 410 1m;"
           "proxy_cache_use_stale error timeout; proxy_cache_key $host$request_uri;");
  check_has(timed, "for = \"1 min\"");
  check_has(timed, R"("1 min" instead of "5 min")");
  check_has(timed, "statuses = [200, 301, 302, 404, 410]");
  check_has(with("proxy_cache_valid any 1m;"), "statuses = \"any\"");
  check_lacks(with("proxy_cache_valid 404 0; proxy_cache_valid any 1m;"), "statuses");
  check_has(timed, "stale_if_error = \"10 min\"");
  check_has(with(""), "with_cookies = true");
  for (const auto* lines :
       {"proxy_cache off;", "proxy_buffering off;", "proxy_no_cache $cookie_a;",
        "proxy_cache_key $host$uri$cookie_a;", "proxy_ignore_headers Cache-Control;"})
    check_lacks(with(lines), "cache = ");
}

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

TEST_CASE(
  "nginx import: a refused upstream or map closes only the locations that use it") {
  const auto report = report_of(
    "upstream u { server a route=1; } map $uri $m { ~(a 1; } geo $g { default 1; }"
    "server { location /u { proxy_pass http://u; } location /m { return 200 $m; }"
    "location /g { return 200 $g; } location / { return 204; } }");
  for (const auto* path : {"/u", "/m", "/g"})
    check_has(report, "prefix = \"" + std::string{path} + "\"\nstatus = 503");
  check_has(report, "status = 204");
  check_lacks(report, "[groups");
}

TEST_CASE("nginx import: a server for one address does not become public") {
  const auto report
    = report_of("server { listen 127.0.0.1:80; server_name in; return 204; }"
                "server { listen 80; return 205; }");
  check_has(report, "listen: refused");
  check_lacks(report, "204");
  check_has(report, "[[sites]] # n:1\ndefault = true");
}

TEST_CASE("nginx import: a server that gets no requests does not become the default") {
  const auto report = report_of("server { return 204; }\nserver { return 205; }");
  check_has(report, "n:2: server: differs: it is left out");
  check_lacks(report, "205");
}

TEST_CASE("nginx import: the first entry of allow and deny decides") {
  const auto lists
    = [](const std::string& text) { return of_server("root /srv; " + text); };
  check_has(
    lists("deny 10.0.0.1; allow 10.0.0.9/8; deny 10.1.0.0/16; deny all; allow ::1;"),
    "allow = [\"10.0.0.0/8\"]\ndeny = [\"10.0.0.1\", \"all\"]\n");
  check_has(lists("allow 10.0.0.1; deny 10.0.0.0/8;"), R"(allow = ["10.0.0.1", "all"])");
  check_lacks(lists("allow 10.0.0.1;"), "allow = ");
  check_lacks(lists("deny all; return 204;"), "deny = ");
}

TEST_CASE("nginx import: a block with own fields inherits none") {
  const auto report
    = of_server("add_header A 1; location /a { return 204; } location /b { return 204; }"
                "location /c { add_header B 2; return 204; }");
  check_has(report, "add_success_fields = {A = \"1\"}\n\n[[sites.routes]]");
  check_has(report, "add_success_fields = {A = [], B = \"2\"}");
}

TEST_CASE("nginx import: conditions that decide nothing cause no routes") {
  auto text = std::string{"set $bad 0;"};
  for (auto i = 0; i < 40; ++i)
    text += "if ($http_a ~ x" + std::to_string(i) + ") { set $bad 1; }";
  const auto report
    = of_server(text + "if ($bad) { return 403; } location / { return 204; }");
  check_lacks(report, "refused");
  check_has(report, R"(when = {"{field.a}" = "(*PCRE)x39"})");
  check_has(report, "prefix = \"/\"\nstatus = 204");
  check_has(
    of_server("set $a 1; if ($arg_b = c) { set $a 0; } if ($a) { return 403; }"),
    "again = true\nprefix = \"/\"\nunless = {\"{argument.b}\" = '(*PCRE)^c\\z'}\nstatus = 403");
}

TEST_CASE("nginx import: variables and conditions without end are refused") {
  check_has(report_of("map $a $a { default $a; } server { return 200 $a; }"), "refused");
  auto doubled = std::string{"set $a x;"};
  auto branches = std::string{};
  for (auto i = 0; i < 40; ++i) {
    doubled += "set $a $a$a;";
    branches += "if ($arg_" + std::to_string(i) + ") { rewrite ^ /a; }";
  }
  check_has(of_server(doubled + "return 200 $a;"), "refused");
  check_has(of_server("location / {" + branches + "}"), "more than 1,000 ways");
}

TEST_CASE("nginx import: the groups of a host are not taken for empty") {
  for (const auto* use :
       {"location / { root /srv/$1; }", "set $a $1; location / { root /srv/$a; }",
        "if ($1 = a) { return 403; }", "if ($arg_a) { set $n b; } return 200 $n;"})
    check_has(
      of_server(R"(server_name ~^(?<n>.+)\.t$;)" + std::string{use}), ": refused: ");
}

TEST_CASE("nginx import: a variable whose value depends on the way is refused") {
  const auto guard = std::string{"location /b { if ($d) { return 403; } return 204; }"};
  for (const auto* text :
       {"set $d 0; if ($uri ~ ^/old/) { set $d 1; } rewrite ^/old/(.*) /b/$1;",
        "set $d $arg_d; location /a { rewrite ^ /b? last; }",
        "set $d 0; location /a { set $d 1; rewrite ^ /b last; }",
        "set $d 1; if ($http_x != k) { break; } set $d 0;",
        "set $d 1; rewrite ^/a /b last; set $d 0;"})
    check_has(of_server(text + guard), "status = 503 # refused");
  check_has(
    of_server("location /a { set $d 1; try_files $uri /b; }"
              "location /b { if ($arg_d) { set $d 1; } if ($d) { return 403; } }"),
    "may come from another location");
  for (const auto* text :
       {"set $d $http_x; rewrite ^/a /b last;", "set $d 1; location /a { set $d 0; }"})
    check_lacks(of_server(text + guard), "refused");
}

TEST_CASE("nginx import: the last map for a variable counts") {
  check_has(
    report_of("map $uri $m { default a; } map $uri $m { default b; }"
              "server { return 200 $m; }"),
    "default = \"b\"");
}

TEST_CASE("nginx import: a step of a file that is included again keeps its place") {
  check_has(
    report_of(
      "server { root /srv; location /a/ { include g; }"
      "location /b/ { if (!-e $request_filename) { return 404; } include g; } }",
      {{"/etc/g", "if ($http_x != k) { return 403; }"}}),
    "prefix = \"/b/\"\nstatus = 503");
}

TEST_CASE("nginx import: the hosts of a refused name reach no other server") {
  const auto report = report_of(
    "server { return 204; } server { server_name ~^(wwwa$; deny all; }"
    "server { server_name ~a; return 205; } server { server_name b; return 206; }"
    "server { listen 81; return 207; }");
  check_lacks(report, "status = 204");
  check_lacks(report, "status = 205");
  check_has(report, "status = 206");
  check_has(report, "status = 207");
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

TEST_CASE("nginx import: TLS without a certificate or its key is refused") {
  check_has(
    of_server("listen 443 ssl; ssl_certificate a;"), "ssl_certificate: refused: add");
  check_has(of_server("listen 443 ssl;"), "listen: refused: no server of this port");
  check_has(
    of_server("server_name shop.test\nssl_certificate shop.crt;"),
    "server_name: refused: is a ; missing before ssl_certificate?");
  check_lacks(
    report_of("server { listen 443 ssl; ssl_certificate a; ssl_certificate_key b; }"
              "server { listen 443; server_name a my_app mail.test b; }"),
    "refused");
}

TEST_CASE("nginx import: the node does not write into the log of nginx") {
  check_has(of_server("access_log /var/a.log;"), "access_log = \"front-access.log\"");
}

TEST_CASE("nginx import: the text of a user stays text") {
  check_has(
    of_server(R"(return 200 "{host} \"'\n$host";)"), R"(text = "{{host} \"'\n{host}")");
  check_lacks(report_of("server { listen '80\n[a]'; 'b\n\x1b' c; }"), "\x1b");
}

TEST_CASE("nginx import: settings of the node are a comment") {
  check_has(
    report_of("keepalive_timeout 65; set_real_ip_from 10.0.0.0/8; server { listen 80;"
              "listen [::]:80; listen 443 ssl http2; return 204; }"),
    "#   listen = \"0.0.0.0:80\"\n#   more_listen = [\"[::]:80\"]\n"
    "#   tls_listen = \"0.0.0.0:443\"\n#   http2 = true\n"
    "#   trusted_proxies = [\"10.0.0.0/8\"]\n#   real_ip_field = \"X-Real-IP\"\n"
    "#   real_ip_recursive = false\n#   trust_forwarded_proto = false\n#   idle_max = \"65 s\"\n");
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

TEST_CASE("nginx import: the entries of a map cause no routes") {
  auto rows = std::string{};
  for (auto i = 0; i < 5'000; ++i)
    rows += "/old" + std::to_string(i) + " /new" + std::to_string(i) + ";\n";
  auto sites = std::string{};
  for (auto i = 0; i < 100; ++i)
    sites += "server { server_name s" + std::to_string(i)
             + "; if ($to) { return 301 $to; } }";
  // Each has two for methods, the redirect, and one for all other requests.
  CHECK(route_count("map $uri $to {" + rows + "}" + sites) == 400);
}

TEST_CASE("nginx import: an if that only has settings causes one route") {
  auto text = std::string{};
  for (auto i = 0; i < 40; ++i)
    text += replace_all("if ($arg_N) { expires N; }", "N", std::to_string(i));
  CHECK(route_count("server { location / {" + text + "} }") == 43);
}

TEST_CASE("nginx import: many if that add to a variable cause no routes") {
  auto text = std::string{"set $a '';"};
  for (auto i = 0; i < 40; ++i)
    text += replace_all("if ($arg_N) { set $a $a-N; }", "N", std::to_string(i));
  CHECK(route_count("server { location / {" + text + "return 200 $a; } }") == 3);
}

TEST_CASE("nginx import: a map keeps its first value only if a step reads it") {
  const auto with = [](const std::string& text) {
    return report_of("map $uri $m { /a 1; } server {" + text + "}");
  };
  check_has(with("add_header A $m;"), "volatile = true");
  check_lacks(with("if ($m) { return 403; }"), "volatile");
  check_has(
    with(
      "if ($m = 2) { return 403; } location / { rewrite ^ /b; if ($m) { return 403; } }"),
    "refused: nginx may still have the value");
  check_has(
    with("set $a $m; location / { if ($a) { return 403; } try_files $uri /b; }"),
    "refused: nginx may still have the value");
}

TEST_CASE("nginx import: a zone becomes one named limit, with its strictest numbers") {
  const auto with = [](const std::string& text) {
    return report_of(
      "limit_req_zone $binary_remote_addr zone=z:1m rate=5r/m;"
      "limit_conn_zone $http_key zone=c:1m; server {"
      + text + "}");
  };
  check_has(with("limit_req zone=z;"), "rate = \"5/min\"\nburst = 1\nstatus = 503\n");
  check_has(with("limit_req zone=z burst=4;"), "burst = 5\ndelay_after = 1\n");
  check_has(
    with("limit_req_status 429; location /a { limit_req zone=z nodelay burst=9; }"
         "location /b { limit_req zone=z burst=2 nodelay; }"),
    "burst = 3\nstatus = 429\n");
  const auto both = with("limit_conn c 7; limit_req zone=z;");
  check_has(both, "key = \"{field.key}\"\ncount_empty = false\nactive_max = 7\n");
  check_has(both, "scope = \"cluster\"");
  check_has(both, R"(limits = ["z", "c"])");
  check_lacks(with("limit_req zone=z; limit_req_dry_run on;"), "limits");
  check_has(with("limit_req zone=z burst=x;"), "limit_req: refused");
  check_has(with("limit_conn c 0;"), "status = 503 # refused");
}

TEST_CASE("nginx import: connections are kept and upgraded only where nginx does so") {
  const auto with = [](const std::string& text) {
    return report_of(
      "map $http_upgrade $c { default upgrade; '' close; } upstream u { server a; keepalive 8; }"
      "server { proxy_http_version 1.1; location / { proxy_pass http://u;"
      + text + "} }");
  };
  check_has(with("proxy_set_header Connection '';"), "kept_connections_max = 8");
  for (const auto* text :
       {"", "proxy_set_header Connection $c;",
        "proxy_set_header Connection ''; proxy_http_version 1.0;"})
    check_has(with(text), "kept_connections_max = 0");
  check_has(
    with("proxy_set_header Connection $c; proxy_set_header Upgrade $http_upgrade;"),
    "upgrades = [\"*\"]");
  check_has(with("proxy_set_header Upgrade $http_upgrade;"), "upgrades = []");
  check_has(
    report_of(
      "map $http_upgrade $c { websocket upgrade; } server { location / { proxy_pass http://a;"
      "proxy_set_header Connection $c; proxy_set_header Upgrade $http_upgrade; } }"),
    R"(when = {"{map.c}" = "(*PCRE)(?i)upgrade"})");
}

TEST_CASE("nginx import: a server does not believe the proxies of another one") {
  const auto with = [](const std::string& text) {
    return report_of(
      "server { set_real_ip_from 10.0.0.1; } server { server_name b;" + text + "}");
  };
  for (const auto* text :
       {"allow 10.0.0.0/8; deny all;", "if ($remote_addr != ::1) { return 403; }",
        "set_real_ip_from 10.0.0.1; real_ip_recursive on; deny ::1;"})
    check_has(with(text), "refused: it needs the client's address");
  check_lacks(with("set_real_ip_from 10.0.0.1; deny ::1;"), "refused");
}

TEST_CASE("nginx import: an empty Referer is not a missing one") {
  check_has(
    of_server("valid_referers none; if ($invalid_referer) { return 403; }"),
    "when = {\"{has_field.referer}\" = '(*PCRE)^1\\z'}\nstatus = 403");
}

TEST_CASE("nginx import: files have no type that nginx would not give them") {
  check_has(of_server("root /srv; types {} default_type a/b;"), " html = \"a/b\"");
}

TEST_CASE("nginx import: a general difference is told only if it concerns the file") {
  const auto count
    = [](const char* text) { return translated(text)->general_differences.size(); };
  CHECK(count("server { return 301 https://a/; }") == 2);
  CHECK(count("server { return 301 /a; }") == 3);
  CHECK(count("server { absolute_redirect off; return 301 /a; }") == 2);
  CHECK(count("server { location / { proxy_pass http://a; } }") == 5);
}

TEST_CASE("nginx import: TLS and HTTP/2 are no wider than in nginx") {
  const auto with = [](const std::string& text) {
    return of_server(
      "listen 443 ssl http2; ssl_certificate a; ssl_certificate_key b;"
      "location / { proxy_pass https://a; }"
      + text);
  };
  const auto certbot = with(
    "ssl_session_cache shared:a:10m; ssl_session_timeout 1440m; ssl_session_tickets off;"
    "ssl_protocols TLSv1.2 TLSv1.3; ssl_prefer_server_ciphers off; ssl_dhparam d;"
    "ssl_ciphers ECDHE+AESGCM:ECDHE+CHACHA20:DHE-RSA-AES128-GCM-SHA256;");
  check_has(certbot, "tls_tickets = false");
  check_lacks(certbot, "tls_ciphers");
  check_lacks(certbot, "refused");
  check_has(
    with("ssl_ciphers aRSA+AES256;"), "tls_ciphers = \"ECDHE-RSA-AES256-GCM-SHA384\"");
  check_has(with("ssl_ecdh_curve secp384r1;"), "tls_curves = \"secp384r1\"");
  check_has(with("http2_max_concurrent_streams 8;"), "http2_streams_max = 8\n");
  check_has(with("proxy_ssl_verify on;"), "tls_verify_depth = 1\n");
  check_has(
    with("proxy_ssl_verify on; proxy_ssl_verify_depth 2;"), "tls_verify_depth = 2\n");
  check_lacks(
    with("proxy_ssl_ciphers HIGH:!aNULL:!MD5; ssl_ecdh_curve auto;"), "refused");
  for (const auto* text :
       {"ssl_ciphers AES128-SHA;", "ssl_ciphers HIGH:@SECLEVEL=3;", "ssl_ecdh_curve x;",
        "proxy_ssl_ciphers AES256;", "http2_max_concurrent_streams 0;"})
    check_has(with(text), ": refused: ");
}

TEST_CASE("nginx import: files are not read as root") {
  check_has(
    report_of("user www; http { server { root /srv; } }"), "#   allow_root = false");
  check_lacks(report_of("user www; http { server { return 204; } }"), "allow_root");
}

TEST_CASE("nginx import: a group that a map may replace is refused") {
  const auto with = [](const std::string& text) {
    return report_of(
      "map $http_a $m { ~(?<g>a) 1; } map $m $n { 1 2; } map $http_a $mm { a 1; }"
      "limit_req_zone $m zone=z:1m rate=1r/s; server { location ~ ^/(?<p>.)(?<g>.) {"
      + text + "} }");
  };
  for (const auto* text :
       {"return 200 $1$m;", "set $a $n; return 200 $1;", "rewrite (.) /$m/$1;",
        "if ($m) { set $a 1; } if ($1 = a) { return 403; }",
        "limit_req zone=z; proxy_pass http://a/$1;",
        "proxy_pass http://a; proxy_set_header A $1; proxy_set_header B $m;"})
    check_has(with(text), "refused: nginx loses $1");
  check_has(with("return 200 $m$g;"), "rename its group");
  for (const auto* text :
       {"return 200 $mm$1;", "return 200 $m$p;", "set $a $1; return 200 $m$a;",
        "set $a $m; rewrite (.) /$a/$1;", "proxy_pass http://a/$1; add_header A $m;"})
    check_lacks(with(text), "refused");
}

TEST_CASE("nginx import: the keys of a map for the path are not decoded") {
  check_has(
    report_of("map $uri $m { /a%20?b 1; } server { return 200 $m; }"), "\"/a%2520%3Fb\"");
}

TEST_CASE("nginx import: a value that nginx carries to another location is refused") {
  const auto check = [](const std::string& name, const std::string& text) {
    const auto head = "map $uri $m { ~^/(?<k>a) 1; } server { location /b { if (" + name
                      + ") { return 403; } }";
    check_has(report_of(head + text + "}"), "n:1: if: refused");
  };
  check("$g", "if ($uri ~ a) { set $g 1; } location / { try_files $uri /b; }");
  check("$uri", "if ($g) { return 403; } location / { set $g 1; try_files $uri /b; }");
  check("$http_a", "location / { set $http_a 1; try_files $uri /b; }");
  check("$m", "location / { set $m 1; try_files $uri /b; }");
  check("$m", "location / { set $a $m; try_files $uri /b; }");
  check("$m", "set $a $m; location / { rewrite ^ /b last; }");
  check("$k", "set $k ''; if ($m) { return 404; }");
  check("$t", "set $t ''; rewrite ^/(?<t>a) /b;");
  check(
    "$uri", "set $t ''; location ~ (?<t>a) { location ~ c { if ($t) { return 403; } } }");
  check(
    "$invalid_referer",
    "location / { valid_referers a; set $a $invalid_referer; rewrite ^ /b last; }");
  check("$proxy_protocol_addr", "");
  check_has(
    report_of(
      "map $a $m { 1 1; } server { location /b { set $a 2; if ($m) { return 403; } }"
      "location / { set $a 1; if ($m = 2) { return 404; } try_files $uri /b; } }"),
    "refused: nginx may still have the value");
}

TEST_CASE("nginx import: a map may have a constant subject, or whole URLs") {
  check_lacks(
    report_of("map $scheme $m { https 1; } server { add_header A $m; }"), "refused");
  const auto urls
    = report_of("map $http_a $m { default http://a$request_uri; b http://b$request_uri; }"
                "server { location / { proxy_pass $m; } }");
  check_has(urls, R"(exact."b" = "0")");
  check_has(urls, "'(*PCRE)^0\\z'}\ngroup = \"b\"");
  check_has(urls, "group = \"a\"");
}

TEST_CASE("nginx import: the uses of a zone do not count apart") {
  const auto with = [](const std::string& key, const std::string& text) {
    return report_of(
      "limit_req_zone " + key + " zone=z:1m rate=1r/m; limit_req zone=z; server {" + text
      + "}");
  };
  check_has(with("$k", "set $k $arg_k; if ($http_k) { set $k $http_k; }"), "count apart");
  check_has(with("$uri", "location / { rewrite ^/a(.*) $1 break; }"), "count apart");
  for (const auto* part : {"refused", "z-2"})
    check_lacks(with("$uri", "location = /a {}"), part);
  check_lacks(
    with("$server_name$uri", "server_name a; } server { server_name b;"), "refused");
  check_has(
    with("a", "error_page 429 = /c; location /a { limit_req_status 429; }"),
    "a limit has one status");
}

TEST_CASE("nginx import: odd hosts reach the server that nginx chooses") {
  check_has(
    report_of("server {} server { server_name _ ~^a*$; }"),
    R"x(hosts = ["~^_$", "~(*PCRE)(?!^$)(?:^a*$)"])x");
}

TEST_CASE("nginx import: no entry for referers hides the path of another") {
  const auto guard = std::string{" u.a.test/ok/; if ($invalid_referer) { return 403; }"};
  check_has(of_server("valid_referers *.a.test" + guard), R"((?!^https?://u\.a\.test)");
  check_lacks(of_server("valid_referers blocked *.b.test" + guard), "(?!^");
  check_has(
    of_server("valid_referers www.* *.c.test/ok" + guard), R"((?!^https?://[^/:]+\.c)");
}

TEST_CASE("nginx import: a field is not dropped because its map lacks a subject") {
  check_has(
    report_of("map $upstream_http_a $m { '' DENY; } server { add_header A $m; }"),
    "add_header: refused");
}

TEST_CASE("nginx import: a constant Upgrade allows only that protocol") {
  check_has(
    of_server("location / { proxy_pass http://a; proxy_set_header Upgrade tcp;"
              "proxy_set_header Connection upgrade; }"),
    "upgrades = [\"tcp\"]");
}

} // namespace troupe::router::front::nginx::test
