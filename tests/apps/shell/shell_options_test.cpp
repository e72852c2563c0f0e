#include "apps/shell/subcommands.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

error read(const std::string& flag, const std::string& value) {
  const auto command = shell_command();
  const auto found = std::ranges::find(command.flags, flag, &app_flag::name);
  REQUIRE(found != command.flags.end());
  auto wrong = found->into.read(value);
  if (wrong)
    return wrong;
  const auto code = command.run();
  return code ? error{} : code.error();
}

TEST_CASE("shell_options: the default is the node on this machine") {
  const auto command = shell_command();
  CHECK(command.flags.front().into.default_text() == "127.0.0.1:7400");
}

TEST_CASE("shell_options: each bad value is refused before the shell connects") {
  struct row {
    std::string flag;
    std::string value;
  };
  for (const auto& each : std::vector<row>{
         {"--connect", "localhost"},
         {"--connect", ":x"},
         {"--timeout", "5"},
         {"--timeout", "0 s"},
         {"--timeout", "2 d"}}) {
    CAPTURE(each.value);
    CHECK(!!read(each.flag, each.value));
  }
}

} // namespace
} // namespace troupe::apps
