#include "router/redis/commands/script_commands.hpp"
#include "router/redis/commands/script_environment.hpp"
#include "router/redis/commands/transaction_commands.hpp"
#include "router/redis/lua/interpreter.hpp"
#include "router/redis/lua/script_text.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"
#include "tests/support/source_path.hpp"

#include <chrono>
#include <deque>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

struct script_fixture : redis_fixture {
  explicit script_fixture(const string_evaluator_config& limits = {})
      : redis_fixture{limits} {
    select(3);
  }

  /// Prepares a request as the port does. The result points into `words` and the fixture.
  data_command prepared(const std::vector<std::string_view>& words) {
    auto result = data_command{};
    result.origin = origin;
    REQUIRE(parse_data_command(*look_up_command(words).spec, words, result).empty());
    result.number = seed;
    const auto& digest = texts.emplace_back(script_digest(words[1]));
    attach_script(result, digest, words[1], texts.emplace_back(encode(caller)));
    return result;
  }

  std::string send(const std::vector<std::string_view>& words) {
    const auto command = prepared(words);
    const auto reply = is_read(command.spec->id) ? query(encode(command)) : std::nullopt;
    return reply ? *reply : write(encode(command));
  }

  std::string eval(std::string_view text) { return send({"eval", text, "0"}); }

  script_caller caller;
  std::deque<std::string> texts;
};

std::string script_reply_as_recorded(std::string_view reply) {
  auto result = std::string{};
  for (const auto x : reply)
    result += x == '\r' ? "\\r" : x == '\n' ? "\\n" : std::string(1, x);
  return result;
}

std::string script_stopped(const std::string& why) {
  return "-ERR the script was stopped because " + why + "; nothing was changed\r\n";
}

struct script_lines_in_memory final : script_log {
  void write(int level, std::string_view, std::string_view text) override {
    all.push_back(std::to_string(level) + ' ' + std::string{text});
  }
  void stopped(std::string_view digest) override { last_stopped = digest; }
  std::vector<std::string> all;
  std::string last_stopped;
};

} // namespace

TEST_CASE("scripts: they reply what Redis 7 was recorded to reply") {
  auto file = std::ifstream{
    troupe::test::source_path("tests/router/redis/commands/script_replies.txt")};
  auto shard = std::optional<script_fixture>{};
  auto command = std::string{};
  auto count = 0;
  for (auto line = std::string{}; std::getline(file, line);) {
    if (line.starts_with("# ")) {
      shard.emplace();
      if (line.starts_with("# RESP3"))
        shard->speak_resp3();
    } else if (line.starts_with("> ")) {
      command = line.substr(2);
    } else if (line.starts_with("< ")) {
      CAPTURE(command);
      auto bytes = command;
      auto words = std::vector<std::string_view>{};
      REQUIRE(split_inline(bytes, words));
      CHECK(script_reply_as_recorded(shard->send(words)) == line.substr(2));
      ++count;
    }
  }
  CHECK(count > 250);
}

TEST_CASE_FIXTURE(script_fixture, "scripts: one that runs too long has no effect") {
  for (
    const std::string endless : {
      "while true do end",
      "while true do pcall(function() while true do end end) end",
      "local function f() while true do end end while true do xpcall(f, f) end",
      "while true do coroutine.resume(coroutine.create(function() while 1 do end end)) end",
      "while true do redis.pcall('incr', 'n') end",
      "return ('a'):rep(5000):find('(.-)(.-)(.-)(.-)b')",
      "table.insert({}, -2000000000, 1)",
    }) {
    CAPTURE(endless);
    CHECK(
      eval("redis.call('set', 'a', 1) redis.call('publish', 'c', 'm') " + endless)
      == script_stopped("it ran too long"));
    CHECK(effects.empty());
    CHECK(notes.all.empty());
  }
  CHECK(eval("return redis.call('exists', 'a', 'n')") == ":0\r\n");
}

TEST_CASE("scripts: each kind of long work asks whether there is time") {
  auto shard = script_fixture{{.limits_script_work = false}};
  for (const std::string endless : {
         "while true do end",
         "local a = ('a'):rep(2e7) local b = a .. 'b' while a < b do end",
         "while true do pcall(redis.pcall, 'incr', 'n') end",
         "while true do pcall(string.find, ('a'):rep(200), '^(.-)(.-)(.-)b') end",
       }) {
    CAPTURE(endless);
    shard.rows.looks_left = 5;
    CHECK(shard.eval("redis.call('set', 'a', 1) " + endless)
            .starts_with("-ERR the command was stopped because it ran too long"));
    CHECK(shard.effects.empty());
  }
}

