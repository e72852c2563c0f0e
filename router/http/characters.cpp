#include "router/http/characters.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

namespace troupe::router {

namespace {

constexpr std::uint8_t in_token = 1;
constexpr std::uint8_t in_text = 2;
constexpr std::uint8_t in_target = 4;
constexpr std::uint8_t in_host = 8;

constexpr auto alphanumeric
  = std::string_view{"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"};

constexpr std::array<std::uint8_t, 256> make_sets() {
  auto result = std::array<std::uint8_t, 256>{};
  const auto add = [&](std::string_view characters, std::uint8_t set) {
    for (const auto x : characters)
      result[static_cast<unsigned char>(x)] |= set;
  };
  for (std::size_t i = ' '; i < result.size(); ++i)
    if (i != 127) // Some servers end a target at #, others do not.
      result[i] |= i == ' ' || i == '#' ? in_text : in_text | in_target;
  add("\t", in_text);
  add(alphanumeric, in_token | in_host);
  add("!#$%&'*+-.^_`|~", in_token);
  add("-._~%!$&'()*+;=:[]", in_host); // A comma could join two hosts.
  return result;
}

constexpr auto character_sets = make_sets();

bool all_in(std::uint8_t set, std::string_view characters) {
  return std::ranges::all_of(characters, [set](char x) {
    return (character_sets[static_cast<unsigned char>(x)] & set) != 0;
  });
}

} // namespace

bool is_token(std::string_view x) { return !x.empty() && all_in(in_token, x); }
bool is_text(std::string_view x) { return all_in(in_text, x); }
bool is_target(std::string_view x) { return !x.empty() && all_in(in_target, x); }
bool is_host(std::string_view x) { return all_in(in_host, x); }

} // namespace troupe::router
