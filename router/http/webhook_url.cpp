#include "router/http/webhook_url.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <optional>

namespace troupe::router {

namespace {

constexpr auto url_form = "a URL like http://host:port/path or https://host/path";

/// Source: RFC 7617, section 2.
std::string basic_authorization(std::string_view login) {
  const auto* colon = has_substring(login, ":") ? "" : ":";
  return "Basic " + to_base64(percent_decode_leniently(login) + colon);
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
  auto result = read_webhook_url(trimmed(text, " \t\r\n"));
  if (!result)
    return fail(
      ec::invalid_argument,
      std::string{"is not "} + url_form
        + ", without quotes and blanks; in user:password@host, write / as %2F and ? as %3F");
  return std::move(*result);
}

} // namespace troupe::router
