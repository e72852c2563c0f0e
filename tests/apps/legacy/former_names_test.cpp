#include "apps/legacy/former_commands.hpp"
#include "apps/legacy/former_names.hpp"

#include <array>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

TEST_CASE("legacy: a program has its own commands and their flags") {
  auto code = std::uint32_t{0};
  const auto command = troupe::apps::app_command{
    .name = "end",
    .about = "end with a code",
    .flags = {{"--code", "N", "the code", &code}},
    .run = [&] { return troupe::expected<int>{static_cast<int>(code)}; }};
  auto words = std::array<std::string, 4>{"demo", "end", "--code", "7"};
  auto argv
    = std::array{words[0].data(), words[1].data(), words[2].data(), words[3].data()};
  CHECK(troupe::apps::run(4, argv.data(), {.name = "demo", .commands = {command}}) == 7);
}

TEST_CASE("legacy: a command has the bytes that 7d9aa6a gave it") {
  using namespace troupe::router;
  auto set = data_command{.what = command_id::set, .number = 3, .arguments = {"k", "v"}};
  set.add(data_flag::if_absent);
  CHECK(encode(set).bytes == "\x20\x01\x06\x02\x01k\x01v");
}
