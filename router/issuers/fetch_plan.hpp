/// Decides when the public keys (JWKS) of each issuer of JWTs are downloaded.
/// A source (the URL of an issuer's keys) is due at once, then after the setting `keys_interval`,
/// and sooner if a token had an unknown key or the last fetch has failed. Anybody can send such
/// tokens, so the setting `keys_pause` limits the rate. Does no I/O. Not thread-safe.
#pragma once

#include "actors/base/time.hpp"
#include "cluster/keys/token.hpp"
#include "router/issuers/fetch.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router {

class fetch_plan {
public:
  /// The number of consecutive failures from which `failures` lists a source.
  static constexpr unsigned failures_for_alert = 3;

  explicit fetch_plan(const cluster::token_config& config)
      : interval_{config.keys_interval}, pause_{config.keys_pause} {}

  /// Replaces the sources. Those that remain keep their schedule.
  void sources_are(const std::vector<key_source>& sources);

  [[nodiscard]] bool has(const std::string& url) const { return entries_.contains(url); }

  /// Reports a token with an unknown key. Returns whether this may have changed `next_due`.
  bool key_missed(const std::string& url);

  /// When to call `take` next, at the earliest `now`. None if there are no sources.
  [[nodiscard]] std::optional<time_point> next_due(time_point now) const;

  /// Returns the source that has been due longest. Call `ended` before the next call.
  [[nodiscard]] std::optional<key_source> take(time_point now);

  /// Reports the end of a fetch. `problem` is empty if the fetch has returned keys.
  void ended(const std::string& url, std::string problem, time_point now);

  struct failure {
    key_source source;
    std::string problem;
  };

  /// The sources that deserve an alert.
  [[nodiscard]] std::vector<failure> failures() const;

private:
  struct entry {
    key_source source;
    std::optional<time_point> ended_at; // End of the last fetch.
    bool is_wanted = false;
    unsigned failure_count = 0;
    std::string problem;
  };

  [[nodiscard]] time_point due_of(const entry& x) const;

  duration interval_;
  duration pause_;
  std::map<std::string, entry> entries_; // By URL.
};

} // namespace troupe::router
