#include "tests/router/front/routes/site_world.hpp"

#include <utility>
#include <vector>

namespace troupe::router {
namespace {

using texts_and_words = std::vector<std::pair<std::string, std::string>>;

bool has_words(const std::string& text, const std::string& words) {
  return text.find(words) != std::string::npos;
}

TEST_CASE("front_file: what cannot be meant is a doubt, and a mistake in a site") {
  const auto to_group = std::string{"\nprefix = '/'\ngroup = 'g'"};
  for (const auto& each : texts_and_words{
         {"prefix = '/p/*'\ngroup = 'g'", "no wildcard"},
         {"prefix = '/%E4%B8%AD/'\ngroup = 'g'", "decoded form"},
         {"exact = '/a?b=1'\ngroup = 'g'", "no query"},
         {"prefix = '/a/ '\ngroup = 'g'", "remove blanks"},
         {"request_fields = {A = '$remote_addr'}" + to_group,
          "$remote_addr is a variable"},
         {"request_fields = {A = '{remote}'}" + to_group, "{remote} is no name"},
         {"response_fields = {'X-Frame-Options:' = 'a'}" + to_group,
          "not the name of a field"},
         {"response_fields = {'X Y' = 'a'}" + to_group, "not the name of a field"},
         {"response_fields = {Content-Length = '1'}" + to_group, "sets"},
         {"redirect = 'https://$host/'\nprefix = '/'", "$host is a variable"},
         {"redirect = '/\\1'\nregex = '(a)'", "write {1}"},
         {"redirect = '/{2}'\nregex = '(a)'", "parentheses number 2"},
         {"redirect_status = 304\nredirect = '/'\nprefix = '/'", "browsers follow"},
         {"new_path = '/$1'\nregex = '(a)'\ngroup = 'g'", "write {1}"},
         {"new_path = '/{2}'\nregex = '(a)'\ngroup = 'g'", "parentheses number 2"},
         {"new_prefix = 'v1/'" + to_group, "begins with a slash"},
         {"new_prefix = ''" + to_group, "begins with a slash"},
         {"burst_max = 5" + to_group, "without rate_max"}}) {
    CAPTURE(each.first);
    const auto doubts = rules_from("[[routes]]\n" + each.first).doubts;
    REQUIRE(doubts.size() == 1);
    CAPTURE(doubts.front());
    CHECK(doubts.front().starts_with("f:3: "));
    CHECK(has_words(doubts.front(), each.second));
    const auto in_site = front::parse_front_rules(
      "groups.g.servers = [{address = 'b:1'}]\n[[sites]]\n[[sites.routes]]\n"
        + each.first,
      "f");
    REQUIRE_FALSE(in_site);
    CHECK(sentence_of(in_site.error()).starts_with("f:4: "));
  }
}

TEST_CASE("front_file: a host that no request has is a doubt, and keeps its meaning") {
  for (const std::string host :
       {"_", "*", "a.test b.test", ".a.test", "a.test:8080", "http://a.test", "a.test ",
        "b\xc3\xbc\x63her.test", "a.*", "~a"}) {
    CAPTURE(host);
    const auto rules
      = rules_from("[[routes]]\nhost = '" + host + "'\nprefix = '/'\ntext = ''");
    REQUIRE(rules.doubts.size() == 1);
    CHECK(rules.doubts.front().starts_with("f:3: no request has the host"));
    CHECK(outcome_of(rules, {}) == "404");
  }
}

TEST_CASE("front_file: ordinary values are no doubts") {
  CHECK(rules_from(R"(routes = [
    {host = "*.a.test", prefix = "/100%/", new_prefix = "/a%20b/", group = "g"},
    {host = "[::1]", prefix = "/", group = "g", response_fields = {NEL = '{"max_age":1}', A = "$5"}}])")
          .doubts.empty());
}

TEST_CASE("front_file: two groups with other servers cannot share a cookie") {
  const auto rules
    = rules_from(R"(groups.a = {sticky_cookie = "s", servers = [{address = "b:1"}]}
    groups.b = {sticky_cookie = "s", servers = [{address = "b:2"}]})");
  REQUIRE(rules.doubts.size() == 1);
  CHECK(rules.doubts.front().starts_with("f:3: the group a has this cookie"));
}

TEST_CASE("front_file: mistakes of sites are named with their line") {
  const auto route = std::string{"[[sites]]\n[[sites.routes]]\n"};
  for (const auto& each : texts_and_words{
         {"[[sites]]\n[[sites]]", "f:2: another site on the same port is the default"},
         {"[[sites]]\nhosts = 'a'\n[[sites]]\nhosts = ['A']", "f:3: another site"},
         {"[[sites]]\n[[routes]]\nprefix = '/'\ntext = ''", "f:2: a site has the hosts"},
         {"[[sites]]\nhosts = ['_']", "f:2: no request has the host '_': write default"},
         {"[[sites]]\nupgrades = ['H2C']", "f:2: after an upgrade to h2c"},
         {"[[sites]]\nupgrades = 'a, b'", "f:2: upgrades is a list"},
         {"[[sites]]\nports = ['ftp']", "f:2: a port is"},
         {"[[sites]]\nhosts = ['*.a']\ntls = 'auto'", "f:3: tls = \"auto\" needs hosts"},
         {"[[sites]]\nprefix = '/'", "f:2: unknown key prefix"},
         {"[[sites]]\nallow = ['10.0.0.0/33']", "f:2: '10.0.0.0/33' is no IP address"},
         {"[[sites]]\nallow = 'all'\ndeny = 'all'", "f:3: 'all' is both"},
         {"[[sites]]\nerror_pages.404 = {go_to = '@x'}", "f:1: this site has no route"},
         {"[[sites]]\nerror_pages.404 = {status = 200}", "f:2: an error page needs"},
         {route + "host = 'a'", "f:3: a route in a site"},
         {route + "regex = '('\ntext = ''", "f:2: '(' is no regular expression"},
         {route + "prefix = '/'\ntry = ['/a']\nstatus = 404", "f:2: try needs"},
         {route + "prefix = '/'\ntext = ''\n[[sites.routes]]\nprefix = '/'\nstatus = 404",
          "f:5: two routes for '/'"}}) {
    CAPTURE(each.first);
    const auto rules = front::parse_front_rules(each.first, "f");
    REQUIRE_FALSE(rules);
    const auto sentence = sentence_of(rules.error());
    CAPTURE(sentence);
    CHECK(sentence.starts_with(each.second));
  }
}

TEST_CASE("front_file: what this node lacks gets a warning") {
  const auto rules = rules_from(R"(sites = [{hosts = 'a', ports = [80, 443]},
    {routes = [{prefix = '/', root = '/', passwords = '/dev/null'}, {prefix = '/a', root = '/no/ne'}]}])");
  CHECK(
    front::warnings_of(rules, {80})
    == std::vector<std::string>{
      "f:2: warning: this node does not listen at port 443",
      "f:2: warning: this site has no [[sites.routes]], so it answers only 404",
      "f:3: warning: /dev/null cannot be read", "f:3: warning: this node has no /no/ne"});
}

TEST_CASE("front_file: habits of nginx get their remedy") {
  for (const auto& each : texts_and_words{
         {"worker_processes 1;\nhttp {\n}", "troupe front import"},
         {"[[routes]]\nproxy_pass = 'http://a'", "troupe front import"},
         {"[[routes]]\nbody_max = 10M", "needs quotes"},
         {"[[routes]]\nregex = \"\\.php$\"", "single quotes"},
         {"[[routes]]\nprefix = '/'\ntext = ''\nrealm = 'a'", "protects nothing"}}) {
    CAPTURE(each.first);
    const auto rules = front::parse_front_rules(each.first, "f");
    REQUIRE_FALSE(rules);
    CHECK(has_words(sentence_of(rules.error()), each.second));
  }
}

} // namespace
} // namespace troupe::router
