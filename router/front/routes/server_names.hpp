/// The load balancer's DNS cache for its backend servers. Does no I/O and is not thread-safe.
///
/// A name is looked up after the shortest `lookup_interval` of its groups, and sooner while it
/// is unknown or one of its servers fails. While the name server does not answer, a name keeps
/// its addresses.
#pragma once

#include "actors/base/time.hpp"
#include "router/front/routes/group.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace troupe::router::front {

/// The result of a look-up.
struct name_answer {
  std::vector<std::string> addresses{};
  std::string failure{};     ///< Why `addresses` is empty.
  bool is_temporary = false; ///< The failure is no definite "no such name".
  bool is_fixed = false;     ///< The name is an IP address.
};

class server_names {
public:
  /// Look-ups at a time. Each takes a thread.
  static constexpr std::size_t lookups_max = 64;

  /// Tracks the host names in these groups of servers, and forgets all other names.
  void groups_are(const std::map<std::string, group_config>& groups);

  /// Returns the names to look up now. None is returned again before `answered`.
  [[nodiscard]] std::vector<std::string> take_due(time_point now);

  /// Stores the result of a look-up. Returns whether the addresses of `host` have changed.
  bool answered(const std::string& host, name_answer x, time_point now);

  /// Reports that a server with this name has failed, which brings the next look-up forward.
  void failed(const std::string& host);

  /// Returns `group` with one server for each address. A server without an address is unusable.
  [[nodiscard]] group_config resolved(group_config group) const;

  /// The names whose latest look-up has failed, each with the reason.
  [[nodiscard]] std::map<std::string, std::string> failures() const;

private:
  struct entry {
    duration interval{};
    name_answer known{};
    time_point answered_at{};
    bool has_failed = false; // One of its servers, since the latest look-up began.
    bool is_pending = false;
  };

  std::map<std::string, entry> all_;
};

} // namespace troupe::router::front
