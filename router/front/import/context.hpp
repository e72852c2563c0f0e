/// The state that all passes share while `troupe front import` translates an nginx configuration.
/// To *keep* or *refuse* a directive is to report it as translated or as untranslatable.
#pragma once

#include "router/front/import/expression.hpp"
#include "router/front/import/groups.hpp"
#include "router/front/import/limits.hpp"
#include "router/front/import/maps.hpp"
#include "router/front/import/syntax.hpp"
#include "router/front/import/translate.hpp"
#include "router/front/import/verdicts.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace troupe::router::front::nginx {

/// What each directive, and each row of a map, adds to `import_context::steps_left`.
inline constexpr auto steps_of_directive = std::size_t{1'000};

inline constexpr auto value_bytes_max = std::size_t{48} << 10; ///< Of an expanded value.

/// Differences from nginx that the report lists, and that no single directive causes.
enum class general : std::uint8_t {
  origin_fields,      ///< Backends always get X-Forwarded-For and similar headers.
  parameters,         ///< Some paths with ;parameters get 400.
  relative_redirects, ///< A redirect to a path stays relative.
  own_fields,         ///< The headers Server and Date differ.
  own_bodies          ///< The bodies of errors and redirects differ.
};

struct import_context {
  const configuration& files;
  const import_options& options;
  const directive& http;
  verdict_table& verdicts; ///< The report: the outcome for each directive.
  std::size_t& steps_left; ///< The budget of the whole import, with all its repetitions.
  std::string address_settings{}; ///< How the node finds a client's address.
  std::set<general> differences{};
  map_list maps{};
  limit_list limits{};
  group_list groups{}; ///< The translated upstreams.
  std::map<std::string, expected<expression>> expressions{};      ///< Caches `compile`.
  std::map<std::string, std::string> spellings{{"host", "Host"}}; ///< For `field_name`.

  /// Counts work. A step is about the lookup of one variable. Throws known_failure if none is left.
  void spend(const directive& by, std::size_t steps) const;

  /// The name of a header as the configuration has written it first, so that tables agree.
  [[nodiscard]] const std::string& field_name(const std::string& name);

  /// Replaces each $NAME and $1 in `text` with `value_of` its name. Refuses the directive `by` if
  /// the result is no valid pattern (a text with placeholders for parts of the request).
  std::string expand(
    const directive& by, std::string_view text,
    const std::function<std::string(const std::string&)>& value_of) const;

  /// Compiles a regex of the directive `by`. Returns null and refuses `by` if it is invalid.
  [[nodiscard]] const expression*
  compile(const directive& by, const std::string& pcre, bool any_case = false);

  // These keep the directive that they read, or refuse it if its value is wrong.

  /// The directive that applies in `block`, or null.
  [[nodiscard]] const directive* use(const directive& block, std::string_view name);
  [[nodiscard]] bool is_on(const directive& block, std::string_view name, bool otherwise);
  [[nodiscard]] std::uint64_t
  milliseconds(const directive& block, std::string_view name, std::uint64_t otherwise);

  /// Reads a number or a size, such as "10m".
  [[nodiscard]] std::uint64_t
  amount(const directive& block, std::string_view name, std::uint64_t otherwise);
};

struct server_info { ///< What is known about one `server` block.
  const directive* block = nullptr;
  std::string first_name{};
  std::vector<std::string> hosts{};
  bool has_http = false;
  bool has_https = false;
  bool takes_no_host = false;    ///< Whether it gets the requests without a host.
  bool has_right_address = true; ///< Whether the node finds a client as this server does.

  /// Pairs of a server-level `set` or `if` and its variable that run alike before any location.
  std::set<std::pair<const directive*, std::string>> reliable_steps{};

  /// Variable reads that were already checked for values carried over from other locations.
  std::set<std::tuple<const directive*, std::string, bool, bool>> checked_reads{};
  std::set<std::string> own_variables{}; ///< The names in `set`, in lower case.

  /// Refuses `by` unless `has_right_address`.
  void need_address(verdict_table& verdicts, const directive& by) const;
};

struct location_info {
  /// How the location matches. `server` is the phase before nginx has chosen a location.
  enum class kind : std::uint8_t { server, prefix, exact, regex, named };

  const directive* block = nullptr; ///< The server, for requests that no location has.
  kind how = kind::server;
  std::string text = "/"; ///< The path, the expression or the name.
  const expression* regex = nullptr;
  bool skips_regex = false; ///< `^~`
};

} // namespace troupe::router::front::nginx
