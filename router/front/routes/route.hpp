/// A route of the load balancer, a `location` in nginx: which requests it takes, who answers them,
/// and what changes on the way.
/// Members are named after their keys in the routes file (docs/proxy/routes.md). The defaults are
/// those of the *short form*, a table [[routes]] outside any site (virtual host).
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "router/front/routes/limit_rule.hpp"
#include "router/front/routes/posix_address_rules.hpp"
#include "router/front/routes/re2_pattern.hpp"
#include "router/front/routes/route_template.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router::front {

// A route's settings for the response cache. docs/proxy/cache.md describes each member by key.
struct cache_rule {
  // These three apply where the response does not name the time.
  std::chrono::milliseconds fresh_for{0};      ///< The key `for`.
  std::chrono::milliseconds stale{0};          ///< Then served this long while refetched.
  std::chrono::milliseconds stale_if_error{0}; ///< The same, while the server fails.

  /// The statuses to which `fresh_for` applies.
  std::vector<std::uint32_t> statuses{200, 203, 204, 300, 301, 308, 404, 410};

  std::chrono::milliseconds wait_max{5'000}; ///< Until a second fetch may start.
  byte_size page_max = mib(8);               ///< The largest cached body.
  bool with_cookies = false;                 ///< Also cache requests with cookies.
  bool strict_purges = true;                 ///< No hits if a purge may have been missed.
  std::vector<route_template> tags{};        ///< Names to purge pages by.

  /// A service route has its own, not inherited, `cache`, which declares its methods read-only.
  bool is_for_service = false;

  /// Differs for each route, and after each change of routes or sites. Part of the key of a page,
  /// so that no page is sent under other rules than those that have fetched it.
  std::string version{};
};

struct field_template {
  std::string name;
  route_template value;
};

struct route_condition {
  route_template subject;
  text_pattern pattern;
  bool must_match = true; ///< False: `subject` must not match `pattern`.
};

/// Replaces the beginnings of URLs or paths in a server's response.
struct prefix_mapping {
  bool is_automatic = false;           ///< Undoes `new_prefix`, and a changed Host.
  std::vector<field_template> pairs{}; ///< The beginning is the name. Longer ones first.
};

/// The response to an error status. Exactly one of `html`, `file`, `go_to` and `redirect` is set.
struct error_page {
  std::string html{};
  std::string file{};
  route_template go_to{};
  route_template redirect{};
  unsigned status = 0;     ///< 0: that of the error, or 302 for a redirect.
  bool own_status = false; ///< Uses the status of the route that `go_to` finds.
};

using error_pages = std::map<unsigned, error_page>;

/// When browsers have to ask for a response again.
struct expiry {
  enum class kind : std::uint8_t { off, now, never, after };
  kind is = kind::off;
  std::chrono::milliseconds life{0};
};

/// For `config_key`: "off", "now", "never", or a time.
[[nodiscard]] error read_value(std::string_view text, expiry& result);
[[nodiscard]] std::string print_value(const expiry& x);

/// Which fields of a request are passed on, by the characters of their names.
enum class field_name_rule : std::uint8_t {
  any,
  underscores, ///< Letters, digits, `-` and `_`.
  plain,       ///< Letters, digits and `-`.
};

struct route {
  enum class match : std::uint8_t {
    prefix,
    exact,
    regex,
    name, ///< Reached only by `go_to = "@NAME"`.
    rest, ///< What no other route of its site takes.
  };

  // -- Which requests

  std::string host; ///< The first host name of the route's site. Labels the metrics.
  match how = match::prefix;
  std::string location = "/"; ///< The prefix, path, regex or name; see `how`.
  std::size_t site = 0;       ///< An index into `rules::sites`.
  std::string origin{};       ///< "routes.toml:12"

  /// The route comes from a table [[routes]]. Such a route answers 404 for a folder without an
  /// index and 405 for any POST to a file, and forwards X-Accel-* headers.
  bool is_short_form = false;

  bool like_nginx = false; ///< Treats ;parameters and folders as nginx does.

  bool first = false;            ///< Is tried before all other routes.
  bool again = false;            ///< With `first`: also after each internal redirect.
  bool before_regex = false;     ///< This prefix wins over regex routes.
  bool internal = false;         ///< Only other routes lead here.
  bool slash_redirect = false;   ///< Redirects /a to the prefix /a/.
  bool only_unencrypted = false; ///< HTTPS requests would be redirected in a loop.
  std::vector<std::string> methods{};
  std::optional<text_pattern> when_path{}; ///< The path must match this too.
  std::vector<route_condition> conditions{};

