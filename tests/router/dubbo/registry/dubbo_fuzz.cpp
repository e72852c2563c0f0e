// Damages Dubbo's rules and znodes. Whatever is made of them must be valid.
#include "router/dubbo/import/translate.hpp"
#include "router/dubbo/registry/registrations.hpp"
#include "router/rules/rule_file.hpp"
#include "tests/support/fuzz.hpp"

#include <array>

namespace troupe::router::test {
namespace {

constexpr auto yaml_samples = std::to_array<std::string_view>(
  {"key: a.B:1:g\nconditions:\n- method=a*,b & attachments[x]!=1~9 => host=$host & z!=y\n- a=b =>",
   "key: a.B\nconditions:\n- from: {match: 'arguments[0]=1'}\n  to: [{match: z=a, weight: 1}, {match: z=b}]",
   "key: a\ntags:\n- {name: t, addresses: ['1.2.*.4:5']}\n- {name: u, match: [{key: k, value: {exact: v}}]}",
   "key: a.B\nconfigs:\n- parameters: &a {Get.timeout: 5, weight: 1}\n- {addresses: ['1.2.3.4:5'], parameters: *a}"});

constexpr auto signs = std::to_array<std::string_view>(
  {"=>", "!=", "=", "&",   ",",   "$",   "*a",  "&a ",     "[",
   "]",  "{",  "}", "'''", "\"",  "\\",  "\n",  "\n---\n", ": ",
   "? ", "~",  "%", "%00", "%FF", "%40", "%2F", "null",    "99999999999999999999"});

std::size_t fuzz_rules(random_source& random) {
  const auto sample = any_of(yaml_samples, random);
  const auto input = damaged(std::string{sample}, signs, random);
  const auto result = dubbo::translate({{"x", input}}, {.fields = {{"0", "id"}}});
  if (!result)
    return 0;
  const auto rules = parse_rule_file(result->rules, "x");
  expect(
    rules && rules->size() == result->rule_count && rule_findings(*rules, "x").empty(),
    input, "rules set would refuse:\n" + result->rules);
  expect(
    result->rule_count + result->commands.size() + result->remarks.size() > 0, input,
    "it is dropped silently");
  for (const auto& x : result->commands)
    expect(x.find_first_of("\n\"'\\#") == std::string::npos, input, x);
  return result->rule_count;
}

void fuzz_znodes(random_source& random) {
  const auto name
    = damaged("tri%3A%2F%2F1.2.3.4%3A5%2Fa.B%3Fgroup%3Dg%26weight%3D7", signs, random);
  if (const auto url = dubbo::url_of_znode(name))
    expect(
      dubbo::url_of_znode(znode_of(*url)) == url, name,
      "the URL changes when it is written");
  const auto instance = damaged(
    R"({"address":"h","port":1,"payload":{"metadata":{"dubbo.endpoints":"[{\"port\":2}]"}}})",
    signs, random);
  const auto all = dubbo::read_registrations(
    {{"/dubbo/a.B/providers/" + name, ""},
     {"/services/a/1", instance},
     {"/dubbo/mapping/a.C", "a"}});
  expect(
    all.providers.size() + all.instances.size() + all.unreadable_count >= 2,
    name + instance, "a znode is neither listed nor counted");
}

} // namespace
} // namespace troupe::router::test

int main(int count, char** arguments) {
  using namespace troupe::router::test;
  auto rules = std::size_t{0};
  run_fuzzer(count, arguments, [&](troupe::random_source& random) {
    rules += fuzz_rules(random);
    fuzz_znodes(random);
  });
  expect(rules > 0, "", "no rule was valid");
}
