// Damages what scripts pass to cjson, cmsgpack, struct and patterns, and sometimes the scripts.
#include "router/redis/lua/interpreter.hpp"
#include "router/redis/lua/script_text.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace troupe::router::test;
using namespace std::literals;

namespace {

constexpr auto lua_bits = std::array{
  "["sv,
  "{"sv,
  R"(")"sv,
  R"(\ud800)"sv,
  "%"sv,
  "("sv,
  ")"sv,
  "%1"sv,
  "%f["sv,
  "-"sv,
  "2147483647"sv,
  "1e999"sv,
  "\xdd\xff\xff\xff\xff"sv,
  "\xdb"sv,
  "\x91"sv,
  "c0"sv,
  "!"sv,
  "\0"sv};

// A script and its two arguments.
constexpr auto lua_uses = std::to_array<std::array<std::string_view, 3>>({
  {"local x = cjson.decode(ARGV[1]) return {x, cjson.encode(x), cmsgpack.pack(x)}",
   R"({"a": [1, -2.5e3, null, true], "b": {"c": "\u00e4\n\ud83d\ude00"}})", ""},
  {"local x = {cmsgpack.unpack(ARGV[1])} return {cmsgpack.pack(x), cmsgpack.unpack_one(ARGV[1], 1)}",
   "\x82\xa1k\x93\x01\xcd\x01\x02\xc3\xa1v\xca\x3f\x80\x01\x01\xd9\x02xy", ""},
  {"return {struct.pack(ARGV[1], struct.unpack(ARGV[1], ARGV[2])), struct.size(ARGV[1])}",
   ">!4bHi3c2dx<Lf", "0123456789012345678901234567890123456789"},
  {"for a in ARGV[2]:gmatch(ARGV[1]) do end return {ARGV[2]:gsub(ARGV[1], ARGV[2])}",
   "(%a+)=([^,%d]-)%b()()%f[%w].?$", "key=v(a(b))%1c, x=()y"},
  {"return {ARGV[1]:format(1, ARGV[2], 2.5, ARGV[2]), bit.tohex(1, -4), redis.call('a', 1)}",
   "%5d %-3s %.2f %q", "a\nb"},
});

struct fuzzed_host final : script_host {
  call_result call(script_words, resp_version, std::string& out) override {
    out += "*2\r\n%1\r\n+k\r\n,1.5\r\n$1\r\na\r\n";
    return {};
  }
  [[nodiscard]] script_permit permit_of(script_words) const override {
    return script_permit::granted;
  }
  void log(int, std::string_view) override {}
};

} // namespace

int main(int count, char** arguments) {
  return run_fuzzer(count, arguments, [](random_source& random) {
    const auto& use = lua_uses.at(random.below(lua_uses.size()));
    const auto first = damaged(std::string{use[1]}, lua_bits, random);
    const auto second = damaged(std::string{use[2]}, lua_bits, random);
    auto text = std::string{use[0]};
    if (random.chance(0.2))
      text = damaged(text, lua_bits, random);
    const auto words = std::array<std::string_view, 2>{first, second};
    auto host = fuzzed_host{};
    const auto done = run_script(
      {.digest = script_digest(text),
       .text = text,
       .arguments = words,
       .reply_bytes_max = 65'536,
       .has_time
       = [left = 20](duration ahead) mutable { return ahead < 2ms && --left > 0; }},
      host);
    expect(
      done.reply.empty() == (done.stop != script_stop::none), text,
      "no reply, and no stop");
  });
}
