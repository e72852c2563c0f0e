/// Draws the ledger's entries, for the features in the focus of a run.
#pragma once

#include "apps/lab/plan/workload.hpp"
#include "apps/ledger/entries.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::ledger {

/// They are also areas of marks.
namespace features {

inline constexpr auto entities = "entities";
inline constexpr auto messages = "messages";
inline constexpr auto timers = "timers";
inline constexpr auto jobs = "jobs";
inline constexpr auto flows = "flows"; ///< The shop has it, and the books do not.

} // namespace features

class entry_maker {
public:
  /// @pre `on` outlives this object.
  explicit entry_maker(lab::stage& on);

  /// Returns what a client sends next, with all that it will cause.
  [[nodiscard]] Entry next();

  [[nodiscard]] const std::vector<std::string>& books() const { return books_; }
  [[nodiscard]] const std::string& any_book() {
    return books_[random_.below(books_.size())];
  }

  /// An event has arrived, so each later one must.
  void note_subscription() { has_subscription_ = true; }

private:
  [[nodiscard]] Entry make(Entry::Way way, const std::string& book);
  void add_sends(Entry& to, int depth);
  void add_messages(Entry& to, int depth);
  void add_timer(Entry& to, int depth);
  void add_job(Entry& to, int depth);
  void add_trouble(Entry& to, Entry::Trouble what);
  void add_refusal(Entry& to, const std::string& sender);
  [[nodiscard]] std::int64_t any_delay_ms();

  lab::stage& on_;
  random_source random_;
  std::vector<std::string> books_;
  // Some seeds do without these, because their work could wake other work that is stranded.
  double erase_ratio_;
  bool has_recurring_jobs_;
  bool prefers_events_; // Only several events of one sender are split together.
  bool has_subscription_ = false;
  std::uint64_t last_id_ = 0;
};

} // namespace troupe::ledger