TEST_CASE_FIXTURE(
  script_fixture, "scripts: memory is limited, and pcall does not hide that") {
  for (
    const std::string greedy :
    {"('a'):rep(2^30)", "local s = 'a' while true do s = s .. s end",
     "local t = {('a'):rep(1e6)} for i = 1, 12 do t = {t, t, t} end cmsgpack.pack(t)"}) {
    CAPTURE(greedy);
    const auto body = greedy.starts_with('(') ? "return " + greedy : greedy;
    CHECK(
      eval("redis.call('set', 'a', 1) pcall(function() " + body + " end) return 1")
      == script_stopped("it needs more than " + to_text(mib(128))));
    CHECK(effects.empty());
  }
}

TEST_CASE("scripts: a reply or a value beyond the limits of the port is refused") {
  auto shard = script_fixture{{.value_max = {100}, .reply_max = kib(1)}};
  CHECK(shard.eval("local t = {1} for i = 1, 60 do t = {t, t} end return t")
          .starts_with("-ERR the script was stopped because its reply exceeds"));
  CHECK(shard.eval("return redis.pcall('set', 'a', ('a'):rep(101))")
          .starts_with("-ERR an argument exceeds"));
}

TEST_CASE_FIXTURE(script_fixture, "scripts: deep recursion in a library is an error") {
  CHECK(eval("return ('a'):rep(5000):match(('a?'):rep(5000))")
          .starts_with("-ERR user_script:1: pattern too complex"));
  CHECK(eval("return cmsgpack.unpack(('\\145'):rep(100000))")
          .starts_with("-ERR user_script:1: Input is nested too deeply."));
  CHECK(
    eval("local t = {} t[1] = t return t").ends_with("-ERR reached lua stack limit\r\n"));
  CHECK(eval("error({})").starts_with("-ERR unknown error"));
}

TEST_CASE_FIXTURE(
  script_fixture, "scripts: a stop in a transaction takes back only the script") {
  const auto words = std::vector<std::vector<std::string_view>>{
    {"eval", "return redis.call('incr', 'a')", "0"},
    {"eval", "redis.call('incr', 'a') redis.call('incr', 'b') return ('a'):rep(2^30)",
     "0"},
    {"eval", "return redis.call('mget', 'a', 'b')", "0"}};
  auto queued = std::vector<data_command>{};
  for (const auto& x : words)
    queued.push_back(prepared(x));
  CHECK(
    write(encode_transaction({}, queued, origin)).ends_with("*2\r\n$1\r\n1\r\n$-1\r\n"));
}

TEST_CASE_FIXTURE(script_fixture, "scripts: none leaves anything for a later one") {
  const auto* look
    = "return {cjson.encode(math.pi), ('a'):upper(), #KEYS, rawget(_G, 'x'),"
      " type(redis.call('get', 'none'))}";
  const auto* before = "*3\r\n$15\r\n3.1415926535898\r\n$1\r\nA\r\n:0\r\n";
  for (const auto* attempt :
       {"cjson.encode_number_precision(2)", "KEYS[1] = 'k'",
        "rawset(string, 'upper', type)", "getmetatable('').__index.upper = type",
        "select(2, pairs(_G)).x = 1",
        "for _, t in next, _G do pcall(function() t.upper = type end) end",
        "table.foreach(_G, function(_, t) pcall(rawset, t, 'upper', type) end)",
        "loadstring('x = 1')()", "coroutine.wrap(function() x = 1 end)()",
        "setmetatable(string, nil) string.upper = type"}) {
    CAPTURE(attempt);
    eval(attempt);
    CHECK(eval(look) == before);
  }
  eval("redis.setresp(3)");
  CHECK(eval("return type(redis.call('get', 'none'))") == "$7\r\nboolean\r\n");
}

TEST_CASE_FIXTURE(script_fixture, "scripts: a text is compiled once") {
  eval("return 'compiled once'");
  const auto count = compiled_script_count();
  CHECK(eval("return 'compiled once'") == "$13\r\ncompiled once\r\n");
  CHECK(compiled_script_count() == count);
}

TEST_CASE_FIXTURE(
  script_fixture, "scripts: random numbers and the time come from the command") {
  const auto* draw = "return math.random(1000000000)";
  const auto first = eval(draw);
  CHECK(eval(draw) == first);
  ++seed;
  CHECK(eval(draw) != first);
  CHECK(
    eval("return redis.call('time')") == "*2\r\n$10\r\n1795785762\r\n$6\r\n104000\r\n");
}

