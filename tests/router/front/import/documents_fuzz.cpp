// Damages nginx.conf, routes, rules, issuers, cron expressions and durations.
#include "cluster/keys/issuer_file.hpp"
#include "router/actors/jobs/cron.hpp"
#include "router/front/import/translate.hpp"
#include "router/front/routes/explain.hpp"
#include "router/front/routes/front_file.hpp"
#include "router/rules/rule_file.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::front;
using namespace troupe::router::test;
using namespace std::literals;

namespace {

constexpr auto document_bits = std::array{
  "["sv,  "]"sv,  "{"sv,    "}"sv,          R"(")"sv,     "'''"sv,         "."sv,
  "\n"sv, "\r"sv, "$"sv,    "*"sv,          "("sv,        ","sv,           "/"sv,
  "-"sv,  ";"sv,  R"(\)"sv, "4294967295"sv, "\xc3\xa4"sv, "\xef\xbb\xbf"sv};

expected<std::string> routes_of_nginx(const std::string& text) {
  const auto files = nginx::file_source{
    [](const std::string&) -> expected<std::string> { return "gzip on;"s; },
    [](const std::string& x) -> expected<std::vector<std::string>> {
      return std::vector{x};
    }};
  const auto x = nginx::translate(
    text, "/n/nginx.conf",
    {.files = files, .exists = [](const std::string&) { return false; }});
  return x ? expected<std::string>{x->routes} : x.error();
}

void use_routes(const std::string& text) {
  const auto rules = router::front::parse_front_rules(text, "routes", true);
  if (!rules)
    return;
  const auto hidden = router::front::without_field_values(text);
  expect(
    router::front::without_field_values(hidden) == hidden, text,
    "hiding has broken the syntax");
  for (const auto* url : {"http://a/", "https://shop.example/api/a%20b/../c.php?id=1"})
    static_cast<void>(explain_request(*rules, {.url = url, .field = "Cookie: s=1"}));
}

void use_time(const std::string& text) {
  if (const auto x = jobs::cron_expression::parse(text)) {
    const auto from = std::chrono::local_days{std::chrono::year{2096} / 3 / 1};
    expect(x->next_after(from) > from, text, "the next run is in the past");
  }
  if (const auto x = parse_duration(text))
    expect(*x >= 0s && *x <= duration_max, text, "a duration has no bound");
}

} // namespace

int main(int count, char** arguments) {
  const auto configurations = sample_files("tests/data/nginx", ".conf");
  const auto rules = sample_files("examples/rules", ".toml");
  auto routes = sample_files("examples/shop", "routes.toml");
  for (const auto& x : configurations)
    if (const auto text = routes_of_nginx(x))
      routes.push_back(*text);
  return run_fuzzer(count, arguments, [&](random_source& random) {
    const auto one_of = [&random](const std::vector<std::string>& all) {
      const auto& sample = all[random.below(all.size())];
      return damaged(sample, document_bits, random);
    };
    const auto kind = random.below(5);
    if (kind == 0)
      static_cast<void>(routes_of_nginx(one_of(configurations)));
    else if (kind == 1)
      use_routes(one_of(routes));
    else if (kind == 2)
      use_time(
        one_of({"5/10 1-3,7 L jan-mar *", "0 0 6 * * mon-fri", "@daily", "1d2.5h30min"}));
    else if (kind == 3)
      static_cast<void>(cluster::parse_issuer_file(
        one_of({"[[issuer]]\nname = 'a'\nissuer = 'https://a'\naudience = 'b'\n"}),
        "issuers"));
    else if (const auto x = router::parse_rule_file(one_of(rules), "rules"))
      static_cast<void>(router::rule_findings(*x, "rules"));
  });
}
