#include "actors/base/text.hpp"
#include "apps/redis/steps.hpp"
#include "router/redis/rdb/dump_payload.hpp"

#include <algorithm>

#include <doctest/doctest.h>
#include <fmt/format.h>

using namespace troupe;
using namespace troupe::apps::redis;

namespace {

struct translation_fixture {
  target_database into{};
  std::vector<slot_command> steps;

  /// Returns the refusal.
  std::string translate_words(const std::vector<std::string>& words) {
    steps.clear();
    const auto views = std::vector<std::string_view>{words.begin(), words.end()};
    const auto why = translate(views, {&into, 1'000, 100}, [this](slot_command x) {
      steps.push_back(std::move(x));
      return error{};
    });
    return why ? sentence_of(why) : "";
  }

  /// Whether the line becomes these commands, in any order.
  bool becomes(const std::string& line, const std::vector<std::string>& others) {
    REQUIRE(translate_words(split(line, ' ')) == "");
    for (const auto& other : others) {
      const auto words = split(other, ' ');
      const auto wanted = router::redis::encode_request(
        std::vector<std::string_view>{words.begin(), words.end()});
      if (std::ranges::none_of(steps, [&](const slot_command& x) {
            return x.what == wanted && x.in == into.slot_of(words[1]);
          }))
        return false;
    }
    return steps.size() == others.size();
  }
};

} // namespace

TEST_CASE_FIXTURE(
  translation_fixture, "translation: expiries become absolute, and are held") {
  const auto set = fmt::format("set k ex pxat {}", router::redis::held_expiry + 6'000);
  for (const auto* line :
       {"SET k ex EX 5", "set k ex px 5000", "SET k ex PXAT 6000", "SETEX k 5 ex",
        "PSETEX k 5000 ex"})
    CHECK(becomes(line, {set}));
  const auto expire = fmt::format("pexpireat k {}", router::redis::held_expiry + 6'000);
  for (const auto* line :
       {"EXPIRE k 5", "PEXPIRE k 5000", "EXPIREAT k 6", "PEXPIREAT k 6000"})
    CHECK(becomes(line, {expire}));
  CHECK(becomes(
    "PEXPIREAT k 9223372036854775807 GT", {"pexpireat k 9223372036854775807 gt"}));
  CHECK(becomes("SET k ex KEEPTTL", {"set k ex keepttl"}));
}

TEST_CASE_FIXTURE(
  translation_fixture, "translation: HSETEX is applied unless it sets an expiry") {
  CHECK(becomes("HSETEX h KEEPTTL FIELDS 1 f 2.5", {"hset h f 2.5"}));
  CHECK(translate_words(split("HSETEX h PXAT 9000 FIELDS 1 f 2.5", ' '))
          .starts_with("cannot apply HSETEX"));
}

TEST_CASE_FIXTURE(
  translation_fixture, "translation: independent keys are split by slots") {
  CHECK(becomes("MSETNX a 1 b 2 {a}c 3", {"mset a 1 {a}c 3", "mset b 2"}));
  CHECK(becomes("DEL a b", {"del a", "del b"}));
  CHECK(translate_words({"RENAME", "a", "b"}).find("--into 1") != std::string::npos);
  into.home = slot{5};
  CHECK(becomes("DEL a b", {"del a b"}));
  CHECK(becomes("RENAME a b", {"rename a b"}));
}

TEST_CASE_FIXTURE(
  translation_fixture, "translation: many elements go in several commands") {
  auto words = std::vector<std::string>{"ZADD", "z", "GT"};
  for (auto i = 0; i < 10'000; ++i)
    words.insert(words.end(), {"1", std::to_string(i)});
  REQUIRE(translate_words(words) == "");
  REQUIRE(steps.size() == 3);
  const auto last = router::redis::decode_data_command(steps.back().what.bytes).value();
  CHECK(last.arguments.back() == "9999");
}

TEST_CASE_FIXTURE(
  translation_fixture, "translation: RESTORE of any size goes in pieces") {
  auto writer = router::redis::dump_writer{};
  for (auto i = 0; i < 5'000; ++i)
    writer.add({router::redis::item_kind::element, "x"});
  REQUIRE(translate_words({"RESTORE", "k", "7", writer.finish()}) == "");
  REQUIRE(steps.size() == 3);
  CHECK(
    router::redis::decode_data_command(steps.back().what.bytes).value().number
    == held(1'007));
}

TEST_CASE_FIXTURE(translation_fixture, "translation: what troupe cannot apply is named") {
  CHECK(
    translate_words({"json.set", "a\n", "1"})
    == "cannot apply JSON.SET \"a\\x0a\": troupe does not have this command");
  CHECK(
    translate_words({"MOVE", "a", "1"})
    == "cannot apply MOVE \"a\": it uses two databases");
  CHECK(
    translate_words({"SET", "a", std::string(101, 'x')}).ends_with("(resp.bulk_max)"));
  CHECK(translate_words({"EVAL", "return 1", "0"}).ends_with("lua-replicate-commands"));
  CHECK(translate_words({"EXPIRE", "a"}).ends_with("malformed"));
  CHECK(steps.empty());
}

TEST_CASE_FIXTURE(translation_fixture, "translation: an exact trim loses its limit") {
  CHECK(becomes("XTRIM s MINID = 5 LIMIT 9", {"xtrim s MINID = 5"}));
  CHECK(
    becomes("XADD s MAXLEN = 5 LIMIT 9 1-1 limit 2", {"xadd s MAXLEN = 5 1-1 limit 2"}));
}
