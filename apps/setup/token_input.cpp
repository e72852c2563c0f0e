#include "apps/setup/token_input.hpp"

#include "actors/base/text.hpp"
#include "actors/os/posix_program.hpp"

#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <iostream>

#include <unistd.h>

namespace troupe::apps {

namespace {

constexpr auto token_input_bytes_max = std::size_t{4'096};

} // namespace

expected<std::string> read_token_text(bool is_needed, duration deadline) {
  if (const auto* text = std::getenv(token_variable); text != nullptr && *text != '\0')
    return std::string{text};
  if (::isatty(STDIN_FILENO) != 0) {
    auto line = std::string{};
    if (is_needed) {
      std::cerr << "Token: " << std::flush;
      std::getline(std::cin, line);
    }
    return line;
  }
  auto text = actors::read_from_program(
    STDIN_FILENO, token_input_bytes_max,
    is_needed ? deadline : duration{std::chrono::seconds{1}});
  if (text)
    return text;
  if (!is_needed)
    return std::string{};
  return fail(
    ec::invalid_argument, std::string{"no token has arrived on the standard input, and "}
                            + token_variable + " has none");
}

expected<cluster::key_ring> parse_join_token(std::string_view text) {
  // A terminal may have broken the long line.
  auto plain = std::string{text};
  std::erase_if(plain, [](char x) { return is_space(x) || x == '"' || x == '\''; });
  if (plain.empty())
    return fail(
      ec::invalid_argument,
      std::string{"give the token on the standard input or in "} + token_variable
        + "; 'token' in the shell of the cluster prints the whole command");
  if (plain.find('\0') != plain.npos)
    return fail(
      ec::invalid_argument, "the token is not plain text; is it saved as UTF-16?");
  auto result = cluster::key_ring::parse(plain);
  if (!result)
    return fail(
      ec::invalid_argument,
      "the token is wrong: it must begin with 'troupe-key:', and end with 64 hexadecimal digits; "
      "copy it again");
  if (cluster::role_in(result->own().identity) != cluster::key_role::join)
    return fail(
      ec::invalid_argument,
      "this is a key, and no token; 'token' in the shell of the cluster makes one");
  return result;
}

} // namespace troupe::apps
