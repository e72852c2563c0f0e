#include "router/http/webhook_url.hpp"

#include <algorithm>

namespace troupe::monitor {

expected<webhook_url> webhook_url::parse(std::string_view text) {
  const auto wrong = fail(
    ec::invalid_argument, "'" + std::string{text}
                            + "' is not a URL like http://host:port/path or "
                              "https://host/path");
  auto result = webhook_url{};
  for (const auto* scheme : {"http://", "https://"})
    if (text.starts_with(scheme)) {
      result.is_secure = std::string_view{scheme} == "https://";
      text.remove_prefix(std::string_view{scheme}.size());
      const auto path = std::min(text.find_first_of("/?"), text.size());
      auto server = std::string{text.substr(0, path)};
      if (server.find(':', server.rfind(']') + 1) == std::string::npos)
        server += result.is_secure ? ":443" : ":80";
      auto address = actors::parse_address(server);
      // What else a URL may have would end in the header of the request.
      const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '#'; };
      if (
        !address || server.find('@') != std::string::npos
        || !std::ranges::all_of(text, is_plain))
        return wrong;
      result.server = std::move(*address);
      const auto target = std::string{text.substr(path)};
      result.target = target.starts_with('/') ? target : "/" + target;
      return result;
    }
  return wrong;
}

} // namespace troupe::monitor
