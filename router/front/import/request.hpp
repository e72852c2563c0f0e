/// A request that is not known yet, with the variables of nginx.
///
/// Values are patterns (values.hpp). `set` and `map` are evaluated only when their variable is
/// read, so conditions that decide nothing cause no routes.
#pragma once

#include "router/front/import/choices.hpp"
#include "router/front/import/context.hpp"

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::nginx {

/// Whether nginx takes this target of `rewrite` or `return` for a redirect.
[[nodiscard]] bool is_url(std::string_view text);

/// The words of an `if`, without the parentheses.
[[nodiscard]] std::vector<std::string> condition_words(const directive& x);

class symbolic_request {
public:
  symbolic_request(
    import_context& shared, server_facts& site, const location_facts& place,
    choices& ways);

  import_context& context;
  server_facts& server;
  const location_facts& location;

  /// Replaces the variables in `text`. Refuses `by` if routes have no such value.
  [[nodiscard]] std::string evaluate(const directive& by, std::string_view text);

  /// The same for a field. Nothing if it needs a variable that only informs, such as a time.
  [[nodiscard]] std::optional<std::string>
  field_value(const directive& by, std::string_view text);

  /// Sets $1 and the named groups, as nginx does.
  [[nodiscard]] bool
  matches(const directive& by, const std::string& subject, const expression& test);

  [[nodiscard]] bool equals(
    const directive& by, const std::string& subject, std::vector<std::string> values);

  /// Evaluates the condition of an `if`.
  [[nodiscard]] bool holds(const directive& x);

  /// Takes a `set`, or an `if` of which only the `set` directives count.
  void assign(const directive& x);

  /// What `rewrite` does. `new_query` comes before the old one, which stays if `keeps_query`.
  void rewrite(
    const directive& by, std::string new_path, const std::string& new_query,
    bool keeps_query);

  [[nodiscard]] const std::string& path() const { return now_.path; }
  [[nodiscard]] std::string query(const directive& by);

  /// Path and query for `new_path` and `go_to`.
  [[nodiscard]] std::string target(const directive& by);

  /// The part of the path after `prefix`.
  [[nodiscard]] std::string path_after(const directive& by, const std::string& prefix);

  [[nodiscard]] bool is_rewritten() const { return is_rewritten_; }
  [[nodiscard]] bool has_tested_path() const { return has_tested_path_; }

  /// Whether only another location can lead to this one.
  [[nodiscard]] bool follows_other_location() const;

  [[nodiscard]] bool may_have_tls(const directive& by);

  /// The expression for the path whose groups were read.
  [[nodiscard]] const std::string& groups_from() const { return groups_from_; }

  void set_proxy_host(std::string host) { proxy_host_ = std::move(host); }

  [[nodiscard]] choices& ways() { return choices_; }

private:
  struct captures {
    const expression* of_path = nullptr;
    std::vector<std::string> constants{};
    bool is_lost = false; ///< They are parts of something else than the path.
  };
  struct assignment;
  struct moment {
    std::string path{};
    std::string own_query{};
    bool keeps_query = true;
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
  [[nodiscard]] std::string group(const directive& by, std::size_t number);
  [[nodiscard]] std::optional<std::string>
  assigned(const directive& by, const std::string& name);
  [[nodiscard]] std::optional<std::string>
  built_in(const directive& by, const std::string& name);
  [[nodiscard]] bool has_valid_referer(const directive& by);
  [[nodiscard]] std::string mapped(const directive& map);
  [[nodiscard]] std::string unknown(const directive& by, const std::string& name);
  [[nodiscard]] std::string known_host(const directive& by, const expression& test);
  [[nodiscard]] bool fits(
    const std::string& subject, const expression& test,
    const std::vector<std::string>& values = {});
  void name_groups(const expression& x);

  choices& choices_;
  moment now_;
  std::deque<assignment> assignments_;
  std::string groups_from_;
  std::string proxy_host_;
  std::size_t depth_ = 0;
  std::size_t lookups_ = 0;
  bool is_rewritten_ = false;
  bool has_tested_path_ = false;
  bool is_in_field_ = false;
  std::string missing_; // A variable that the field lacks.
};

} // namespace troupe::nginx
