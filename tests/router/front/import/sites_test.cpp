// Servers, their hosts and TLS, and the settings of the node.
#include "tests/router/front/import/reports.hpp"

#include <doctest/doctest.h>

namespace troupe::router::front::nginx::test {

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

TEST_CASE("nginx import: settings of the node are a comment") {
  check_has(
    report_of("keepalive_timeout 65; set_real_ip_from 10.0.0.0/8; server { listen 80;"
              "listen [::]:80; listen 443 ssl http2; return 204; }"),
    "#   listen = \"0.0.0.0:80\"\n#   more_listen = [\"[::]:80\"]\n"
    "#   tls_listen = \"0.0.0.0:443\"\n#   http2 = true\n"
    "#   trusted_proxies = [\"10.0.0.0/8\"]\n#   real_ip_field = \"X-Real-IP\"\n"
    "#   real_ip_recursive = false\n#   trust_forwarded_proto = false\n#   idle_max = \"65 s\"\n");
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

TEST_CASE("nginx import: odd hosts reach the server that nginx chooses") {
  check_has(
    report_of("server {} server { server_name _ ~^a*$; }"),
    R"x(hosts = ["~^_$", "~(*PCRE)(?!^$)(?:^a*$)"])x");
}

} // namespace troupe::router::front::nginx::test
