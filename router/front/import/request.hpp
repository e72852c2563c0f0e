/// Symbolic execution for the import of nginx: evaluates variables and conditions for a request
/// whose content is unknown.
/// Values are *patterns*: texts with placeholders (values.hpp). *Groups* are regex captures. `by`
/// is the directive being translated; to *refuse* it is to report it as untranslatable. `set` is
/// evaluated only when its variable is read, so conditions that decide nothing cause no routes.
#pragma once

#include "router/front/import/choices.hpp"
#include "router/front/import/context.hpp"

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front::nginx {

class symbolic_request {
public:
  symbolic_request(
    import_context& shared, server_info& site, const location_info& place, choices& ways);

  import_context& context;
  server_info& server;
  const location_info& location;

  /// A `rewrite` that has put the encoded target into the path. Only `proxy_pass` can use that.
  const directive* raw_rewrite = nullptr;

  /// Replaces the variables in `text`. Refuses `by` if routes have no such value.
  [[nodiscard]] std::string evaluate(const directive& by, std::string_view text);

  /// Evaluates a header's value. None: omit it, as it needs an unsupported variable such as $msec.
  [[nodiscard]] std::optional<std::string>
  field_value(const directive& by, std::string_view text);

  /// Evaluates what a condition or map tests. There, a missing host counts as the server's name.
  [[nodiscard]] std::string subject(const directive& by, std::string_view text);

  /// Replaces each map in `pattern` with one of its values, forking for each, for a route setting
  /// that allows no placeholders. The path of a URL stays as it is.
  [[nodiscard]] std::string chosen(const directive& by, std::string pattern);

  /// Rewrites `pattern` for a map or a limit, which cannot read the groups of a route.
  [[nodiscard]] std::string without_groups(const directive& by, std::string pattern);

  /// The key of a limit, with the same pattern in an exact location as in others.
  [[nodiscard]] std::string limit_key(const directive& by, std::string_view text);

  /// Whether `subject` matches; forks if that depends on the request. `values`: all matching texts.
  [[nodiscard]] bool fits(
    const std::string& subject, const expression& test,
    const std::vector<std::string>& values = {});

  /// Tests like `fits`, and sets $1 and the named groups, as nginx does.
  [[nodiscard]] bool matches(const std::string& subject, const expression& test);

  /// Whether `subject` is one of `values`; forks like `fits`.
  [[nodiscard]] bool equals(
    const directive& by, const std::string& subject, std::vector<std::string> values);

  /// Records a `set`, or an `if` of which only the `set` directives count.
  void assign(const directive& x);

  /// Whether the condition of the `if` was true at the point where `assign` recorded it.
  /// @pre `assign(x)` was called.
  [[nodiscard]] bool has_held(const directive& x);

  /// Applies a `rewrite`. `new_query` comes before the old query, which stays if `keeps_query`.
  void rewrite(
    const directive& by, std::string new_path, const std::string& new_query,
    bool keeps_query);

  [[nodiscard]] const std::string& path() const { return now_.path; }
  [[nodiscard]] std::string query(const directive& by);

  /// Returns the current path and query, for the route settings `new_path` and `go_to`.
  [[nodiscard]] std::string target(const directive& by);

  /// The part of the path after `prefix`.
  [[nodiscard]] std::string path_after(const directive& by, const std::string& prefix);

  [[nodiscard]] bool is_rewritten() const { return now_.is_rewritten; }

  /// Whether only another location can lead to this one.
  [[nodiscard]] bool follows_other_location() const;

  /// Whether the request came by HTTPS. Forks if the server has both HTTP and HTTPS.
  [[nodiscard]] bool may_have_tls(const directive& by);

  /// The expression for the path whose groups were read.
  [[nodiscard]] const std::string& groups_from() const { return groups_from_; }

  /// Sets the value of $proxy_host.
  void set_proxy_host(std::string host) { proxy_host_ = std::move(host); }

  [[nodiscard]] choices& ways() { return choices_; } ///< Decides at each fork.

private:
  struct assignment;
  struct captures {
    const expression* test = nullptr;
    std::string subject{};
    bool is_lost = false;              ///< They come from another block.
    const assignment* of_if = nullptr; ///< Sets them, and is not evaluated yet.
  };
  struct moment {
    std::string path{};
    std::string own_query{};
    bool keeps_query = true;
    bool is_rewritten = false;
    captures groups{};
    const assignment* last = nullptr;
    bool is_past = false; ///< A step of the server, as a location looks back at it.
  };
  struct assignment {
    const directive* source; ///< Null for a named group.
    std::string name;
    std::size_t group;
    moment before;
  };

  [[nodiscard]] std::string variable(const directive& by, const std::string& name);
  void
  check_server_step(const directive& by, const directive& step, const std::string& name);
  void check_other_blocks(
    const directive& by, const std::string& name, bool is_set, bool reads_path);
  [[nodiscard]] bool may_be_kept(const directive& by, const map_source& map) const;
  [[nodiscard]] bool is_read_before(const map_source& map, bool only_deferred) const;
  [[nodiscard]] std::string group(const directive& by, std::size_t number);
  [[nodiscard]] std::optional<std::string>
  assigned(const directive& by, const std::string& name);
  [[nodiscard]] std::optional<std::string>
  built_in(const directive& by, const std::string& name);
  [[nodiscard]] std::string extended(const directive& set, const std::string& name);
  [[nodiscard]] std::string mapped(const directive& by, const map_source& map);
  [[nodiscard]] std::string unknown(const directive& by, const std::string& name);
  void name_groups(const expression& x);

  choices& choices_;
  moment now_;
  std::deque<assignment> assignments_;
  std::string groups_from_;
  std::string proxy_host_;
  std::size_t depth_ = 0;
  std::size_t lookups_ = 0;
  std::size_t path_lookups_ = 0;
  std::size_t local_lookups_ = 0; // Reads of variables that this location sets.
  std::map<const directive*, std::string> kept_maps_;
  bool is_in_field_ = false;
  std::string missing_; // A variable that the field lacks.
};

/// The words of an `if`, without the parentheses.
[[nodiscard]] std::vector<std::string> condition_words(const directive& x);

/// The condition of an `if`. Its `holds` is the result of the match that makes the `if` true.
[[nodiscard]] condition condition_of(symbolic_request& request, const directive& x);

/// These decide the conditions of `if` and `valid_referers` for a request.
[[nodiscard]] bool holds(symbolic_request& request, const directive& x);

[[nodiscard]] bool has_valid_referer(symbolic_request& request, const directive& by);

} // namespace troupe::router::front::nginx
