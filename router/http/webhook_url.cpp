#include "router/http/webhook_url.hpp"

#include "router/http/characters.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>

namespace troupe::router {

namespace {

constexpr auto url_form = "a URL like http://host:port/path or https://host/path";

/// A % without two hex digits stands for itself.
std::string without_percent_codes(std::string_view text) {
  auto result = std::string{};
  for (auto i = std::size_t{0}; i < text.size(); ++i)
    if (
      text[i] == '%' && i + 2 < text.size() && router::hex_digit(text[i + 1]) >= 0
      && router::hex_digit(text[i + 2]) >= 0) {
      result += static_cast<char>(
        16 * router::hex_digit(text[i + 1]) + router::hex_digit(text[i + 2]));
      i += 2;
    } else {
      result += text[i];
    }
  return result;
}

/// Source: RFC 7617, section 2; RFC 4648, section 4.
std::string basic_authorization(std::string_view login) {
  constexpr auto digits = std::string_view{
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"};
  const auto text = without_percent_codes(login)
                    + (login.find(':') == std::string_view::npos ? ":" : "");
  auto result = std::string{"Basic "};
  for (auto i = std::size_t{0}; i < text.size(); i += 3) {
    const auto count = std::min(text.size() - i, std::size_t{3});
    auto bits = std::uint32_t{0};
    for (auto j = std::size_t{0}; j < 3; ++j)
      bits = (bits << 8U) | (j < count ? static_cast<std::uint8_t>(text[i + j]) : 0U);
    for (auto j = std::size_t{0}; j < 4; ++j)
      result += j <= count ? digits[(bits >> (18 - 6 * j)) & 63U] : '=';
  }
  return result;
}

std::optional<webhook_url> read_webhook_url(std::string_view text) {
  auto result = webhook_url{};
  result.is_secure = text.starts_with("https://");
  if (!result.is_secure && !text.starts_with("http://"))
    return std::nullopt;
  text.remove_prefix(text.find("//") + 2);
  if (const auto at = text.substr(0, text.find_first_of("/?")).rfind('@');
      at != std::string_view::npos) {
    result.authorization = basic_authorization(text.substr(0, at));
    text.remove_prefix(at + 1);
  }
  const auto path = std::min(text.find_first_of("/?"), text.size());
  auto server = std::string{text.substr(0, path)};
  if (server.find(':', server.rfind(']') + 1) == std::string::npos)
    server += result.is_secure ? ":443" : ":80";
  auto address = actors::parse_address(server);
  // What else a URL may have would end in the header of the request.
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '#'; };
  if (!address || !std::ranges::all_of(text, is_plain))
    return std::nullopt;
  result.server = std::move(*address);
  const auto target = std::string{text.substr(path)};
  result.target = target.starts_with('/') ? target : "/" + target;
  return result;
}

} // namespace

expected<webhook_url> webhook_url::parse(std::string_view text) {
  auto result = read_webhook_url(text);
  if (!result)
    return fail(ec::invalid_argument, "'" + std::string{text} + "' is not " + url_form);
  if (!result->authorization.empty())
    return fail(
      ec::invalid_argument,
      "this URL must not have a user or password, because others can see it");
  return std::move(*result);
}

expected<webhook_url> webhook_url::parse_secret(std::string_view text) {
  constexpr auto blanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  auto result = read_webhook_url(text.substr(0, text.find_last_not_of(blanks) + 1));
  if (!result)
    return fail(
      ec::invalid_argument,
      std::string{"is not "} + url_form
        + ", without quotes and blanks; in user:password@host, write / as %2F and ? as %3F");
  return std::move(*result);
}

} // namespace troupe::router
