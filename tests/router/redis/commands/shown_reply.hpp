/// Replies in one line, for tests: `*[a :1 _]` is an array of a bulk string, an integer and a null.
#pragma once

#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <cstddef>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::redis;

/// Removes one reply from `rest`, and appends its line to `out`.
inline void show_next_reply(std::string_view& rest, std::string& out) {
  const auto end = rest.find("\r\n");
  REQUIRE(end != std::string_view::npos);
  const auto line = rest.substr(0, end);
  rest.remove_prefix(end + 2);
  if (line.ends_with("-1") || line.find_first_of("$*%") != 0) {
    out += line;
    return;
  }
  const auto count = std::size_t{std::stoul(std::string{line.substr(1)})};
  if (line[0] == '$') {
    out += count == 0 ? "''" : rest.substr(0, count);
    rest = rest.substr(count + 2);
    return;
  }
  out.append({line[0], '['});
  for (auto i = std::size_t{0}; i < (line[0] == '%' ? 2 * count : count); ++i) {
    out += i > 0 ? " " : "";
    show_next_reply(rest, out);
  }
  out += ']';
}

inline std::string shown_reply(std::string_view reply) {
  auto result = std::string{};
  show_next_reply(reply, result);
  REQUIRE(reply.empty());
  return result;
}

/// A database in one slot, so that keys need no hash tag.
struct shown_reply_fixture : redis_fixture {
  explicit shown_reply_fixture(const string_evaluator_config& limits = {})
      : redis_fixture{limits} {
    select(1);
  }

  std::string ask(const std::string& line) { return shown_reply(reply_to(line)); }

  /// Checks lines of the form "command => reply".
  void check_dialogue(std::string_view lines) {
    constexpr auto arrow = std::string_view{" => "};
    lines.remove_prefix(lines.starts_with('\n') ? 1 : 0);
    while (!lines.empty()) {
      const auto line = lines.substr(0, lines.find('\n'));
      lines = lines.substr(line.size() + 1);
      const auto command = std::string{line.substr(0, line.find(arrow))};
      CAPTURE(command);
      CHECK(ask(command) == std::string{line.substr(command.size() + arrow.size())});
    }
  }
};

} // namespace troupe::router
