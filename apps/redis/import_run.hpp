/// Manages one *run* of importing an RDB file or a live Redis: its progress record, which the
/// cluster stores so that another process can resume it, and the target databases it has claimed.
#pragma once

#include "apps/redis/options.hpp"
#include "apps/redis/target.hpp"
#include "router/redis/import/import.pb.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

namespace troupe::apps::redis {

using router::v1::ImportRecord;

[[nodiscard]] std::int64_t wall_ms(); ///< The Unix time in milliseconds.

/// Finds the target of a database of the source. Returns null if that is skipped.
using database_finder = std::function<expected<const target_database*>(std::uint32_t)>;

/// Returns a finder that changes nothing. The arguments must outlive it.
[[nodiscard]] database_finder existing_databases(target& cluster, const options& x);

class import_run {
public:
  /// Both arguments must outlive this object. Call `load`, `take_over`, then `begin` for a new run.
  import_run(target& cluster, const options& what)
      : cluster_{&cluster}, options_{&what} {}

  /// Reads the record from the cluster.
  [[nodiscard]] error load();
  [[nodiscard]] const ImportRecord& record() const { return record_; }

  /// Whether a follower (an import that replicates a live Redis) still holds the databases.
  [[nodiscard]] bool is_following() const;

  /// Updates the record by compare-and-swap, whoever owns it. `apply` may be called several times.
  [[nodiscard]] error change(const std::function<error(ImportRecord&)>& apply);

  /// Like `change`, but fails with ec::cancelled if another process has taken the run over.
  [[nodiscard]] error save(const std::function<void(ImportRecord&)>& apply);

  /// Heartbeat: calls `save`, which also rereads the record, at most once a second.
  [[nodiscard]] error pulse(const std::function<void(ImportRecord&)>& apply = {});

  /// Makes this process the owner of the run, even if the former owner is alive. Fails with
  /// ec::cancelled if another run has begun since the record was read.
  [[nodiscard]] error take_over();

  /// Begins a run, and empties the databases of an unfinished follower. `identity` is the
  /// fingerprint of the file, or, if the run `follows` a Redis, the text of the database map.
  [[nodiscard]] error begin(bool follows, const std::string& identity);

  /// Fails with ec::already_exists unless the import may write to the target of this database. It
  /// must not follow another Redis, and must be empty without --replace or --merge.
  [[nodiscard]] error check_free(std::uint32_t source);

  /// From now on, a database that the run has not claimed must be empty, even with --replace.
  void stop_replacing() { may_replace_ = false; }

  /// Reserves and returns the target of `source`, as a `database_finder`. The first use in a run
  /// checks the target, blocks client writes if following a Redis, and empties it with --replace.
  [[nodiscard]] expected<const target_database*> claim(std::uint32_t source);

  [[nodiscard]] expected<bool> has_keys(const database_name& x);

  /// Ends following: lets keys expire, and clients write.
  [[nodiscard]] error release();

private:
  [[nodiscard]] error adopt(const expected<std::string>& bytes);
  [[nodiscard]] const ImportRecord::Database* entry_of(const database_name& x) const;
  [[nodiscard]] error make_ready(const database_name& x);

  target* cluster_;
  const options* options_;
  std::uint32_t anchor_ = 0;
  std::uint64_t owner_ = 0;
  bool may_replace_ = true;
  ImportRecord record_;
  std::string bytes_; // The bytes of `record_`, as the cluster has them.
  std::chrono::steady_clock::time_point saved_at_{};
  std::map<std::uint32_t, std::optional<target_database>> claimed_;
};

/// Returns the name of a claimed database: its set (a named group of databases) and its number.
[[nodiscard]] inline database_name name_of(const ImportRecord::Database& x) {
  return {x.set(), x.number()};
}

} // namespace troupe::apps::redis
