/// The state of an HTTP request in the load balancer, which route conditions and templates read.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/text.hpp"
#include "router/front/routes/site.hpp"
#include "router/http/characters.hpp"
#include "router/http/head.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

struct kept_map_value;
struct value_maps;

struct request_info {
  const request_head* head = nullptr;
  front::entrance entrance{};       ///< The port at which the request arrived.
  bool is_encrypted = false;        ///< The original client, before any proxy, used TLS.
  std::string_view client{};        ///< The client's address, behind all trusted proxies.
  std::string_view trace{};         ///< The trace id.
  const value_maps* maps = nullptr; ///< The look-up tables, as `map` in nginx.
  mutable std::shared_ptr<const kept_map_value> map_values{}; ///< Cached look-ups.
  bool reads_underscores = false;  ///< {field.a-b} also finds A_B.
  std::string_view cache_status{}; ///< A literal such as "HIT".

  std::string path{};                 ///< Decoded and normalized (path.hpp).
  std::string bare{};                 ///< The variant of `path` that matched the route.
  std::optional<std::string> query{}; ///< As it was sent, without the question mark.
  bool is_rewritten = false;          ///< Forward `path` instead of the original target.
  std::vector<std::string> groups{};  ///< The captures of the route's regex.

  /// Takes path and query from an encoded target. Returns false if the path is not valid.
  [[nodiscard]] bool take_target(std::string_view target);

  /// False if the name is too long for DNS, or the port is no number. Servers could read such a
  /// host as that of another site.
  [[nodiscard]] bool has_valid_host() const;

  /// Returns the host in lower case, without the port and without a dot at the end.
  [[nodiscard]] std::string host() const;
};

/// The name and the password in `Authorization: Basic`.
struct basic_login {
  std::string user;
  std::string password;
};

[[nodiscard]] std::optional<basic_login> login_of(const request_head& x);

// Returns the trimmed values of all cookies called `name` in any letter case. It parses as the most
// lenient server would, so that a client cannot evade a check.
[[nodiscard]] inline std::vector<std::string_view>
cookie_values(const request_head& x, std::string_view name) {
  const auto bare = [](std::string_view text) { return trimmed(text, " \t"); };
  auto result = std::vector<std::string_view>{};
  for (const auto& field : x.fields) {
    if (!equals_ignoring_case(field.name, "cookie"))
      continue;
    for (auto rest = field.value; !rest.empty();) {
      const auto item = take_item(rest, ';');
      const auto equals = item.find('=');
      if (
        equals != std::string_view::npos
        && equals_ignoring_case(bare(item.substr(0, equals)), name))
        result.push_back(bare(item.substr(equals + 1)));
    }
  }
  return result;
}

/// An owning copy of a request line and its headers, for use after the input buffer is gone.
class kept_head : public noncopyable {
public:
  explicit kept_head(const request_head& x);

  [[nodiscard]] const request_head& get() const { return head_; }

  /// Sets the length of the body, once that has been buffered.
  void body_has(std::uint64_t bytes);

  /// Makes it a GET without a body. A HEAD stays one.
  void drop_body();

  /// Removes the range headers and the conditional headers.
  void drop_conditions();

private:
  std::string text_;
  request_head head_; // Its views point into `text_`.
};

} // namespace troupe::router::front
