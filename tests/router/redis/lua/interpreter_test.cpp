// tests/router/redis/commands/script_commands_test.cpp compares the libraries with those of Redis.
#include "router/redis/lua/interpreter.hpp"
#include "router/redis/lua/script_text.hpp"

#include <stdexcept>
#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

/// Answers each command with 1. The names `throw` and `stop` do that.
struct counting_host : script_host {
  call_result call(script_words request, resp_version, std::string& out) override {
    ++call_count;
    if (request[0] == "throw")
      throw std::runtime_error{"disk"};
    put_integer(out, 1);
    return {.work = work_of_call, .stops = request[0] == "stop"};
  }
  [[nodiscard]] script_permit permit_of(script_words) const override {
    return script_permit::granted;
  }
  void log(int, std::string_view) override {}

  script_result run(const std::string& text) {
    const auto digest = script_digest(text);
    return run_script({.digest = digest, .text = text, .reply_bytes_max = 1'000}, *this);
  }

  int call_count = 0;
  std::uint64_t work_of_call = 0;
};

} // namespace

TEST_CASE_FIXTURE(
  counting_host, "interpreter: a script cannot catch an exception of its host") {
  CHECK_THROWS_AS(run("pcall(redis.call, 'throw') redis.pcall('a')"), std::runtime_error);
  CHECK(call_count == 1);
  CHECK(run("return redis.call('a')").reply == ":1\r\n");
}

TEST_CASE_FIXTURE(
  counting_host, "interpreter: a script that is stopped calls nothing more") {
  const auto stopped
    = run("coroutine.resume(coroutine.create(function() redis.call('stop') end))"
          " return redis.pcall('a')");
  CHECK(stopped.stop == script_stop::by_host);
  CHECK(call_count == 1);
}

TEST_CASE_FIXTURE(counting_host, "interpreter: tonumber agrees with the arithmetic") {
  for (const std::string text :
       {"0", "-0", "-7", "010", " 5", "0x10", "1e3", "2.5", "9007199254740993"})
    CHECK(
      run("local x = '" + text + "' return 1 / tonumber(x) == 1 / x").reply == ":1\r\n");
  CHECK(run("return tonumber('10', 16)").reply == ":16\r\n");
  CHECK(run("return tonumber('') or tonumber('1x') or 3").reply == ":3\r\n");
}

TEST_CASE_FIXTURE(counting_host, "interpreter: the work of commands counts") {
  work_of_call = script_work_max / 10;
  CHECK(run("while true do redis.call('a') end").stop == script_stop::work);
  CHECK(call_count == 10);
}

TEST_CASE_FIXTURE(counting_host, "interpreter: more scripts than it keeps all run") {
  for (auto i = 0; i < 2'500; ++i)
    REQUIRE(run("return " + std::to_string(i)).reply == integer_reply(i));
  const auto count = compiled_script_count();
  CHECK(run("return 0").reply == ":0\r\n");
  CHECK(compiled_script_count() == count + 1);
}

TEST_CASE("interpreter: a text beyond the limit is not compiled") {
  const auto text = std::string(script_bytes_max, ' ');
  CHECK(compile_error(script_digest(text), text).empty());
  CHECK(compile_error(script_digest(text + ' '), text + ' ')
          .starts_with("ERR the script has"));
}
