#include "router/redis/commands/transaction_commands.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;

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

} // namespace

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

TEST_CASE_FIXTURE(redis_fixture, "transaction_commands: too much work changes nothing") {
  const auto text = std::string(mib(5).bytes, 'x');
  auto all = transaction_words{{"set", "{k}a", text}};
  all.resize(100, {"strlen", "{k}a"});
  CHECK(write(transaction_of(all))
          .starts_with("-EXECABORT Transaction discarded because of: it takes"));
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
