// Variables, maps and conditions.
#include "actors/base/text.hpp"
#include "tests/router/front/import/reports.hpp"

#include <doctest/doctest.h>

namespace troupe::router::front::nginx::test {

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
  const auto after_rewrite
    = std::string{"rewrite ^/old(/.*) $1; if ($m) { return 403; }"};
  check_lacks(with(after_rewrite), "refused:");
  check_lacks(
    with(
      "location /old/ {" + after_rewrite
      + "return 404; } location / { try_files $uri /b; }"),
    "refused:");
  check_has(
    with(after_rewrite + "error_page 403 /b;"),
    "refused: nginx may still have the value");
}

TEST_CASE("nginx import: an empty Referer is not a missing one") {
  check_has(
    of_server("valid_referers none; if ($invalid_referer) { return 403; }"),
    "when = {\"{has_field.referer}\" = '(*PCRE)^1\\z'}\nstatus = 403");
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

} // namespace troupe::router::front::nginx::test