TEST_CASE_FIXTURE(
  script_fixture, "scripts: the time advances between scripts, and not within one") {
  const auto* text = "redis.call('time') return tonumber(redis.call('time')[2])";
  CHECK(eval(text) == ":104000\r\n");
  CHECK(send({"eval_ro", text, "0"}) == ":104001\r\n");
  const auto both = std::vector(2, prepared({"eval", text, "0"}));
  CHECK(write(encode_transaction({}, both, origin)) == "*2\r\n:104002\r\n:104003\r\n");
}

TEST_CASE(
  "scripts: the time follows a clock that is set back only if the step is large") {
  using namespace std::chrono_literals;
  auto now = wall_point{2h + 7us};
  auto clock = script_clock{[&now] { return now; }};
  CHECK(clock.next({}) == 2h + 7us);
  now -= 1s;
  CHECK(clock.next({}) == 2h + 8us);
  now = wall_point{1h};
  CHECK(clock.next({}) == 1h);
}

TEST_CASE_FIXTURE(
  script_fixture, "scripts: cold rows cost few repetitions and change no result") {
  eval("for i = 1, 1000 do redis.call('set', 'k' .. i, i) end");
  rows.make_cold();
  CHECK(
    eval(
      "local sum = 0 for i = 1, 1000 do sum = sum + (redis.call('get', 'k' .. i) or 1e6) end"
      " return redis.call('incrby', 'sum', sum)")
    == ":500500\r\n");
  CHECK(rows.take_load_count() < 20);
  rows.make_cold();
  CHECK(eval("while not redis.pcall('get', 'k1') do end return 1") == ":1\r\n");
}

TEST_CASE_FIXTURE(
  script_fixture, "scripts: in database 0, all keys must be in one slot") {
  select(0);
  const auto* text = "return redis.call('incr', ARGV[1])";
  CHECK(send({"eval", text, "1", "{k}a", "{k}b"}) == ":1\r\n");
  CHECK(send({"eval", text, "1", "{k}a", "other"})
          .starts_with("-ERR Script attempted to access a non local key"));
  CHECK(effects.empty());
  CHECK(
    eval("return redis.pcall('select', 1)").starts_with("-ERR a script cannot select"));
}

TEST_CASE_FIXTURE(
  script_fixture, "scripts: the rights of the client hold for each command") {
  caller.rights = actors::rights_list::parse("shop read=r*,w* write=w*")->of("shop");
  CHECK(eval("return redis.call('incr', 'w1')") == ":1\r\n");
  CHECK(eval("return redis.call('publish', 'w1', 'm')") == ":0\r\n");
  for (const std::string call :
       {"'get', 'x'", "'set', 'r1', 1", "'rename', 'w1', 'x'", "'keys', '*'", "'flushdb'",
        "'publish', 'r1', 'm'"}) {
    CAPTURE(call);
    CHECK(eval("return redis.call(" + call + ")")
            .starts_with("-ERR The user executing the script can't"));
    CHECK(eval("return redis.acl_check_cmd(" + call + ")") == "$-1\r\n");
  }
  CHECK(eval("return redis.acl_check_cmd('get', 'r1')") == ":1\r\n");
}

TEST_CASE_FIXTURE(
  script_fixture, "scripts: a master runs none whose caller it does not know") {
  CHECK(
    reply_to("EVAL 'return 1' 0") == "-ERR only the Redis port can send a script\r\n");
  for (const auto* damaged : {"x", "0 1 ", "0 1 9 a", "0 0 ", "0 0 0 x"})
    CHECK_FALSE(decode_script_caller(damaged));
}

TEST_CASE("scripts: a repeated evaluation logs once, and only its first lines") {
  auto lines = script_lines_in_memory{};
  auto shard = script_fixture{{.script_lines = &lines}};
  shard.rows.make_cold();
  shard.eval("redis.log(redis.LOG_WARNING, 'a', 1) redis.call('get', 'a')");
  CHECK(lines.all == std::vector<std::string>{"3 a 1"});
  shard.eval("for i = 1, 1000 do redis.log(0, i) end");
  CHECK(lines.all.size() == 21);
}

TEST_CASE("scripts: only the excessive call of a script fails") {
  auto lines = script_lines_in_memory{};
  auto shard = script_fixture{{.script_lines = &lines}};
  const auto count_to = [&](std::string_view limit) {
    return shard.send(
      {"eval", "for i = 1, tonumber(ARGV[1]) do end return 1", "0", limit});
  };
  CHECK(count_to("1e6") == ":1\r\n");
  CHECK(count_to("1e12") == script_stopped("it ran too long"));
  CHECK_FALSE(lines.last_stopped.empty());
  CHECK(count_to("1e6") == ":1\r\n");
}
