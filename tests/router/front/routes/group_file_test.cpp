#include "router/front/routes/front_file.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;
using texts_and_messages = std::vector<std::pair<std::string, std::string_view>>;

expected<router::front::rules> with_group(const std::string& text) {
  return parse_front_rules("[groups.a]\n" + text, "f");
}

router::front::group_config clean_group(const std::string& text) {
  const auto rules = with_group(text);
  REQUIRE_MESSAGE(rules, render(rules.error()));
  CHECK(rules->doubts.empty());
  return rules->groups.at("a");
}

std::string server_list(const router::front::group_config& group) {
  auto result = std::string{};
  for (const auto& x : group.servers)
    result += x.name() + " ";
  return result;
}

TEST_CASE("group_file: a server may be a text, and may lack its port") {
  const auto servers = std::string{
    R"(servers = ["a:81", " b ", {address = "[::1]"}, "unix:/run/a.sock", "unix:82"])"};
  CHECK(
    server_list(clean_group(servers)) == "a:81 b:80 [::1]:80 unix:/run/a.sock unix:82 ");
  CHECK(
    server_list(clean_group(servers + "\ntls = true\ntls_name = 'a'"))
    == "a:81 b:443 [::1]:443 unix:/run/a.sock unix:82 ");
  CHECK(clean_group("servers = 'a'") == clean_group("servers = [{address = 'a:80'}]"));
  CHECK(clean_group(servers).servers[3].socket_path() == "/run/a.sock");
  CHECK(clean_group(servers).servers[4].socket_path().empty());
}

TEST_CASE("group_file: values of real files are accepted") {
  const auto group = clean_group(R"(
strategy = "Consistent_Hash"
hash_key = "Cookie Sid"
probe = "HTTP"
read_deadline = "7d"
connect_deadline = "7d"
lookup_interval = "5 s"
servers = [{address = "a", fail_timeout = "0 s", state = "Drain"}])");
  CHECK(group.strategy == router::front::group_strategy::hash);
  CHECK(group.hash_key.name == "Sid");
  CHECK(group.probe == router::front::probe_kind::http);
  CHECK(group.read_deadline == 7 * 24h);
  CHECK(group.lookup_interval == 5s);
  CHECK(group.servers[0].fail_timeout == 0s);
  CHECK(group.servers[0].state == router::front::server_state::drain);
}

TEST_CASE("group_file: what is no address is refused") {
  for (const auto& x : texts_and_messages{
         {"servers = ['http://a:80']",
          "f:2: write the server 'http://a:80' without scheme"},
         {"servers = ['a/b']", "f:2: 'a/b' is not the address"},
         {"servers = ['a b']", "f:2: 'a b' is not the address"},
         {"servers = ['8080']", "f:2: '8080' is not the address"},
         {"servers = ['::1']", "f:2: '::1' is not the address"},
         {"servers = ['a:65536']", "f:2: 'a:65536' is not the address"},
         {"servers = ['']", "f:2: a server needs an address"},
         {"servers = [80]", "f:2: write a server as"},
         {"servers = ['unix:a.sock']", "f:2: write the whole path"},
         {"servers = ['[unix:/a]:0']", "f:2: write a Unix socket without"},
         {"servers = ['unix:/" + std::string(107, 'a') + "']", "f:2: the path of a Unix"},
         {"servers = ['a']\ntls = true\ntls_name = '.'", "f:4: tls_name must be"},
         {"servers = ['unix:/a']\ntls = true", "f:2: TLS over a Unix socket needs"},
         {"servers = ['a']\ntls = true\ntls_name = '$host'", "f:4: tls_name must be"}}) {
    CAPTURE(x.first);
    const auto rules = with_group(x.first);
    REQUIRE_FALSE(rules);
    CHECK(sentence_of(rules.error()).substr(0, x.second.size()) == x.second);
  }
}

TEST_CASE("group_file: what cannot be meant is read, with a doubt") {
  const auto server = std::string{"\nservers = ['a']"};
  for (const auto& x : texts_and_messages{
         {"servers = [{address = 'a:0'}]", "f:2: no server can have"},
         {"servers = [{address = 'a b:80'}]", "f:2: no server can have"},
         {"sticky_cookie = 'a b'" + server, "f:2: sticky_cookie is not"},
         {"sticky_for = '1 h'" + server, "f:2: sticky_for has no effect"},
         {"sticky_for = '5 ms'\nsticky_cookie = 'a'" + server, "f:2: sticky_for must be"},
         {"hash_key = 'url'" + server, "f:2: hash_key has no effect"},
         {"hash_key = 'header X:'\nstrategy = 'hash'" + server,
          "f:2: hash_key has a name"},
         {"probe_path = 'up'\nprobe = 'http'" + server, "f:2: probe_path must begin"},
         {"probe_path = '/a b'\nprobe = 'http'" + server, "f:2: probe_path must begin"},
         {"probe_host = 'a b'\nprobe = 'http'" + server, "f:2: probe_host is not"},
         {"probe_path = '/up'" + server, "f:2: probe_path has no effect"},
         {"tls_ca = '/a.pem'" + server, "f:2: tls_ca has no effect"}}) {
    CAPTURE(x.first);
    const auto rules = with_group(x.first);
    REQUIRE(rules);
    REQUIRE(rules->doubts.size() == 1);
    CHECK(rules->doubts[0].substr(0, x.second.size()) == x.second);
  }
}

} // namespace
} // namespace troupe::apps
