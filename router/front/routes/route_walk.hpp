/// Routes one HTTP request through a site of the load balancer, with internal redirects and access
/// checks. Does no I/O. A *reading* of a path is one way in which a server may interpret it.
/// The load balancer makes a walk for each request, and the command `front explain` for a URL.
#pragma once

#include "router/front/routes/forwarding.hpp"
#include "router/front/routes/request_info.hpp"
#include "router/front/routes/route_finder.hpp"
#include "router/front/routes/rules.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::front {

/// An answer that needs no server and no file. The status 0 means that the request goes on.
struct route_refusal {
  unsigned status = 0;
  std::string location{}; ///< The target of a redirect.

  explicit operator bool() const { return status != 0; }
};

/// A file or a folder that may answer a request.
struct file_candidate {
  enum class kind : std::uint8_t { file, folder, any };
  std::string file; ///< On the disk.
  std::string path; ///< The path in its URL, decoded.
  kind is = kind::any;
};

class route_guards;

class route_walk {
public:
  /// @pre the references and what `info` points to outlive it.
  route_walk(const front::rules& rules, const route_finder& finder, request_info info)
      : rules_{rules}, finder_{finder}, info_{std::move(info)} {
    info_.maps = rules.maps.get();
  }

  // Call `begin` first. Each `go_to` function is an internal redirect to another route. After a
  // refusal, the walk stays at the last route that was found. The eleventh redirect gives 500.
  [[nodiscard]] route_refusal begin();
  [[nodiscard]] route_refusal go_to(const route_template& where);

  /// Redirects to the error page for the HTTP status `status`.
  [[nodiscard]] route_refusal go_to_page(const route_template& where, unsigned status);

  /// `target` is encoded, or "@NAME".
  [[nodiscard]] route_refusal go_to_target(std::string_view target);

  /// Redirects to the index file `path`. Returns nothing if the route stays the same.
  [[nodiscard]] std::optional<route_refusal> go_to_index(std::string_view path);

  // The functions below require that a route was found.

  /// Checks the body's size (not for a service) and the client's address. Call it for each route
  /// that the walk enters, and then `needs_password`: `begin` and `go_to` leave both to the caller.
  [[nodiscard]] route_refusal screen() const;
  [[nodiscard]] bool needs_password() const;

  /// The largest body that the request may have. This is usually the route's limit. If a server
  /// could read the path differently, the limit of that path's route applies too.
  [[nodiscard]] std::uint64_t body_bytes_max() const;

  [[nodiscard]] route_refusal redirect() const; ///< The route's configured redirect.

  [[nodiscard]] std::vector<file_candidate> candidates() const; ///< Files to try.

  /// Whether a request for a folder gets 405 because of its method.
  [[nodiscard]] bool refuses_folders() const;

  /// The redirect from the path of a folder to the same with a slash.
  [[nodiscard]] route_refusal with_slash(std::string_view path) const;

  /// What follows the prefix in the path. The whole path if the route has no prefix.
  [[nodiscard]] std::string_view rest() const;

  /// Returns the path and query to forward, or nothing if the new path would leave its folder.
  [[nodiscard]] std::optional<std::string> target_for_server() const;
  /// Returns the headers that the route sets or removes in the forwarded request.
  [[nodiscard]] std::vector<field_rule> fields_for_server() const;

  [[nodiscard]] std::size_t site() const { return search_.site; }
  [[nodiscard]] std::size_t route_number() const { return route_; } ///< Or `none`.
  [[nodiscard]] const front::route* route() const {
    return route_ != route_finder::none ? &rules_.routes[route_] : nullptr;
  }
  [[nodiscard]] const request_info& info() const { return info_; }

  /// The names of the rate limits of other readings. They apply at any route. The list only grows.
  [[nodiscard]] const std::vector<std::string>& carried_limits() const {
    return carried_limits_;
  }
  static constexpr std::size_t carried_limits_max = 24; ///< More give status 400.

  /// Whether regular expressions have exhausted their step budget, which gives status 500.
  [[nodiscard]] bool has_given_up() const { return search_.budget.is_spent(); }

  /// Sets the cache status for templates. `word` must be a string literal, such as "HIT".
  void note_cache_status(std::string_view word) { info_.cache_status = word; }

  /// Lets searches append the routes that they leave out because of a condition.
  void note_left_out(std::vector<std::size_t>& list) { search_.left_out = &list; }

  struct reading {
    std::string path;
    route_finder::finding found;
    bool is_index
      = false; ///< Another reading names a folder, and this is its index file.
  };

  /// Makes the walk append a path's readings to `list` whenever they lead to different routes.
  void note_readings(std::vector<reading>& list) { noted_readings_ = &list; }

private:
  struct limits_of_readings {
    std::set<std::string> names;
    bool keys_differ = false; // From those of the path as it is written.
    std::uint64_t body_bytes_max = UINT64_MAX;
  };

  [[nodiscard]] route_refusal
  go_by(const route_template& where, const front::route* from);
  [[nodiscard]] route_refusal move_to(std::string_view target, const front::route* from);
  void begin_internal_redirect();
  [[nodiscard]] route_refusal find_and_enter(std::string_view name);
  [[nodiscard]] route_refusal enter(route_finder::finding found);
  [[nodiscard]] route_finder::finding
  find(const request_info& x, std::string_view name) const;
  [[nodiscard]] route_finder::finding
  find_for(std::string_view path, std::string_view name = {}) const;
  [[nodiscard]] std::vector<reading> readings(std::string_view name) const;
  [[nodiscard]] std::vector<reading> index_files_of(const reading& x) const;
  [[nodiscard]] route_guards
  guards_of(const reading& x, limits_of_readings& limits) const;
  [[nodiscard]] std::string
  key_of(const std::string& limit, const std::string& path) const;
  [[nodiscard]] bool avoids_limit_of(const reading& x) const;
  [[nodiscard]] bool choose_reading(std::string_view name);
  [[nodiscard]] bool choose_covering(
    const std::vector<reading>& all, const std::vector<route_guards>& guards);
  [[nodiscard]] bool hides_another_route() const;
  [[nodiscard]] std::string with_query(std::string path) const;
  [[nodiscard]] std::string file_of(std::string_view path) const;

  const front::rules& rules_;
  const route_finder& finder_;
  request_info info_;
  mutable route_finder::search search_{}; // Trials of other paths spend its budget, too.
  std::size_t route_ = route_finder::none;
  std::uint64_t sent_body_bytes_ = 0; // The head forgets them for an error page.
  unsigned step_count_ = 0;
  bool has_one_reading_ = false; // It is a copy that only collects guards.
  std::vector<reading>* noted_readings_ = nullptr;
  std::vector<std::string> carried_limits_;
  std::uint64_t carried_body_bytes_max_ = UINT64_MAX;
};

} // namespace troupe::router::front
