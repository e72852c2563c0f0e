/// The table of all cluster members that a node knows, including itself. It applies *claims*
/// (gossiped statements of a member's state) and reports what each one changes. Alive and suspect
/// members are *present*. Members that died or left stay until `reclaim` removes them. Does no I/O.
/// Not thread-safe. Cost: O(log n) per claim.
#pragma once

#include "cluster/model/member.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <ostream>
#include <set>
#include <string_view>
#include <vector>

namespace troupe::cluster {

/// What happened to a member. Each change is reported once.
enum class member_event : std::uint8_t {
  joined = 1, ///< Became present: the member is new, or was dead or had left.
  restarted,  ///< Still present, but with a higher incarnation (count of starts).
  updated,    ///< Changed its addresses, versions, name or metadata.
  suspected,  ///< Missed a probe, and may be dead.
  refuted,    ///< Proved to be alive, and is no longer suspected.
  died,
  left,
  /// Was removed from the table, `reclaim_after` after it died or left. If it returns, it
  /// is reported as `joined`.
  reclaimed,
  /// Two present members, `about` and `rival`, have the same name. Both stay in the table.
  name_conflict,

  // Events about this node itself:

  /// This node refuted a claim that it is suspect or dead. `about` is its own new claim.
  accused,
  /// The cluster knows a later incarnation of this node (`about`), so its data directory
  /// is an old copy. Other nodes ignore it.
  outlived,
  /// Another process uses this node's identity (`about`), because its data directory was copied.
  cloned,
  /// `membership::leave` is complete: enough members know, or `leave_timeout` has passed.
  departed,
};

[[nodiscard]] std::string_view to_string(member_event x);
std::ostream& operator<<(std::ostream& out, member_event x);

struct member_news {
  member_event what{};
  member about;
  node_id rival; ///< Only for name_conflict, otherwise nil.

  friend bool operator==(const member_news&, const member_news&) = default;
};

class member_table {
public:
  explicit member_table(const member& self);

  /// Stores `claim` if the member is unknown or `claim` supersedes the stored one.
  /// Appends the changes to `news`. Returns false if the claim was not stored.
  bool apply(const member& claim, std::vector<member_news>& news);

  /// Removes a member from the table.
  /// @pre it is dead or has left.
  void reclaim(const node_id& id, std::vector<member_news>& news);

  /// Returns the member, or null if it is unknown. Valid until the next change.
  [[nodiscard]] const member* find(const node_id& id) const;

  [[nodiscard]] const std::map<node_id, member>& members() const { return members_; }

  [[nodiscard]] std::size_t alive_count() const { return alive_count_; }

  /// The number of alive and suspect members.
  [[nodiscard]] std::size_t present_count() const { return present_count_; }

  /// Aborts if the counts or the index of names do not match the members. For tests.
  void check_invariants() const;

private:
  void store(const member& claim);
  void remove(const node_id& id);
  void tell_conflicts(const member& claim, std::vector<member_news>& news) const;

  std::map<node_id, member> members_;
  std::map<node_name, std::set<node_id>> present_names_;
  std::size_t alive_count_ = 0;
  std::size_t present_count_ = 0;
};

} // namespace troupe::cluster
