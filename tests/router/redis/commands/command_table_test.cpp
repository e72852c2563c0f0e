#include "router/redis/commands/command_table.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

using words = std::vector<std::string_view>;

std::string failure_of(const words& request) { return look_up_command(request).failure; }

std::vector<std::string> keys_of(const words& request) {
  auto found = look_up_command(request);
  REQUIRE(found.spec != nullptr);
  auto result = std::vector<std::string>{};
  for_each_key(
    *found.spec, request_arguments{request}.subspan(1),
    [&](std::string_view key) { result.emplace_back(key); });
  return result;
}

} // namespace

TEST_CASE("command_table: finds each of its rows by name, in any case") {
  for (const auto& x : all_commands()) {
    CHECK(find_command(x.name) == &x);
    CHECK(std::ranges::is_sorted(x.subcommands, {}, &command_spec::name));
    for (const auto& sub : x.subcommands)
      CHECK(find_subcommand(x, sub.name.substr(x.name.size() + 1)) == &sub);
  }
  CHECK(find_command("GeTeX")->name == "getex");
  CHECK(find_command("ge") == nullptr);
  CHECK(find_command("getexx") == nullptr);
  CHECK(find_command("") == nullptr);
}

TEST_CASE("command_table: no two rows have one number, and kinds agree with numbers") {
  auto ids = std::set<command_id>{};
  for (const auto& x : all_commands()) {
    CHECK(ids.insert(x.id).second);
    for (const auto& sub : x.subcommands)
      CHECK(ids.insert(sub.id).second);
    CHECK(is_read(x.id) == (x.kind == command_kind::read));
    CHECK(is_write(x.id) == (x.kind == command_kind::write));
    CHECK(
      (x.is_data() || x.keys.first == 0 || x.id == command_id::watch
       || x.group == "pubsub"));
    CHECK(is_read(x.id) == (x.answer != nullptr));
    CHECK(is_write(x.id) == (x.evaluate != nullptr));
    CHECK(find_command(x.name) == &x);
  }
}

TEST_CASE("command_table: earlier versions know data commands by the same numbers") {
  const auto numbers = std::map<std::string_view, std::uint8_t>{
    {"get", 1},        {"mget", 2},     {"exists", 3},        {"strlen", 4},
    {"ttl", 5},        {"pttl", 6},     {"expiretime", 7},    {"pexpiretime", 8},
    {"type", 9},       {"set", 32},     {"setnx", 33},        {"setex", 34},
    {"psetex", 35},    {"getset", 36},  {"getdel", 37},       {"getex", 38},
    {"mset", 39},      {"msetnx", 40},  {"append", 41},       {"incr", 42},
    {"incrby", 43},    {"decr", 44},    {"decrby", 45},       {"del", 46},
    {"unlink", 47},    {"expire", 48},  {"pexpire", 49},      {"expireat", 50},
    {"pexpireat", 51}, {"persist", 52}, {"hget", 11},         {"hmget", 12},
    {"hexists", 13},   {"hlen", 14},    {"hstrlen", 15},      {"hgetall", 16},
    {"hkeys", 17},     {"hvals", 18},   {"hscan", 19},        {"hrandfield", 20},
    {"dump", 21},      {"hset", 53},    {"hmset", 54},        {"hsetnx", 55},
    {"hdel", 56},      {"hincrby", 57}, {"hincrbyfloat", 58}, {"rename", 59},
    {"renamenx", 60},  {"restore", 61}, {"hextend", 62}};
  for (const auto& [given_name, number] : numbers) {
    const auto& name = given_name;
    CHECK_MESSAGE(find_command(name)->id == command_id{number}, name);
    CHECK(find_data_command(command_id{number}) == find_command(name));
  }
  CHECK(find_data_command(command_id::ping) == nullptr);
}

TEST_CASE("command_table: looks subcommands up by both names") {
  CHECK(look_up_command(words{"CLUSTER", "Slots"}).spec->id == command_id::cluster_slots);
  CHECK(look_up_command(words{"COMMAND"}).spec->id == command_id::command);
}

TEST_CASE("command_table: says what is wrong in Redis's words") {
  CHECK(
    failure_of({"nosuch", "a", "b"})
    == "ERR unknown command 'nosuch', with args beginning with: 'a' 'b' ");
  CHECK(
    failure_of({"nosuch"}) == "ERR unknown command 'nosuch', with args beginning with: ");
  CHECK(failure_of({"GET"}) == "ERR wrong number of arguments for 'get' command");
  CHECK(
    failure_of({"get", "a", "b"}) == "ERR wrong number of arguments for 'get' command");
  CHECK(failure_of({"del"}) == "ERR wrong number of arguments for 'del' command");
  CHECK(
    failure_of({"MSET", "a", "1", "b"})
    == "ERR wrong number of arguments for 'mset' command");
  CHECK(failure_of({"CLUSTER"}) == "ERR wrong number of arguments for 'cluster' command");
  CHECK(
    failure_of({"CLUSTER", "FOO"})
    == "ERR unknown subcommand 'FOO'. CLUSTER has: COUNTKEYSINSLOT GETKEYSINSLOT INFO KEYSLOT "
       "MYID NODES SHARDS SLOTS");
  CHECK(failure_of({"xgroup", "x"}) == "ERR unknown subcommand 'x'. Try XGROUP HELP.");
  CHECK(
    failure_of({"cluster", "keyslot"})
    == "ERR wrong number of arguments for 'cluster|keyslot' command");
}

TEST_CASE("command_table: quotes no more than 128 bytes of a command's arguments") {
  auto name = std::string(200, 'n');
  auto argument = std::string(200, 'a');
  auto text = failure_of({name, argument, argument});
  CHECK(
    text
    == "ERR unknown command '" + std::string(128, 'n') + "', with args beginning with: '"
         + std::string(128, 'a') + "' ");
}

TEST_CASE("command_table: keys are where the table says") {
  CHECK(keys_of({"get", "a"}) == std::vector<std::string>{"a"});
  CHECK(keys_of({"set", "a", "1", "EX", "9"}) == std::vector<std::string>{"a"});
  CHECK(keys_of({"del", "a", "b", "c"}) == std::vector<std::string>{"a", "b", "c"});
  CHECK(keys_of({"mset", "a", "1", "b", "2"}) == std::vector<std::string>{"a", "b"});
  CHECK(keys_of({"rename", "a", "b"}) == std::vector<std::string>{"a", "b"});
  CHECK(keys_of({"hset", "a", "f", "1", "g", "2"}) == std::vector<std::string>{"a"});
  CHECK(keys_of({"ping"}).empty());
}

TEST_CASE("command_table: an internal row is found only by its number") {
  CHECK(find_data_command(command_id{700})->name == "transaction");
  CHECK(find_command("transaction") == nullptr);
}
