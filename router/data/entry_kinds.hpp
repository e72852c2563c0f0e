/// The kinds of entries in the catalog (the cluster's settings), with restore and restart rules.
/// Each write to the catalog takes a `declared_entry`, so a module whose entries have no row here
/// does not compile. router/backups/entry_restore.hpp applies the rules.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace troupe::router {

enum class restore_rule : std::uint8_t { ///< What restoring a backup does to an entry.
  replace, ///< The backup's value wins. For what users have set.
  merge,   ///< Combines the current value with the backup's.
  leave,   ///< Not restored: the entry describes the backed-up cluster itself.
  /// Restored only if absent: the entry tracks an external system that has moved on since.
  check_outside,
};

/// What a node that starts may use, before it has reached the catalog.
enum class restart_rule : std::uint8_t {
  any_version,  ///< Even a stale version.
  last_applied, ///< The node's copy on disk (router/documents/catalog_copy.hpp).
};

struct entry_kind {
  constexpr entry_kind(
    std::string_view keys, restore_rule at_restore,
    restart_rule at_restart = restart_rule::any_version)
      : pattern{keys}, restore{at_restore}, restart{at_restart} {}

  [[nodiscard]] constexpr bool covers(std::string_view key) const {
    return pattern.ends_with('*') ? key.starts_with(pattern.substr(0, pattern.size() - 1))
                                  : key == pattern;
  }

  std::string_view pattern; ///< A key, or the beginning of keys and `*`.
  restore_rule restore;
  restart_rule restart;
};

/// These entries exist during a restore rehearsal, from `restore --drill` to `restore --release`.
/// The first suspends scheduled jobs, and the second suspends certificate orders.
inline constexpr auto drill_entry_key = "drill";
inline constexpr auto acme_drill_entry_key = "front/tls/drill";

/// A backup's map of SQL databases, kept until the SQL proxy has adopted them from their servers.
inline constexpr auto sql_restored_entry_key = "sql-restored";

/// The first row that covers a key counts. docs/reference/backups.md has this table for users.
inline constexpr auto entry_kinds = std::to_array<entry_kind>({
  {"placement/*", restore_rule::leave},
  {"slots", restore_rule::leave},
  {"slots-wanted", restore_rule::leave},
  {"nodes", restore_rule::leave},
  {"node-names", restore_rule::leave},

  {"backup", restore_rule::leave},
  {"backup-schedule", restore_rule::leave},
  {"restore", restore_rule::leave},
  {drill_entry_key, restore_rule::leave, restart_rule::last_applied},

  {"revoked-keys", restore_rule::merge, restart_rule::last_applied},
  {"rights", restore_rule::replace, restart_rule::last_applied},
  {"issuers", restore_rule::replace, restart_rule::last_applied},
  // A token that the cluster does not list is refused. One that is open in the backup may have
  // been used since, so a merge has nothing to add.
  {"join-tokens", restore_rule::leave},

  {"rules", restore_rule::replace, restart_rule::last_applied},
  {"service", restore_rule::replace, restart_rule::last_applied},
  {"provider", restore_rule::replace, restart_rule::last_applied},
  {"provider-servers", restore_rule::replace},
  {"subscription/*", restore_rule::replace},
  {"types/*", restore_rule::replace},

  {"redis-databases", restore_rule::replace, restart_rule::last_applied},
  {"redis-events/*", restore_rule::replace},
  {"redis-scripts/*", restore_rule::replace},

  {"front", restore_rule::replace, restart_rule::last_applied},
  {"front.servers", restore_rule::replace, restart_rule::last_applied},
  {"pieces/front/*", restore_rule::replace, restart_rule::last_applied},
  {"front/address/*", restore_rule::leave},
  {"front/purges", restore_rule::leave},
  {"front/room/*", restore_rule::check_outside},
  {"front/tls/acme", restore_rule::check_outside, restart_rule::last_applied},
  {"front/tls/auto/*", restore_rule::check_outside, restart_rule::last_applied},
  {"front/tls/tickets", restore_rule::leave, restart_rule::last_applied},
  {acme_drill_entry_key, restore_rule::leave, restart_rule::last_applied},
  {"front/tls/*", restore_rule::replace, restart_rule::last_applied},

  {"sql/*", restore_rule::check_outside},
  {"sql-map", restore_rule::check_outside},
  {sql_restored_entry_key, restore_rule::check_outside},
  // A job or a move may have ended since. To repeat it could empty or drop the only copy.
  {"sql-*", restore_rule::leave},
});

/// Returns null if no row covers the key.
[[nodiscard]] constexpr const entry_kind* kind_of_entry(std::string_view key) {
  for (const auto& x : entry_kinds)
    if (x.covers(key))
      return &x;
  return nullptr;
}

/// A key or key prefix that is checked against `entry_kinds` at compile time.
class declared_entry {
public:
  template <class Text>
  // NOLINTNEXTLINE(google-explicit-constructor): callers pass the constant of their key.
  consteval declared_entry(const Text& beginning) : beginning_{beginning} {
    for (const auto& x : entry_kinds)
      if (x.covers(beginning_))
        return;
    add_a_row_to_entry_kinds();
  }

  /// Covers every key. For code that writes other modules' entries, and checks kinds at run time.
  [[nodiscard]] static constexpr declared_entry of_other_part() { return {}; }

  [[nodiscard]] bool covers(std::string_view key) const {
    return key.starts_with(beginning_);
  }

private:
  constexpr declared_entry() = default;

  static void add_a_row_to_entry_kinds() {} // Not constexpr, so the compiler names it.

  std::string_view beginning_;
};

} // namespace troupe::router
