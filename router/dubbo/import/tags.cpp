// A tag rule becomes two scripts: the providers that a call may use, and those that it prefers.
// Conditions cannot say "in this group, or in none".
#include "actors/base/text.hpp"
#include "router/dubbo/import/draft.hpp"
#include "router/dubbo/import/sanitize.hpp"
#include "router/rules/rule_names.hpp"

#include <fmt/format.h>

namespace troupe::dubbo {

namespace {

constexpr auto cheap_tests_max = std::size_t{30};

/// Has no apostrophe, which could end the script in TOML.
std::string lua_text(std::string_view x) {
  return replace_all(in_quotes(x), "'", "\\039");
}

std::string lua_match(const std::string& value, const std::string& pattern) {
  return !has_substring(pattern, "*")
           ? fmt::format("{} == {}", value, lua_text(pattern))
           : fmt::format("({0} ~= nil and matches({0}, {1}))", value, lua_text(pattern));
}

std::string address_test(const yaml_value& x, draft& out) {
  const auto text = out.text_of(x);
  const auto parts = split(text, ':');
  const auto only = [](const std::string& y, const char* signs) {
    return !y.empty() && y.find_first_not_of(signs) == std::string::npos;
  };
  if (
    parts.size() > 2 || !only(parts[0], "0123456789.*")
    || (parts.size() == 2 && !only(parts[1], "0123456789")))
    out.omit(
      x,
      fmt::format(
        "the tag rule with the address '{}'; write IPV4 or IPV4:PORT, with * for any number",
        text));
  if (parts.size() == 1)
    return lua_match("provider.host", text);
  out.note(x, "providers that do not come from Dubbo's registry need the tag 'address'");
  return lua_match(
    "provider.tag.address", parts[0] == "0.0.0.0" ? "*:" + parts[1] : text);
}

std::string parameter_test(const yaml_value& x, draft& out) {
  out.expect_keys(x, {"key", "value"});
  const auto key = out.text_of(x["key"]);
  auto tests = x["value"].items;
  std::erase_if(tests, [](const yaml_value& y) { return y.is_null(); });
  if (key.empty() || tests.size() != 1) {
    out.omit(
      x, "a match needs a 'key', and a 'value' with one test, such as 'exact: gray'");
    return {};
  }
  if (!becomes_tag(key))
    out.omit(x, fmt::format("providers cannot be chosen by '{}'", key));
  const auto& test = tests.front();
  const auto tag = fmt::format("provider.tag[{}]", lua_text(key));
  const auto text = out.text_of(test);
  for (const auto& wrong :
       {router::punctuation_mistake(key), router::punctuation_mistake(text)})
    if (wrong)
      out.omit(x, *wrong);
  const auto has_star = has_substring(text, "*");
  if (test.key == "exact")
    return fmt::format("{} == {}", tag, lua_text(text));
  if (test.key == "prefix" && !has_star)
    return lua_match(tag, text + '*');
  if (test.key == "wildcard" && (text == "*" || !has_star))
    return lua_match(tag, text);
  if (test.key == "empty" || test.key == "noempty")
    return tag + (test.key == "empty" ? " == nil" : " ~= nil");
  out.omit(
    test,
    fmt::format(
      "the tag rule with '{}: {}'; use exact, prefix, empty or noempty", test.key, text));
  return {};
}

/// An expression that is true for the providers of one tag. Empty: the tag names none.
std::string group_test(const yaml_value& x, const document_head& head, draft& out) {
  auto tests = std::vector<std::string>{};
  for (const auto& address : out.list_of(x["addresses"]))
    tests.push_back(address_test(address, out));
  if (!tests.empty()) {
    if (!x["match"].is_null())
      out.note(x["match"], "'match' is not used beside 'addresses', as in Dubbo");
    return fmt::format("{}", fmt::join(tests, "\n    or "));
  }
  for (const auto& match : out.list_of(x["match"]))
    tests.push_back(parameter_test(match, out));
  if (tests.empty())
    out.note(
      x, "the tag names no providers, so it uses those that have it as 'dubbo.tag'");
  else if (head.force)
    out.note(
      x,
      "calls with this tag fail while no provider matches; Dubbo's Java may then ignore 'force'");
  return fmt::format("{}", fmt::join(tests, " and "));
}

std::string groups_of(const yaml_value& list, const document_head& head, draft& out) {
  auto result = std::string{};
  auto names = std::set<std::string>{};
  auto test_count = std::size_t{0};
  for (const auto& x : list.items) {
    out.expect_keys(x, {"name", "addresses", "match"});
    const auto name = out.text_of(x["name"]);
    if (name.empty() || !names.insert(name).second)
      out.omit(x, "each tag needs a 'name' of its own");
    if (const auto wrong = router::punctuation_mistake(name))
      out.omit(x, *wrong);
    if (has_substring(name, "|"))
      out.note(x, "a tag with levels is compared as a whole");
    if (const auto test = group_test(x, head, out); !test.empty())
      result += fmt::format("  [{}] = {},\n", lua_text(name), test);
    test_count += x["addresses"].items.size() + x["match"].items.size();
  }
  if (test_count > cheap_tests_max)
    out.note(
      list,
      "a script with so many tests may exceed its steps, and calls then fail; give the providers the tag 'dubbo.tag' instead");
  return result;
}

} // namespace

void translate_tags(const yaml_value& list, const document_head& head, draft& out) {
  const auto before = out.omissions();
  const auto groups = groups_of(list, head, out);
  if (out.omissions() != before)
    return;
  auto start = std::string{"script = '''\n"};
  if (head.services.empty()) {
    out.note(
      list,
      fmt::format(
        "the rules run for all services, and decide about providers with the tag application={0}; --application {0}=SERVICE names the services instead",
        head.key));
    start += fmt::format(
      "if provider.tag.application ~= {} then return true end\n", lua_text(head.key));
  }
  start += fmt::format(
    R"(local wanted, own = call.attached["dubbo.tag"], provider.tag["dubbo.tag"]
local groups = {{
{}}}
local has_tag = wanted ~= nil and (groups[wanted] or groups[wanted] == nil and own == wanted)
)",
    groups);
  const auto allowed = fmt::format(
    R"(if has_tag then return true end
local force = call.attached["dubbo.force.tag"]
if wanted and (force == "true" or force == "True" or force == "TRUE"{}) then return false end
for _, is_member in pairs(groups) do
  if is_member then return false end
end
return own == nil
''')",
    head.force ? " or groups[wanted] ~= nil" : "");
  out.add_rule(list, head, start + allowed, true);
  out.add_rule(list, head, start + "return has_tag or wanted == nil\n'''", false);
}

} // namespace troupe::dubbo
