// What a location does with a request: access, limits, cache, fields and connections.
#include "tests/router/front/import/reports.hpp"

#include <doctest/doctest.h>

namespace troupe::router::front::nginx::test {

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

TEST_CASE("nginx import: files have no type that nginx would not give them") {
  check_has(of_server("root /srv; types {} default_type a/b;"), " html = \"a/b\"");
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

TEST_CASE("nginx import: a constant Upgrade allows only that protocol") {
  check_has(
    of_server("location / { proxy_pass http://a; proxy_set_header Upgrade tcp;"
              "proxy_set_header Connection upgrade; }"),
    "upgrades = [\"tcp\"]");
}

} // namespace troupe::router::front::nginx::test
