#include "apps/lab/plan/focus.hpp"
#include "apps/lab/plan/mark_tally.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::lab {

namespace {

const auto three_turns = std::vector<std::string>{"moves", "timers", "none"};

} // namespace

TEST_CASE("focus: seeds take the features in turn, and some add another") {
  auto pair_count = 0;
  for (std::uint64_t seed = 1; seed <= 90; ++seed) {
    const auto x = focus_of_seed(three_turns, seed);
    CHECK(print_focus(x).starts_with(three_turns[(seed - 1) % 3]));
    CHECK(*parse_focus(print_focus(x), three_turns) == x);
    pair_count += x.size() == 2 ? 1 : 0;
  }
  CHECK(pair_count > 0);
  CHECK(pair_count < 30);
}

TEST_CASE("focus: a wrong name gets the list of features") {
  for (const auto* text : {"", "move", "moves,", "none,moves"}) {
    const auto x = parse_focus(text, three_turns);
    REQUIRE_FALSE(x);
    CHECK(sentence_of(x.error()).ends_with("one or two of moves, timers"));
  }
  CHECK_FALSE(parse_focus("a,b,c", {"a", "b", "c"}));
}

TEST_CASE("focus: none is not called a wrong name") {
  CHECK(sentence_of(parse_focus("moves,none", three_turns).error())
          .starts_with("'none' must stand alone"));
}

TEST_CASE("marks: they are known before they are reached, and count only in a run") {
  CHECK(all_marks().contains("test: a rare path"));
  mark<"test: a rare path">();
  CHECK_FALSE(buggify<"test: an unusual path">());
  CHECK(buggify_delay<"test: an unusual path">(std::chrono::hours{1}) == duration{});
  auto tally = mark_tally{};
  mark<"test: a rare path">();
  mark<"test: a rare path">();
  CHECK_FALSE(buggify<"test: an unusual path">());
  CHECK(tally.counts() == mark_counts{{"test: a rare path", 2}});
}

} // namespace troupe::lab
