// Nodes of different releases send each other commands, so the encoding of each is pinned.
#include "router/redis/commands/data_command.hpp"
#include "router/redis/protocol/inline_request.hpp"
#include "tests/support/source_path.hpp"

#include <cstdint>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

/// A line of `command-encodings.txt`.
struct pinned_encoding {
  std::vector<std::string> request;
  std::vector<std::string> fields; ///< Id, flags, number, and the arguments.

  [[nodiscard]] bool is_refused() const {
    return fields.size() == 1 && fields[0] == "refused";
  }
};

std::vector<pinned_encoding> pinned_encodings() {
  auto file = std::ifstream{test::source_path("tests/data/command-encodings.txt")};
  REQUIRE(file);
  auto result = std::vector<pinned_encoding>{};
  for (auto line = std::string{}; std::getline(file, line);) {
    if (line.empty() || line.starts_with('#'))
      continue;
    auto parts = std::vector<std::string_view>{};
    REQUIRE(split_inline(line, parts));
    auto& added = result.emplace_back();
    auto* side = &added.request;
    for (const auto x : parts)
      if (x == "=>")
        side = &added.fields;
      else
        side->emplace_back(x);
    REQUIRE_MESSAGE((added.is_refused() || added.fields.size() >= 3), line);
  }
  return result;
}

/// Follows docs/internals/formats/command.md, and shares no code with `encode`.
std::string pinned_bytes(const pinned_encoding& x) {
  auto result = std::string{};
  const auto put = [&result](std::uint64_t n) {
    for (; n >= 128; n /= 128)
      result += static_cast<char>(128 + n % 128);
    result += static_cast<char>(n);
  };
  const auto id = std::stoull(x.fields[0]);
  if (id >= 128)
    result += '\xff';
  put(id);
  put(std::stoull(x.fields[1]));
  const auto number = std::stoll(x.fields[2]);
  const auto doubled = 2 * static_cast<std::uint64_t>(number);
  put(number < 0 ? ~doubled : doubled);
  put(x.fields.size() - 3);
  for (std::size_t i = 3; i < x.fields.size(); ++i) {
    put(x.fields[i].size());
    result += x.fields[i];
  }
  return result;
}

/// By name, with subcommands, and with the commands that clients cannot name.
std::map<std::string_view, const command_spec*> encodable_commands() {
  auto result = std::map<std::string_view, const command_spec*>{};
  for (auto id = 0; id < static_cast<int>(command_id_end); ++id)
    if (const auto* spec = find_data_command(static_cast<command_id>(id)))
      REQUIRE(result.emplace(spec->name, spec).second);
  return result;
}

/// The right side of a line.
std::string fields_to_pin(const data_command& x) {
  auto result = std::to_string(static_cast<int>(x.spec->id)) + ' '
                + std::to_string(x.flags) + ' ' + std::to_string(x.number);
  for (const auto argument : x.arguments)
    result.append(" ").append(argument.empty() ? "\"\"" : argument);
  return result;
}

} // namespace

TEST_CASE("command_encodings: every command has the bytes of earlier releases") {
  const auto all = encodable_commands();
  auto unpinned = all;
  for (const auto& x : pinned_encodings()) {
    const auto request
      = std::vector<std::string_view>{x.request.begin(), x.request.end()};
    CAPTURE(x.request[0]);
    const auto named = all.find(request[0]);
    const auto* spec = named != all.end() ? named->second : look_up_command(request).spec;
    REQUIRE(spec != nullptr);
    REQUIRE(spec->accepts(request.size()));
    unpinned.erase(spec->name);
    auto parsed = data_command{};
    const auto refusal = parse_data_command(*spec, request, parsed);
    REQUIRE_MESSAGE(x.is_refused() == !refusal.empty(), refusal);
    if (x.is_refused())
      continue;
    const auto bytes = pinned_bytes(x);
    const auto is_same
      = encode(parsed).bytes == bytes && decode_data_command(bytes) == parsed;
    CHECK_MESSAGE(is_same, "it is now " << fields_to_pin(parsed));
  }
  for (const auto& x : unpinned)
    FAIL_CHECK("command-encodings.txt has no line for " << x.first);
}
