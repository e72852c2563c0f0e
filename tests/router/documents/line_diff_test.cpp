#include "actors/base/random.hpp"
#include "router/documents/line_diff.hpp"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

std::string marked(std::string_view before, std::string_view after) {
  auto result = std::string{};
  for (const auto& x : router::diff_of(before, after, 1))
    result += std::string{" -+"}[static_cast<std::size_t>(x.what)] + x.text + "|";
  return result;
}

TEST_CASE("line_diff: shows what has changed, and the lines around it") {
  CHECK(marked("a\nb\n", "a\nb").empty());
  CHECK(marked("a\nb\nc\nd\ne", "a\nb\nx\nd\ne") == " b|-c|+x| d|");
  CHECK(marked("", "a\nb") == "+a|+b|");
  CHECK(marked("a\nb\nc", "c") == "-a|-b| c|");
}

TEST_CASE("line_diff: a byte order mark and CRLF are neither changes nor shown") {
  const auto stored = std::string{"\xef\xbb\xbf"} + "a\r\nb\r\n";
  CHECK(marked(stored, "a\nb\n").empty());
  CHECK(marked("a\nc\n", stored) == " a|-c|+b|");
  CHECK(marked("", stored) == "+a|+b|");
}

using numbered_lines = std::vector<std::size_t>;

constexpr auto all_context = std::numeric_limits<std::size_t>::max();

// A table of lines x lines numbers would take 40 GB.
constexpr auto many_lines = std::size_t{100'000};

std::string text_with(const numbered_lines& lines) {
  auto result = std::string{};
  for (const auto x : lines)
    result += std::to_string(x) + "\n";
  return result;
}

numbered_lines lines_from(std::size_t first, std::size_t count) {
  auto result = numbered_lines(count);
  std::iota(result.begin(), result.end(), first);
  return result;
}

numbered_lines random_lines(random_source& random, std::size_t count, std::size_t kinds) {
  auto result = numbered_lines(count);
  std::ranges::generate(result, [&] { return random.below(kinds); });
  return result;
}

/// Checks that the diff contains both texts, and returns the number of its changes.
std::size_t checked_changes(const numbered_lines& before, const numbered_lines& after) {
  auto old_text = std::string{};
  auto new_text = std::string{};
  auto result = std::size_t{0};
  for (const auto& x :
       router::diff_of(text_with(before), text_with(after), all_context)) {
    if (x.what != router::diff_line::kind::added)
      old_text += x.text + "\n";
    if (x.what != router::diff_line::kind::removed)
      new_text += x.text + "\n";
    result += x.what == router::diff_line::kind::same ? 0 : 1;
  }
  CHECK((old_text == text_with(before)));
  CHECK((new_text == text_with(after)));
  return result;
}

/// The diff by its definition: the fewest changes, early matches, and removals first.
std::vector<router::diff_line>
diff_by_table(const numbered_lines& a, const numbered_lines& b) {
  auto common = std::vector(a.size() + 1, std::vector<int>(b.size() + 1));
  for (auto i = a.size(); i-- > 0;)
    for (auto k = b.size(); k-- > 0;)
      common[i][k] = a[i] == b[k] ? common[i + 1][k + 1] + 1
                                  : std::max(common[i + 1][k], common[i][k + 1]);
  auto result = std::vector<router::diff_line>{};
  for (std::size_t i = 0, k = 0; i < a.size() || k < b.size();)
    if (i < a.size() && k < b.size() && a[i] == b[k]) {
      result.push_back({router::diff_line::kind::same, std::to_string(a[i++])});
      ++k;
    } else if (k == b.size() || (i < a.size() && common[i + 1][k] >= common[i][k + 1])) {
      result.push_back({router::diff_line::kind::removed, std::to_string(a[i++])});
    } else {
      result.push_back({router::diff_line::kind::added, std::to_string(b[k++])});
    }
  return result;
}

TEST_CASE("line_diff: ordinary texts have the fewest changes, removals first") {
  auto random = random_source{1};
  for (auto round = 0; round < 3'000; ++round) {
    CAPTURE(round);
    const auto kinds = 1 + random.below(8);
    const auto before = random_lines(random, random.below(30), kinds);
    const auto after = random_lines(random, random.below(30), kinds);
    const auto wanted
      = before == after ? std::vector<router::diff_line>{} : diff_by_table(before, after);
    REQUIRE(
      (router::diff_of(text_with(before), text_with(after), all_context) == wanted));
  }
}

TEST_CASE("line_diff: long texts without a common line are replaced") {
  const auto before = lines_from(0, many_lines);
  CHECK(checked_changes(before, lines_from(many_lines, many_lines)) == 2 * many_lines);
  CHECK(checked_changes(before, {}) == many_lines);
  CHECK(checked_changes({}, before) == many_lines);
}

TEST_CASE("line_diff: a long text that is shuffled keeps some lines") {
  auto random = random_source{2};
  const auto before = lines_from(0, many_lines);
  auto after = before;
  for (auto i = after.size(); i > 1; --i)
    std::swap(after[i - 1], after[random.below(i)]);
  // About 2 * sqrt(many_lines) lines are in order by chance.
  CHECK(checked_changes(before, after) < 2 * (many_lines - 500));
}

TEST_CASE("line_diff: long texts of few different lines are compared") {
  auto random = random_source{3};
  auto before = random_lines(random, many_lines, 2);
  auto after = random_lines(random, many_lines, 2);
  std::copy_n(before.begin(), 1'000, after.begin());
  std::copy_n(before.rbegin(), 1'000, after.rbegin());
  CHECK(checked_changes(before, after) <= 2 * (many_lines - 2'000));
}

TEST_CASE("line_diff: in a long text, only what has changed or moved is a change") {
  const auto before = lines_from(0, many_lines);
  auto after = before;
  after[10] = after[90'000] = many_lines;
  CHECK(checked_changes(before, after) == 4);
  std::rotate(after.begin(), after.end() - 5'000, after.end());
  CHECK(checked_changes(before, after) == 4 + 2 * 5'000);
}

} // namespace
} // namespace troupe::apps
