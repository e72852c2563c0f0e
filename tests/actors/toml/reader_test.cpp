#include "actors/base/config_key.hpp"
#include "actors/toml/reader.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

namespace troupe {
namespace {

using entry = const toml_entry&;

/// The mistake that `read` finds in `text`, or an empty text.
std::string toml_complaint(std::string_view text, const toml_entry::reader& read) {
  return sentence_of(read_toml(text, {.path = "f"}, read));
}

/// The same for the value of `a = value`.
std::string value_complaint(const std::string& value, const toml_entry::reader& read) {
  return toml_complaint("\na = " + value, [&](entry root) { read(root.need("a")); });
}

void read_good_toml(std::string_view text, const toml_entry::reader& read) {
  auto is_read = false;
  const auto said = toml_complaint(text, [&](entry root) {
    read(root);
    is_read = true;
  });
  CHECK_MESSAGE(is_read, said);
}

std::string with_crlf(std::string_view text) {
  auto result = std::string{};
  for (const auto x : text)
    result += x == '\n' ? std::string{"\r\n"} : std::string(1, x);
  return result;
}

TEST_CASE("toml: values are read with their types") {
  read_good_toml("a = 'x'\nb = true\nc = -3\nd = ['y', 'z']", [](entry root) {
    CHECK(root.need("a").text() == "x");
    CHECK(root.need("b").truth());
    CHECK(root.need("c").whole_number() == -3);
    CHECK(root.need("c").whole_number(-3, -3) == -3);
    CHECK(root.need("d").texts() == toml_entry::names{"y", "z"});
    CHECK(root.need("d").origin() == "f:4");
    CHECK(root.has("a"));
    CHECK(!root.has("e"));
  });
}

TEST_CASE("toml: a wrong value is named with its line, its key and the right form") {
  const auto text = [](entry x) { static_cast<void>(x.text()); };
  const auto truth = [](entry x) { static_cast<void>(x.truth()); };
  const auto number = [](entry x) { static_cast<void>(x.whole_number()); };
  const auto digit = [](entry x) { static_cast<void>(x.whole_number(0, 9)); };
  const auto texts = [](entry x) { static_cast<void>(x.texts()); };
  const auto table = [](entry x) { static_cast<void>(x.entries()); };
  const auto list = [](entry x) { static_cast<void>(x.elements()); };
  CHECK(value_complaint("1", text) == "f:2: a must be a string in quotes");
  CHECK(value_complaint("1", truth) == "f:2: a must be true or false, without quotes");
  CHECK(value_complaint("1.0", number) == "f:2: a must be a whole number without quotes");
  for (const auto* value : {"-1", "10", "'5'"})
    CHECK(value_complaint(value, digit) == "f:2: a must be a whole number from 0 to 9");
  for (const auto* value : {"'x'", "['x', 1]"})
    CHECK(
      value_complaint(value, texts).starts_with("f:2: a must be a list of strings: "));
  CHECK(value_complaint("[]", texts) == "f:2: a must be a list of at least one string");
  CHECK(value_complaint("1", table) == "f:2: a must be a table");
  CHECK(value_complaint("{}", list) == "f:2: a must be written as [[a]]");
}

TEST_CASE("toml: a setting becomes the text that its key parses") {
  read_good_toml("n = 3\nr = 0.5\nt = false\nl = ['a', 'b']\ne = []", [](entry root) {
    CHECK(root.need("n").setting(key_kind::number, "n") == "3");
    CHECK(root.need("n").setting(key_kind::ratio, "n") == "3");
    CHECK(root.need("r").setting(key_kind::ratio, "r") == "0.5");
    CHECK(root.need("t").setting(key_kind::truth, "t") == "false");
    CHECK(root.need("l").setting(key_kind::list, "l") == "a,b");
    CHECK(root.need("e").setting(key_kind::list, "e").empty());
    CHECK(!root.need("r").as_setting(key_kind::number).has_value());
    CHECK(!root.need("n").as_setting(key_kind::text).has_value());
  });
  const auto wait = [](entry x) { static_cast<void>(x.setting(key_kind::time, "s.a")); };
  CHECK(value_complaint("5", wait).starts_with("f:2: s.a must be a time in quotes"));
}

TEST_CASE("toml: the error of a parser is reported at the value") {
  const auto parse = [](entry x) {
    CHECK(x.accept(expected<int>{7}) == 7);
    static_cast<void>(x.accept(expected<int>{fail(ec::malformed, "needs a unit")}));
  };
  CHECK(value_complaint("'5'", parse) == "f:2: a: needs a unit");
  const auto content = [](entry x) { x.reject_content(fail(ec::malformed, "2:7: no")); };
  CHECK(value_complaint("'5'", content) == "f:2:7: no");
}

TEST_CASE("toml: an unknown key is named with the nearest key, or with all keys") {
  const auto read = [](entry root) { root.allow_only({"name", "count"}); };
  CHECK(toml_complaint("name = 1\ncount = 1", read).empty());
  CHECK(
    toml_complaint("count = 1\nnmae = 1", read)
    == "f:2: unknown key 'nmae'; did you mean 'name'?");
  CHECK(toml_complaint("[z]", read) == "f:1: unknown key 'z'; use one of name, count");
}

TEST_CASE("toml: an absent key is reported at its table, a present one at its value") {
  const auto text = std::string_view{"\n[t]\na = 1"};
  const auto need = [](entry root) { static_cast<void>(root.need("t").need("b")); };
  CHECK(toml_complaint(text, need) == "f:2: b is missing");
  const auto check = [&](std::string_view key, bool good) {
    return toml_complaint(text, [&](entry x) { x.need("t").check(key, good, "is odd"); });
  };
  CHECK(check("a", false) == "f:3: a is odd");
  CHECK(check("b", false) == "f:2: b is odd");
  CHECK(check("a", true).empty());
}

TEST_CASE("toml: tables are found alone and in lists") {
  read_good_toml("[one]\n[[two]]\nn = 1\n[[two]]\nn = 2", [](entry root) {
    CHECK(root.tables("none").empty());
    CHECK(root.tables("one").size() == 1);
    const auto two = root.tables("two");
    REQUIRE(two.size() == 2);
    CHECK(two[1].key() == "two");
    CHECK(two[1].need("n").whole_number() == 2);
  });
  const auto read = [](entry root) { static_cast<void>(root.tables("a")); };
  for (const auto* text : {"a = 1", "a = []", "a = [{}, 1]"})
    CHECK(toml_complaint(text, read) == "f:1: a must be a table: [a]");
}

TEST_CASE("toml: a file of one kind of tables has nothing else") {
  const auto read = [](entry root) { static_cast<void>(root.only_tables("a", "no")); };
  CHECK(toml_complaint("", read).empty());
  CHECK(toml_complaint("[[a]]\n[[a]]", read).empty());
  CHECK(toml_complaint("[a]", read) == "f:1: no");
  CHECK(toml_complaint("[[a]]\n[[b]]", read) == "f:2: no");
}

TEST_CASE("toml: the report chooses the code and whether columns are named") {
  const auto report
    = toml_report{.path = "f", .code = ec::invalid_argument, .with_column = true};
  const auto at_value = [](entry root) { root.need("a").reject("no"); };
  const auto at_key = [](entry root) { root.need("a").reject_key("no"); };
  CHECK(render(read_toml(" a = 1", report, at_value)) == "invalid_argument: f:1:6: no");
  CHECK(render(read_toml(" a = 1", report, at_key)) == "invalid_argument: f:1:2: no");
  const auto syntax = read_toml("a = 1\nb = ?", report, at_value);
  CHECK(render(syntax).starts_with("invalid_argument: f:2:5: "));
}

TEST_CASE("toml: a byte order mark, CRLF and no last line break change nothing") {
  // The first line has a letter of two bytes before the text whose place is asked for.
  const auto clean = std::string{"t = {'\xc3\xbc' = 1, a = '''x'''}\n"
                                 "b = '''\none\ntwo'''\n"
                                 "c = \"\"\"\none\ntwo\"\"\"\n"
                                 "d = 'x' # the end\n"};
  const auto mark = std::string{"\xef\xbb\xbf"};
  const auto cut = clean.substr(0, clean.size() - 1);
  for (const auto& text :
       {clean, mark + clean, with_crlf(clean), cut, mark + with_crlf(cut)}) {
    CAPTURE(text);
    read_good_toml(text, [](entry root) {
      CHECK(root.need("t").need("a").content_place() == toml_place{1, 22});
      CHECK(root.need("b").text() == "one\ntwo");
      CHECK(root.need("b").content_place() == toml_place{3, 1});
      CHECK(root.need("c").text() == "one\ntwo");
      CHECK(root.need("c").content_place() == toml_place{6, 1});
      CHECK(root.need("d").place() == toml_place{8, 5});
      CHECK(root.need("d").content_place() == toml_place{8, 6});
    });
  }
  read_good_toml(mark, [](entry root) { CHECK(root.entries().empty()); });
}

TEST_CASE("toml: a normalised text lacks only the byte order mark and the CR of CRLF") {
  const auto mark = std::string{"\xef\xbb\xbf"};
  CHECK(normalised_text(mark + "a\r\n\r\nb\n") == "a\n\nb\n");
  CHECK(normalised_text("a\rb" + mark + "\r") == "a\rb" + mark + "\r");
  CHECK(normalised_text(mark).empty());
}

std::string toml_as_json(std::string_view text) {
  auto result = std::string{};
  read_good_toml(text, [&](entry root) { result = root.json(); });
  return result;
}

TEST_CASE("toml: JSON has the keys sorted, and the elements of lists in their order") {
  CHECK(toml_as_json("# nothing") == "{}");
  CHECK(
    toml_as_json(
      "z = 1\n[[r]]\nn = 'b'\n[[r]]\nn = 'a'\n[g.h]\ns = [{w = 2}, {}]\ne = []")
    == R"({"g":{"h":{"e":[],"s":[{"w":2},{}]}},"r":[{"n":"b"},{"n":"a"}],"z":1})");
}

TEST_CASE("toml: values that JSON writes differently or lacks are converted") {
  CHECK(
    toml_as_json("a = 0x10\nb = -1_000\nc = 0.5\nd = true\ne = inf\nf = 2024-02-29")
    == R"({"a":16,"b":-1000,"c":0.5,"d":true,"e":"Infinity","f":"2024-02-29"})");
}

TEST_CASE("toml: JSON escapes keys and texts, and keeps letters beyond ASCII") {
  const auto escaped = std::string{R"({"a\"b":"C:\\new","c":"x\n\ty\u0001"})"};
  CHECK(toml_as_json("'a\"b' = 'C:\\new'\nc = \"\"\"\nx\n\ty\\u0001\"\"\"") == escaped);
  CHECK(toml_as_json("'ü' = \"\\u00e9\\U0001D11E\"") == R"({"ü":"é𝄞"})");
}

TEST_CASE("toml: JSON nests as deeply as a file may") {
  const auto nested
    = [](std::size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); };
  CHECK(toml_as_json("a = " + nested(99)) == R"({"a":)" + nested(99) + "}");
  const auto said = toml_complaint("a = " + nested(101), [](entry) {});
  CHECK(said.find("100 deep") != std::string::npos);
}

TEST_CASE("toml: a file in UTF-16 is refused as such") {
  const auto little = std::string{"#\0\n\0", 4};
  const auto big = std::string{"\0#\0\n", 4};
  for (const auto& text : {"\xff\xfe" + little, "\xfe\xff" + big, little, big})
    CHECK(
      toml_complaint(text, [](entry) {})
      == "f:1: the file is in UTF-16; save it as UTF-8");
}

TEST_CASE("toml: a file in Latin-1 is refused with the line of the first such letter") {
  for (const auto* text : {"a = 1\n# Z\xfcrich\n", "a = 1\n\xfc = 1", "a = 1\n# \xfc"})
    CHECK(
      toml_complaint(text, [](entry) {})
      == "f:2: the byte 0xfc is not UTF-8; the file may be in Windows-1252 or GBK: "
         "save it as UTF-8");
}

} // namespace
} // namespace troupe
