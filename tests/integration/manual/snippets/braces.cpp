// Each way to write options inside a `co_await`, in optimised code.
#include <coroutine>
#include <cstdlib>
#include <iostream>
#include <string>
#include <type_traits>

#include <troupe/app.hpp>

namespace {

using namespace std::chrono_literals;
using troupe::call_options;
using troupe::client_options;

// These need no `braced` members.
static_assert(std::is_trivially_copyable_v<troupe::actor_options>);
static_assert(std::is_trivially_copyable_v<troupe::serve_options>);
static_assert(std::is_trivially_copyable_v<troupe::workload_options>);
static_assert(std::is_trivially_copyable_v<troupe::recency>);

troupe::result<void> has(std::string expected, call_options x) {
  auto text = x.to ? x.to->group + ':' + x.to->version : "";
  for (const auto& [name, value] : x.attachments)
    text += name + '=' + value;
  if (text != expected)
    co_await troupe::fail("wrong", text + " is not " + expected);
}

troupe::result<void> lends(const std::string& expected, const call_options& x = {}) {
  return has(expected, x);
}

/// An app's helper that reads the options without copying them.
troupe::result<void> reads(std::size_t count, const call_options& x) {
  auto seen = std::size_t{0};
  for (auto each = x.attachments.begin(); each != x.attachments.end() && seen <= count;
       ++each)
    ++seen;
  if (
    seen != count || x.attachments.find("z") != x.attachments.end()
    || x.attachments.lower_bound("z") != x.attachments.cend())
    return troupe::fail("wrong", "the attachments have no end");
  return {};
}

troupe::result<void> adds(const call_options& options) {
  auto x = options;
  x.attachments["a"] = "1";
  return has("a=1", x);
}

troupe::result<void> all_forms(std::string text) {
  const auto map = troupe::attachments{{"a", text}, {"b", "2"}};
  const auto both = "a=" + text + "b=2";
  const auto to = client_options{.group = text};
  auto named = call_options{};
  named.attachments = {{"a", text}};
  named.attachments["b"] = "2";
  co_await lends("");
  co_await lends("", {.deadline = 4s, .attachments = {}});
  co_await lends("a=1", {.attachments = {{"a", "1"}}});
  co_await lends(both, {.attachments = {{"a", text}, {"b", std::to_string(2)}}});
  co_await lends(both, {.attachments = map});
  co_await lends(both, {.attachments = {map.begin(), map.end()}});
  co_await lends(both, {.attachments = named.attachments});
  co_await lends(both, call_options{.attachments = map});
  co_await lends(both, named);
  co_await lends(text + ':', {.to = to});
  co_await lends(text + ":1", {.to = client_options{.group = text, .version = "1"}});
  co_await has(text + ':' + both, {.attachments = map, .to = client_options{text}});
  co_await lends(text + ':', {.to = client_options{.group = {text.data(), text.size()}}});
  co_await adds({.deadline = 4s});
  co_await reads(0, {.deadline = 4s});
  co_await reads(0, {.attachments = {}});
  co_await reads(2, {.attachments = map});
  named.attachments = {{"a", ""}, {"b", ""}, {"c", ""}, {"d", ""}, {"e", ""}, {"f", ""},
                       {"g", ""}, {"h", ""}, {"i", ""}, {"j", ""}, {"k", ""}, {"l", ""},
                       {"m", ""}, {"n", ""}, {"o", ""}, {"p", ""}, {"q", ""}};
  co_await reads(17, named);
  named.attachments = {};
  co_await reads(0, named);
}

} // namespace

int main() {
  for (const auto* text : {"short", "too long to be inside of a std::string"})
    if (const auto x = all_forms(text).take(); !x) {
      std::cerr << x.why().why << '\n';
      return EXIT_FAILURE;
    }
}
