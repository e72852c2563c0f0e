/// A text template in the load balancer's routes file. Names in braces (docs/proxy/routes.md) stand
/// for parts of a request: "https://{host}{target}". Each value is escaped for the place where the
/// result is used (`template_place`), so that no request can inject a header, argument or tag.
#pragma once

#include "router/front/routes/pcre2_pattern.hpp"
#include "router/front/routes/re2_pattern.hpp"
#include "router/front/routes/request_info.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace troupe::router::front {

struct value_map;

enum class template_place : std::uint8_t { plain, field, html, json, url };

/// The result of `route_template::expand_target`.
struct new_target {
  std::string path; ///< Decoded, but not yet normal.
  std::optional<std::string> query;
};

class route_template {
public:
  route_template() = default;

  /// Parses `source`. An unknown name stays literal text; see `unknown_name`.
  route_template(std::string_view source);
  route_template(const std::string& source) : route_template{std::string_view{source}} {}
  route_template(const char* source) : route_template{std::string_view{source}} {}

  /// Parses `source`, with \1 as {1} and \\ as one backslash. Other escapes give
  /// ec::invalid_config.
  [[nodiscard]] static expected<route_template> with_backslashes(std::string_view source);

  /// Fills in the values of request `x`. Invalid if the regexes of a `value_map` exhaust `budget`.
  [[nodiscard]] std::string
  expand(const request_info& x, template_place where, match_budget& budget) const;

  /// The same without a budget, for a route whose maps `route_walk` has already evaluated.
  [[nodiscard]] std::string expand(const request_info& x, template_place where) const;

  /// Expands to a path and a query. `keeps_query` appends the request's query, unless the template
  /// places it or ends with `?`. Without `decodes`, %41 in an argument stays three characters.
  [[nodiscard]] new_target expand_target(
    const request_info& x, bool keeps_query = true, bool decodes = true) const;

  [[nodiscard]] bool empty() const { return source_.empty(); }
  [[nodiscard]] const std::string& source() const { return source_; }

  /// The first name that stands for nothing, or an empty text.
  [[nodiscard]] const std::string& unknown_name() const { return unknown_; }

  /// The highest of {1} to {9}; 0 if there is none.
  [[nodiscard]] std::size_t highest_group() const;

  /// The names of the maps that it reads, in lower case.
  [[nodiscard]] const std::vector<std::string>& map_names() const { return map_names_; }

  enum class part : std::uint8_t {
    text, ///< Literal text. All other values are placeholders.
    scheme,
    host,
    port,
    method,
    target,
    path,
    query,
    marked_query, ///< {?query}: with a leading `?`, unless empty.
    client,
    forwarded_for,
    trace,
    request_id,
    user,
    field,
    has_field,
    cookie,
    argument,
    group, ///< {1} to {9}: a capture of the route's regex.
    cache_status,
    map,
  };

  /// One literal or placeholder of a parsed template.
  struct piece {
    part what = part::text;
    std::string text{}; ///< The text itself, or the name of a field, cookie or argument.
    std::size_t group = 0;
    std::optional<std::string> value{}; ///< As it was when a map was looked up.
  };

private:
  void add_text(std::string_view text);
  void add_source(std::string_view source);
  [[nodiscard]] std::vector<piece>
  with_map_values(const request_info& x, match_budget& budget) const;
  [[nodiscard]] static std::vector<piece>
  look_up(const value_map& map, const request_info& x, match_budget& budget);
  [[nodiscard]] static std::vector<piece>
  value_of_map(const value_map& map, const request_info& x, match_budget& budget);

  std::string source_;
  std::vector<piece> pieces_;
  std::string unknown_;
  std::vector<std::string> map_names_;
};

/// Decodes the marks and letters of a URL up to its first `?`, as `rewrite` of nginx does.
[[nodiscard]] std::string decoded_redirect(std::string_view url);

/// Parses a template as the value of a setting (`config_key`).
[[nodiscard]] error read_value(std::string_view text, route_template& result);
[[nodiscard]] std::string print_value(const route_template& x);

// A table that computes a value from a request, as `map` of nginx. Templates read {map.NAME}.
struct value_map {
  route_template subject; ///< Expands to the key that is looked up.
  std::unordered_map<std::string, route_template> exact{}; ///< Keys are in lower case.
  std::vector<std::pair<text_pattern, route_template>> patterns{};
  route_template otherwise{};
  bool is_volatile = false; ///< Otherwise a request keeps the value of its first look-up.
};

/// A list of the map results that one request has cached. Immutable, so copies can share it.
struct kept_map_value {
  const value_map* map = nullptr;
  std::vector<route_template::piece> pieces;
  std::shared_ptr<const kept_map_value> next;
};

/// All maps of a routes file. No map reads itself, directly or through others.
struct value_maps {
  std::map<std::string, value_map> by_name; ///< In lower case.
};

} // namespace troupe::router::front
