#include "router/dubbo/registry/url.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "router/dubbo/import/printable.hpp"

#include <fmt/format.h>

namespace troupe::dubbo {

namespace {

constexpr auto parameters_max = std::size_t{2'000};

/// Removes the text up to the next `sign` from `rest`, with the sign, and returns it.
std::string_view take_until(char sign, std::string_view& rest) {
  const auto result = rest.substr(0, rest.find(sign));
  rest.remove_prefix(std::min(result.size() + 1, rest.size()));
  return result;
}

} // namespace

std::string url::operator[](std::string_view name) const {
  return find_or(parameters, name);
}

std::string url_decoded(std::string_view text) {
  return printable(percent_decode_leniently(replace_all(text, "+", " ")));
}

std::optional<url> url_of_znode(std::string_view name) {
  const auto text = url_decoded(name);
  auto query = std::string_view{text};
  auto rest = take_until('?', query);
  const auto protocol = take_until(':', rest);
  if (protocol.empty() || !rest.starts_with("//"))
    return std::nullopt;
  rest.remove_prefix(2);
  auto address = take_until('/', rest);
  address.remove_prefix(address.rfind('@') + 1);
  auto result = url{std::string{protocol}, std::string{address}, std::string{rest}};
  while (!query.empty() && result.parameters.size() < parameters_max) {
    auto value = take_until('&', query);
    const auto key = take_until('=', value);
    result.parameters[std::string{key}] = value;
  }
  if (address.empty() || !query.empty())
    return std::nullopt;
  return result;
}

std::string znode_of(const url& x) {
  auto text = fmt::format("{}://{}/{}?", x.protocol, x.address, x.path);
  for (const auto& [name, value] : x.parameters)
    text += fmt::format("{}={}&", name, value);
  text.pop_back();
  return percent_encode(text, ".-_");
}

} // namespace troupe::dubbo
