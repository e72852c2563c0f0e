/// The state of a SQL proxy session that only its connection to the master (the *writer*) has, and
/// that ends with it. A *chore* is a query between two commands that reads such state.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace troupe::sql {

/// Says for how long the session is pinned to its connection.
enum class pin : std::uint8_t { none, until_reset, for_good };

enum class session_clock : std::uint8_t {
  running,         ///< NOW() is the real time.
  stopped_by_hint, ///< troupe has fixed `timestamp` for a write. A chore undoes that.
  set_by_client,   ///< The client has set `timestamp`.
};

/// Whether MySQL holds back session tracking data until its next OK. `urgent`: fetch the data now.
enum class late_reports : std::uint8_t { none, possible, urgent };

/// The set of due chores: what the server has not reported, so that the proxy has to ask.
class chores {
public:
  enum kind : std::uint8_t {
    report = 1,   ///< The status and the settings.
    tracking = 2, ///< The client's `session_track_*`.
    results = 4,  ///< The collation of results.
    locks = 8,
    audit = 16, ///< A search for hidden state, before a slave may read.
    save = 32,  ///< An audit before another client may have the connection.
  };

  [[nodiscard]] bool has(kind x) const { return (all_ & x) != 0; }
  void add(kind x, bool is_due = true) { all_ |= is_due ? x : 0; }
  void remove(kind x) { all_ &= ~x; }
  void keep_only_audits() { all_ &= audit | save; }

private:
  int all_ = 0;
};

struct held_locks {
  std::set<std::string> names{};  ///< SQL expressions for possibly held GET_LOCK names.
  bool has_unknown_names = false; ///< The name of some GET_LOCK lock is unknown.
  bool has_tables = false;        ///< The session holds table locks.

  [[nodiscard]] bool any() const {
    return has_tables || has_unknown_names || !names.empty();
  }
};

struct writer_state {
  sql::pin pinned = sql::pin::none;
  held_locks locks{};
  session_clock clock = session_clock::running;
  bool keeps_next = false; ///< SET TRANSACTION waits for its transaction.

  /// Prepared statements whose parameters, rows or only text the server has.
  std::set<std::uint32_t> unfinished{};

  sql::chores chores{};
  sql::late_reports late_reports = sql::late_reports::none;
  std::vector<std::string> unreported{}; ///< Names of unreported variables.

  void pin() { pinned = std::max(pinned, sql::pin::until_reset); }
  [[nodiscard]] bool is_pinned() const { return pinned != sql::pin::none; }
  [[nodiscard]] bool may_report_late() const {
    return late_reports != sql::late_reports::none;
  }
};

} // namespace troupe::sql
