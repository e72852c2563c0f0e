/// Summarises a query log for `sql check FILE`, in bounded memory. Counts statements by *verdict*
/// (how the SQL proxy would route them after sharding) and by *form* (normalised text).
#pragma once

#include "router/sql/advice/query_log.hpp"
#include "router/sql/advice/verdict.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// A statement with `?` for each value and `...` for further values of a list, without
/// comments. A long one is cut.
[[nodiscard]] std::string form_of(std::string_view text, const sql::syntax& syntax);

struct form_count {
  std::string form{};
  std::uint64_t count = 0;
  std::uint64_t line = 0; ///< This and the next two are from the first example.
  std::string reason{};   ///< Why the statement would be refused.
  std::string remedy{};   ///< What the user can do about that.
};

class tally {
public:
  /// Beyond these, the rarer half of the forms, or the connection with the lowest id, is dropped.
  static constexpr std::size_t forms_max = 10'000;    ///< The limit for each verdict.
  static constexpr std::size_t clients_max = 100'000; ///< Tracked connections.

  /// @param basis the sharding map and settings to judge by; must outlive this object.
  explicit tally(const advice_basis& basis) : basis_{&basis} {}

  void take(const log_entry& x); ///< Judges and counts the next entry of the log.

  [[nodiscard]] std::uint64_t count(verdict_kind x) const;

  /// Returns the forms with this verdict, the most frequent first. Empty for `unchanged`.
  [[nodiscard]] std::vector<form_count> forms(verdict_kind x) const;

  /// Whether rare forms were evicted, so that the count of a form may be too low.
  [[nodiscard]] bool has_dropped_forms() const { return has_dropped_forms_; }

  /// Connections that have executed a statement before the log named their database.
  [[nodiscard]] std::uint64_t guessed_clients() const { return guessed_clients_; }

private:
  /// The server's own entries follow PREPARE and EXECUTE in a query.
  enum class last_query : std::uint8_t { other, hidden_prepare, execute };

  struct client {
    client_model model;
    last_query last = last_query::other;
  };

  struct verdict_count {
    std::uint64_t count = 0;
    std::map<std::string, form_count, std::less<>> forms;
  };

  client& client_of(const log_entry& x);
  void execute(client& by, const log_entry& x);
  void prepare(client& by, const log_entry& x);
  void add(const judgement& x, std::string_view text, std::uint64_t line);

  const advice_basis* basis_;
  std::map<std::uint64_t, client> clients_;
  std::array<verdict_count, verdict_names.size()> verdicts_{};
  std::uint64_t guessed_clients_ = 0;
  bool has_dropped_forms_ = false;
};

} // namespace troupe::sql
