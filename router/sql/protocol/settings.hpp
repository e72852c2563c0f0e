/// A MySQL session's system variables, which the SQL proxy replays on each pooled connection.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// Maps variable names to values. Copy-on-write; `is_same` compares identity, not content.
class settings {
public:
  [[nodiscard]] bool empty() const { return !values_; }

  /// Returns a variable's value. Empty if it is unknown, or NULL.
  [[nodiscard]] std::string_view get(std::string_view name) const;
  [[nodiscard]] std::vector<std::string> names() const;

  /// Stores a value. A name that begins with `@` is that of a user variable.
  void set(const std::string& name, std::string_view value);

  /// Returns a copy that takes from `other` the variables which affect parsing.
  [[nodiscard]] settings for_reading_like(const settings& other) const;

  /// Returns the `SET` assignments that turn `from` into these settings, each after a comma.
  [[nodiscard]] std::string assignments(const settings& from) const;

  [[nodiscard]] bool is_same(const settings& other) const {
    return values_ == other.values_;
  }

private:
  using values = std::map<std::string, std::string, std::less<>>;

  std::shared_ptr<values> values_; // Copied before a change, if it is shared.
};

/// The variables whose values at the login a session takes to every connection, because they
/// change the results of reads. So the global values of a slave do not matter.
[[nodiscard]] const std::vector<std::string>& login_settings(bool is_mysql = false);

/// The value of `character_set_results` for `settings`. The variable holds a collation that
/// it does not show. The login and SET NAMES give it that of the connection.
[[nodiscard]] std::string
results_setting(std::string_view charset, std::string_view collation);

/// Whether another connection behaves the same with this value.
[[nodiscard]] bool is_repeatable_setting(std::string_view name, std::string_view value);

/// What a client has asked its server to report (`session_track_*`).
struct tracking {
  std::string variables; ///< A list with commas, or "*".
  bool database = false; ///< Report changes of the current database.
  bool state = false;    ///< Report that any session state has changed.
  std::string transactions = "OFF";
  std::string gtids{}; ///< Empty for MariaDB. `assignments` leaves it out.

  [[nodiscard]] bool reports(std::string_view variable) const;

  /// Returns the assignments for `SET`, without a leading comma.
  [[nodiscard]] std::string assignments() const;
  bool operator==(const tracking&) const = default;
};

} // namespace troupe::sql
