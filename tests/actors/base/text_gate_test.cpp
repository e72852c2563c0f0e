#include "actors/base/text_gate.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace troupe;

TEST_CASE("text gate: each limit of JSON holds exactly") {
  CHECK_FALSE(check_json("[[1],{}]", {8, 2, 4}));
  CHECK(check_json("[[1],{}]", {7, 2, 4}));
  CHECK(check_json("[[1],{}]", {8, 1, 4}));
  CHECK(check_json("[[1],{}]", {8, 2, 3}));
  CHECK(gated_json(std::string(101, '[')).empty());
}

TEST_CASE("text gate: no string of JSON adds or hides a level") {
  const auto most = text_limits{.depth_max = 2};
  for (const std::string text :
       {R"("]][[[")", R"('"]')", R"("\\")", R"("\"]")", R"("'")"}) {
    CAPTURE(text);
    CHECK_FALSE(check_json("[" + text + ",[", most));
    CHECK(check_json("[" + text + ",[[", most));
  }
}

TEST_CASE("text gate: keys and brackets of TOML add up") {
  auto line = std::size_t{0};
  const auto most = text_limits{.depth_max = 3};
  CHECK_FALSE(
    check_toml("[[a.b]]\nc = [1.5, 2.5, 3.5, 4.5] # ....\na.b.c.d = 1", line, most));
  CHECK(check_toml("\na.b = [\n1, {c.d = 1}]", line, most));
  CHECK(line == 3);
}

TEST_CASE("text gate: no string of TOML adds or hides a level") {
  auto line = std::size_t{0};
  const auto most = text_limits{.depth_max = 2};
  for (const std::string text :
       {R"("")", R"('...\')", R"("\"...#")", R"("""""")", R"("""a"...\"""b"""")",
        "'''\n..'..'''''", "1 # \""}) {
    CAPTURE(text);
    CHECK_FALSE(check_toml("a = " + text + "\nb.c.d = 1", line, most));
    CHECK(check_toml("a = " + text + "\nb.c.d.e = 1", line, most));
  }
}