  /// The route's other templates that read maps (look-up tables, as `map` in nginx).
  std::vector<route_template> mapped_templates{};

  // -- Checks

  bool https_only = false;       ///< Redirects clients without TLS to https.
  client_limits_config limits{}; ///< For each client address.

  /// Routes with the same name and the same `limits` count a client's requests together.
  std::string limits_name{};

  std::vector<std::string> named_limits{}; ///< Keys of `rules::limits`.
  std::string room{}; ///< A waiting room in `rules::rooms`, or empty.

  byte_size body_max{};      ///< 0: no limit, except for services.
  address_rules addresses{}; ///< Allowed and denied client networks.
  std::string passwords{};   ///< The path of an htpasswd file.
  std::string realm = "Restricted";
  bool allow_suffices = false; ///< An allowed address needs no password.

  // -- Files, which come before any other answer

  std::string root{};      ///< The folder in which the whole path names a file.
  std::string directory{}; ///< The same for the path after the prefix.
  std::vector<route_template> tries{}; ///< As `try_files` in nginx.
  std::vector<std::string> index{"index.html"};
  std::map<std::string, std::string, std::less<>> file_types{};
  bool precompressed = false; ///< Sends FILE.br or FILE.gz for FILE.

  // -- The other answers: at most one of `group`, `service`, `redirect`, `status` and `go_to`

  std::string group{};   ///< The backend servers to forward to.
  std::string service{}; ///< An RPC service: interface, or group/interface:version.
  std::string method{};  ///< The service's method. Empty: the path after the prefix.
  std::vector<std::string> attached_fields{}; ///< Headers for the service, lower case.
  bool whole_request = false; ///< The method has the messages of troupe/http.proto.
  route_template redirect{};
  std::uint32_t redirect_status = 301;
  bool decode_redirect = false; ///< Decodes the URL up to its query.
  std::uint32_t status = 0;     ///< The status of a fixed answer with `text`.
  std::optional<route_template> text{};
  std::string content_type = "text/plain; charset=utf-8";
  route_template go_to{};      ///< An internal redirect: a path or "@NAME".
  bool skip_first = false;     ///< `go_to` tries no route with `again`.
  bool normalize_go_to = true; ///< Removes // and /./ from that path.

  // -- The request to a server

  std::string new_prefix{}; ///< Replaces the matched prefix. Percent-encoded.
  route_template new_path{};
  bool raw_path = false; ///< Sends `new_path` without decoding its parts.
  std::vector<field_template> request_fields{};
  field_name_rule field_names = field_name_rule::any;
  std::vector<std::string> upgrades{"websocket"}; ///< In lower case. "*": all but h2c.
  bool buffer_request = false;
  std::vector<std::uint32_t> retry_statuses{};
  bool retry_unsafe = false; ///< Retries requests with any method.
  std::uint32_t attempts_max = 3;

  // -- The response

  std::vector<field_template> response_fields{};
  std::vector<field_template> add_response_fields{};
  std::vector<field_template> add_success_fields{};
  expiry expires{};
  std::string charset{};
  prefix_mapping rewrite_redirects{};
  prefix_mapping cookie_path{};
  std::vector<field_template> cookie_domain{};
  bool accel_redirect = false; ///< Follows X-Accel-Redirect.
  bool buffer_response = false;
  bool gzip = false;
  std::vector<std::string> gzip_types = usual_gzip_types();
  byte_size gzip_min = kib(1);
  std::uint32_t gzip_level = 4;
  front::error_pages error_pages{};
  bool replace_errors = false; ///< `error_pages` also replace the errors of servers.
  std::optional<cache_rule> cache{};

  /// The limit on a request's body: `body_max`, or if that is 0, 1 MiB for a service, else none.
  [[nodiscard]] std::uint64_t body_bytes_max() const;
  [[nodiscard]] bool has_files() const { return !root.empty() || !directory.empty(); }

  /// How many of `group`, `service`, `redirect`, `status` and `go_to` are set.
  [[nodiscard]] int answer_count() const;

  [[nodiscard]] static std::vector<std::string> usual_gzip_types();

  /// The keys that have a single value, or a list of texts.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// The subset of `keys` that a site can set for all its routes.
  [[nodiscard]] static const std::vector<config_key>& inherited_keys();
};

} // namespace troupe::router::front
