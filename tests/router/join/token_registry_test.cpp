#include "actors/os/read_text.hpp"
#include "router/join/token_line.hpp"
#include "router/join/token_registry.hpp"
#include "storage/catalog/evaluator.hpp"
#include "tests/support/source_path.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

const auto machine_b = router::join_applicant{"bb", "db", false, "10.0.0.2:7400"};
const auto machine_c = router::join_applicant{"cc", "db", false, "10.0.0.3:7400"};

router::token_registry two_tokens() {
  return router::token_registry::parse("one 100\ntwo 100\n");
}

std::string outcome_of(const expected<std::string>& x) {
  return x ? *x : sentence_of(x.error()).substr(0, sentence_of(x.error()).find(';'));
}

} // namespace

TEST_CASE("token_book: only the first machine can use a token, and can repeat that") {
  auto book = two_tokens();
  CHECK(outcome_of(book.use("one", machine_b, {}, 0)) == "db");
  book = router::token_registry::parse(book.text());
  auto impostor = machine_b;
  impostor.claim = "other";
  for (const auto& x : {machine_c, impostor})
    CHECK(
      outcome_of(book.use("one", x, {}, 1))
      == "the token one was used by db at 10.0.0.2:7400");
  CHECK(
    outcome_of(book.use("one", machine_b, {{"db", machine_b.link, true}}, 99)) == "db");
  CHECK(outcome_of(book.use("one", machine_b, {}, 100)) == "the token one has expired");
}

TEST_CASE(
  "token_book: a dropped token is refused, also by a node whose clock is behind") {
  auto book = two_tokens();
  REQUIRE_FALSE(book.add("three", 200, 100));
  CHECK(book.text() == "three 200\n");
  CHECK(book.use("one", machine_b, {}, 0).error() == ec::unauthorized);
}

TEST_CASE("token_book: machines with one host name get different names") {
  auto book = two_tokens();
  const auto dead = std::vector<router::named_member>{{"db", "10.0.0.1:7400", false}};
  CHECK(outcome_of(book.use("one", machine_b, dead, 0)) == "db-2");
  CHECK(
    outcome_of(book.use("two", machine_c, dead, 0))
    == "db-3"); // db-2 has not started yet.
  CHECK(outcome_of(book.use("one", machine_b, dead, 0)) == "db-2");
}

TEST_CASE(
  "token_book: a chosen name may be that of a dead member, but not of a running one") {
  auto book = two_tokens();
  auto chosen = machine_b;
  chosen.name_is_chosen = true;
  CHECK(book.use("one", chosen, {{"db", "a:1", true}}, 0).error() == ec::already_exists);
  CHECK(book.text() == two_tokens().text());
  CHECK(outcome_of(book.use("one", chosen, {{"db", "a:1", false}}, 0)) == "db");
}

TEST_CASE("token_book: a machine cannot write lines of its own") {
  auto book = two_tokens();
  for (const auto& x :
       {router::join_applicant{"bb", "db\nthree 100", false, "a:1"},
        router::join_applicant{"bb", "db", false, "a\nthree 100 a:1"},
        router::join_applicant{"", "db", false, "a:1"},
        router::join_applicant{"bb", "db", false, ""}})
    CHECK(book.use("one", x, {}, 0).error() == ec::invalid_argument);
  CHECK(book.text() == two_tokens().text());
}

TEST_CASE("token_book: a full one fits into the catalog") {
  auto book = router::token_registry{};
  const auto largest = router::join_applicant{
    std::string(64, 'c'), std::string(64, 'n'), true, std::string(154, 'h') + ":65535"};
  for (auto i = std::size_t{0}; i < router::token_count_max; ++i) {
    const auto name = "join-" + std::to_string(10'000'000 + i);
    REQUIRE_FALSE(book.add(name, 1'800'000'000, 0));
    REQUIRE(book.use(name, largest, {}, 0));
  }
  CHECK(book.add("more", 100, 0) == ec::too_large);
  CHECK(book.text().size() <= storage::catalog_limits{}.value_bytes_max);
}

TEST_CASE("token_book: the stored sample is read") {
  const auto text
    = actors::read_text("the sample", test::source_path("tests/data/join/join-tokens"));
  REQUIRE(text);
  auto book = router::token_registry::parse(*text);
  CHECK(book.text() == *text);
  CHECK_FALSE(book.use("join-3fa9c1d2", machine_c, {}, 1'800'000'000));
  CHECK(book.use("join-0a1b2c3d", machine_c, {}, 1'800'000'000));
}

TEST_CASE("token_line: texts stay single words of the shell") {
  CHECK(
    router::token_line("sudo x", "a:b/c", "[::1]:7400")
    == "echo a:b/c | sudo x join '[::1]:7400'");
  CHECK(router::as_shell_word("it's $HOME") == "'it'\\''s $HOME'");
  CHECK(router::as_shell_word("") == "''");
}

} // namespace troupe::apps
