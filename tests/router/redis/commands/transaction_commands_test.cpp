#include "router/redis/commands/transaction_commands.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

using transaction_words = std::vector<std::vector<std::string_view>>;

storage::command
transaction_of(const transaction_words& all, const watched_keys& watched = {}) {
  auto commands = std::vector<data_command>{};
  for (const auto& x : all)
    commands.push_back(
      std::get<data_command>(parse_data_command(*look_up_command(x).spec, x)));
  return encode_transaction(watched, commands, {});
}

struct absent_watch_fixture : redis_fixture {
  using redis_fixture::redis_fixture;

  watched_keys watch(std::string_view key) {
    const auto what = encode({.spec = &watch_versions_spec(), .arguments = {key}});
    const auto read = query(what);
    const auto reply = read ? *read : write(what);
    REQUIRE(reply.starts_with("*1\r\n"));
    return {{std::string{key}, reply.substr(4)}};
  }

  bool executes(const watched_keys& watched) {
    return write(transaction_of({{"incr", "{k}count"}}, watched)) != "*-1\r\n";
  }
};

} // namespace

TEST_CASE_FIXTURE(
  absent_watch_fixture, "transaction_commands: WATCH notices a key that came and went") {
  const auto watched = watch("{k}a");
  write("set {k}b 1");
  write("del {k}a {k}b");
  CHECK(watch("{k}a") == watched);
  CHECK(executes(watched));
  write("set {k}a 1 px 5");
  SUBCASE("it stays") {}
  SUBCASE("it is deleted") { write("del {k}a"); }
  SUBCASE("it is renamed") { write("rename {k}a {k}b"); }
  SUBCASE("it has expired") { now += 5; }
  SUBCASE("another WATCH finds it expired") {
    now += 5;
    CHECK(executes(watch("{k}a")));
  }
  SUBCASE("the master deletes it as expired") {
    notes.wanted = 0;
    REQUIRE_FALSE(commands.command_to_expire(in, std::vector<std::string_view>{"{k}a"}));
    rows.apply(in, {{"{k}a", std::nullopt}});
  }
  CHECK_FALSE(executes(watched));
  CHECK(executes(watch("{k}a")));
}

TEST_CASE_FIXTURE(
  absent_watch_fixture, "transaction_commands: WATCH notices a key within one record") {
  const auto watched = watch("{k}a");
  write(transaction_of({{"set", "{k}a", "1"}, {"del", "{k}a"}}));
  CHECK_FALSE(executes(watched));
}

TEST_CASE_FIXTURE(
  absent_watch_fixture,
  "transaction_commands: a new master accepts WATCH of an absent key") {
  const auto watched = watch("{k}a");
  auto next = absent_watch_fixture{{.hash_seed = 1}};
  CHECK(next.executes(watched));
  next.watch("{k}b");
  CHECK(next.executes(watched));
  next.write("set {k}a 1");
  CHECK_FALSE(next.executes(watched));
}

TEST_CASE("transaction_commands: a watch that another displaces counts as ended") {
  auto watches = absent_watches{1};
  const auto since = watches.begin("a");
  for (auto i = 0; i < 1'000'000 && !watches.was_deleted("a", since); ++i)
    static_cast<void>(watches.begin(std::to_string(i)));
  CHECK(watches.was_deleted("a", since));
  CHECK(watches.begin("a") != since);
}

TEST_CASE("transaction_commands: a transaction has the arguments of earlier releases") {
  using namespace std::string_literals;
  const auto text = std::string(256, 'x');
  const auto what
    = transaction_of({{"set", "k", text}, {"set", "k", text}}, {{"w", ":3\r\n"}});
  const auto sent = decode_data_command(what.bytes);
  REQUIRE(sent);
  CHECK(sent->number == 1);
  CHECK(
    std::vector<std::string>(sent->arguments.begin(), sent->arguments.end())
    == std::vector{
      "k"s, "w"s, ":3\r\n"s, "\x20\0\0\x02\x01k\x80\x02"s + text, ""s,
      "\x20\0\0\x02\x01k\0"s, "1 0 1 "s});
}

TEST_CASE_FIXTURE(redis_fixture, "transaction_commands: a long argument is sent once") {
  const auto text = std::string(1'000, 'x');
  const auto what = transaction_of(
    {{"set", "{k}a", text}, {"mset", "{k}b", text, "{k}c", text}, {"get", "{k}c"}});
  CHECK(what.bytes.size() < 1'200);
  CHECK(write(what) == "*3\r\n+OK\r\n+OK\r\n" + bulk_reply(text));
}

TEST_CASE_FIXTURE(
  redis_fixture, "transaction_commands: a key of another slot stops all") {
  CHECK(write(transaction_of({{"set", "{k}a", "1"}, {"set", "b", "1"}}))
          .starts_with("-EXECABORT"));
  CHECK(effects.empty());
}

TEST_CASE("transaction_commands: a reply beyond the limit changes nothing") {
  auto f = redis_fixture{{.reply_max = kib(1)}};
  const auto text = std::string(600, 'x');
  CHECK(f.write(transaction_of({{"set", "{k}a", text}, {"get", "{k}a"}, {"get", "{k}a"}}))
          .starts_with("-EXECABORT Transaction discarded because of: its reply"));
  CHECK(f.effects.empty());
  CHECK(f.take_events().empty());
}

TEST_CASE_FIXTURE(
  redis_fixture, "transaction_commands: writing too much changes nothing") {
  const auto text = std::string(mib(5).bytes, 'x');
  auto all = transaction_words{{"set", "{k}a", text}};
  all.resize(100, {"copy", "{k}a", "{k}b", "replace"});
  CHECK(write(transaction_of(all))
          .starts_with("-EXECABORT Transaction discarded because of: it writes"));
  CHECK(effects.empty());
}

TEST_CASE_FIXTURE(redis_fixture, "transaction_commands: cold rows are loaded together") {
  rows.make_cold();
  CHECK(
    write(transaction_of({{"incr", "{k}a"}, {"incr", "{k}b"}, {"incr", "{k}a"}}))
    == "*3\r\n:1\r\n:1\r\n:2\r\n");
  CHECK(rows.take_load_count() == 1);
}

TEST_CASE_FIXTURE(
  redis_fixture, "transaction_commands: WATCH needs versions of families") {
  format = 2;
  CHECK(write(transaction_of({{"incr", "{k}a"}}, {{"{k}a", ":0\r\n"}}))
          .starts_with("-EXECABORT"));
}

TEST_CASE_FIXTURE(redis_fixture, "transaction_commands: damaged bytes get a reply") {
  const auto text = std::string(256, 'x');
  const auto whole = transaction_of({{"set", "{k}a", text}, {"set", "{k}b", text}});
  for (std::size_t i = 0; i < whole.bytes.size(); ++i)
    for (const auto other : {'\0', '\2', '9', ' ', '\xff'}) {
      auto what = whole;
      what.bytes[i] = other;
      CHECK_FALSE(write(what).empty());
    }
}
