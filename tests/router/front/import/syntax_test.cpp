#include "actors/base/text.hpp"
#include "router/front/import/expression.hpp"
#include "router/front/import/syntax.hpp"
#include "router/front/import/values.hpp"
#include "tests/router/front/import/files.hpp"

#include <doctest/doctest.h>

namespace troupe::router::front::nginx::test {
namespace {

std::string outline(const directive& block) {
  auto result = std::string{};
  for (const auto& x : block.children) {
    result += x->place() + " " + x->name;
    for (const auto& word : x->arguments)
      result += "|" + word;
    result += x->problem.empty() ? "" : " (" + x->problem + ")";
    result += x->is_block ? "{" + outline(*x) + "}" : ";";
  }
  return result;
}

std::string parsed(std::string_view text, const file_texts& files = {}) {
  const auto result = parse(text, "/etc/n", source_with(files));
  return result ? outline(*result->root) : sentence_of(result.error());
}

} // namespace

TEST_CASE("nginx syntax: quotes, escapes and variables are read as nginx reads them") {
  CHECK(
    parsed(R"(a "b c" 'd"e' "f\"\\\n" \.g\;h "";)")
    == "n:1 a|b c|d\"e|f\"\\\n|\\.g\\;h|;");
  CHECK(parsed("a ${b}c d#e f}g; # h;\n i{j;}") == "n:1 a|${b}c|d#e|f}g;n:2 i{n:2 j;}");
  CHECK(parsed(R"(if ($a = "b") {})") == "n:1 if|($a|=|b|){}");
  CHECK(
    parsed("a_by_lua_block { x = '}' -- }\n {} } b;") == "n:1 a_by_lua_block{}n:2 b;");
}

TEST_CASE("nginx syntax: a byte-order mark, CRLF and comments in GBK change nothing") {
  CHECK(
    parsed("\xEF\xBB\xBF"
           "a b; # \xD6\xD0\x5C\r\nc\r\n d;\r\n")
    == "n:1 a|b;n:2 c|d;");
}

TEST_CASE("nginx syntax: a mistake is named with file and line") {
  using namespace std::string_view_literals;
  CHECK(parsed("a {\nb c\n}") == "n:3: unexpected }; is a ; missing before it?");
  CHECK(parsed("a {\nb;") == "n:2: the block of line 1 is never closed");
  CHECK(parsed("\na 'b;\n\n") == "n:2: this quotation mark is never closed");
  CHECK(parsed("a;}") == "n:1: unexpected }");
  CHECK(parsed("a 'b'c;").starts_with("n:1: a blank"));
  CHECK(
    parsed("\xFF\xFE"
           "a\0;\0"sv)
      .find("UTF-16")
    != std::string::npos);
  CHECK(parsed("include b;", {{"/etc/b", "\nc"}}).starts_with("b:2: unexpected end"));
}

TEST_CASE("nginx syntax: includes are followed, but not in a cycle and not without end") {
  CHECK(
    parsed("include d/*; include e/*;", {{"/etc/d/1", "a;"}, {"/etc/d/2", "b;"}})
    == "n:1 include|d/*;d/1:1 a;d/2:1 b;n:1 include|e/*;");
  CHECK(
    parsed("include b;", {{"/etc/b", "include ./n;"}})
    == "n:1 include|b;b:1 include|./n (/etc/n includes itself; remove the cycle);");
  auto doubling = file_texts{{"/etc/30", ""}};
  for (auto i = 0; i < 30; ++i) {
    const auto next = "include " + std::to_string(i + 1) + ";";
    doubling["/etc/" + std::to_string(i)] = next + next;
  }
  CHECK(parsed("include 0;", doubling).ends_with("too many files are included"));
  CHECK(
    parsed(replace_all(std::string(999, 'a'), "a", "a{")).ends_with("nested too deeply"));
}

TEST_CASE("nginx syntax: the output of nginx -T has all files") {
  CHECK(
    parsed("nginx: the configuration file /x/nginx.conf syntax is ok\n"
           "# configuration file /x/nginx.conf:\nhttp {\ninclude d/*.conf;\n}\n\n"
           "# configuration file /x/d/a.conf:\r\n\nb;\n")
    == "nginx.conf:1 http{nginx.conf:2 include|d/*.conf;d/a.conf:2 b;}");
}

TEST_CASE("nginx syntax: a comment in the output of nginx -T hides nothing") {
  const auto start = std::string{
    "# configuration file /x/n:\ninclude d/*;\n# configuration file /x/d/a:\nb;\n"};
  CHECK(
    parsed(start + "# configuration file /x/d/e/f:\ndeny all;\n")
      .find("/x/d/e/f:' names a file that nothing includes")
    != std::string::npos);
  CHECK(
    parsed(start + "# configuration file /x/d/a:\nc;\n").find("comes twice")
    != std::string::npos);
}

TEST_CASE("nginx syntax: a folder that cannot be listed is not an empty one") {
  auto files = source_with({});
  files.find = [](const std::string&) -> expected<std::vector<std::string>> {
    return fail(ec::system, "cannot list");
  };
  const auto result = parse("include acl/*;", "/etc/n", files);
  REQUIRE(result);
  CHECK(!result->root->children[0]->finds_nothing);
  CHECK(result->root->children[0]->problem.starts_with("cannot list"));
}

TEST_CASE("nginx values: times and sizes have the units of nginx") {
  CHECK(milliseconds_of("90") == 90'000);
  CHECK(milliseconds_of("1h 30m") == 5'400'000);
  CHECK(milliseconds_of("1M5ms") == 2'592'000'005);
  for (const auto* wrong : {"", "s", "1x", "1.5s", "4000000000y"})
    CHECK(!milliseconds_of(wrong));
  CHECK(bytes_of("4G") == std::uint64_t{4} << 30);
  CHECK(!bytes_of("1mb"));
}

TEST_CASE("nginx expression: the start of a text decides only what is certain") {
  const auto of = [](const char* text) { return *expression::of_pcre(text); };
  CHECK(!of("^/a/(.*)").may_match("/b/"));
  CHECK(of("^/ab?/").may_match("/a/"));
  CHECK(of("^/a|/b").may_match("/b"));
  CHECK(of("^/a/(.*)").must_match("/a/b"));
  CHECK(!of("^/a/(.*)$").must_match("/a/b"));
  CHECK(!of("^/a/$").must_match("/a/"));
  CHECK(!of("^/a/b").must_match("/a/"));
}

} // namespace troupe::router::front::nginx::test
