/// The checks of the ledger: compares the answers and the books with the entries that were sent.
/// Each function returns a violated property, or an empty text. Does no I/O.
#pragma once

#include "apps/ledger/entries.hpp"
#include "apps/ledger/witness.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace troupe::ledger {

/// Whether `x` becomes a dead letter if it is refused.
[[nodiscard]] bool may_be_dead_letter(const Entry& x);

class audit {
public:
  /// @pre `seen` outlives this object.
  explicit audit(const witness& seen) : seen_{seen} {}

  /// Adds an entry that a client sends, with all that it causes. The result stays valid.
  const Entry& add(Entry x);

  /// Returns the newest place that an answer has shown. A call that begins now must see it.
  [[nodiscard]] Place newest(const std::string& book) const;

  /// These take the answers. `before` is `newest` at the first attempt of the call.
  [[nodiscard]] std::string entered(const Entry& x, const Place& before, const Place& at);
  [[nodiscard]] std::string
  read(const Entry& asked, const Place& before, const Volume& x);
  [[nodiscard]] std::string refused(const Entry& x); ///< No attempt may ever count.
  void stored(const Entry& x) { records_.at(x.id()).is_stored = true; }
  void in_doubt(const Entry& x) { records_.at(x.id()).may_count = true; }
  void scheduled(const Entry& x) { records_.at(x.id()).must_count = true; }

  [[nodiscard]] bool has_seen_event() const { return has_seen_event_; }

  struct final_state {
    std::map<std::string, Volume> books{}; ///< With the archive.
    bool needs_dead_letters = false; ///< They were retried, so they must be in the books.
  };

  /// Demands that all work is complete. So what it finds may pass while work is under way.
  [[nodiscard]] std::string judge(const final_state& x) const;

private:
  class judgement;

  struct record {
    const Entry* what = nullptr;
    std::uint64_t cause = 0; // The entry that sends it; 0 for a client.
    bool may_count = false;
    bool must_count = false;
    bool is_refused = false;
    bool is_stored = false;
    Place at{}; // Empty until an answer shows it.
  };

  /// An answer that has shown the book up to `id`, and the newest one before its call.
  struct sight {
    std::string book;
    std::uint64_t before = 0;
    std::uint64_t id = 0;
    duration at{};
  };

  void add_records(const Entry& x, std::uint64_t cause);
  [[nodiscard]] std::string found(const std::string& book, const Place& at);
  [[nodiscard]] std::string
  saw(const std::string& book, const Place& before, const Place& end);

  const witness& seen_;
  std::deque<Entry> sent_;
  std::map<std::uint64_t, record> records_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> ids_by_place_;
  std::map<std::string, Place> newest_;
  std::vector<sight> sights_;
  bool has_seen_event_ = false;
};

} // namespace troupe::ledger
