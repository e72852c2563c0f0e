/// The progress record of a Redis import, which the cluster stores so that another process can
/// resume it, and the target databases that the import has claimed.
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

[[nodiscard]] std::int64_t wall_ms();

/// Finds the target of a database of the source. Returns null if that is skipped.
using database_finder = std::function<expected<const target_database*>(std::uint32_t)>;

/// Returns a finder that changes nothing. The arguments must outlive it.
[[nodiscard]] database_finder existing_databases(target& cluster, const options& x);

class import_run {
public:
  /// Both must outlive this object.
  import_run(target& cluster, const options& what)
      : cluster_{&cluster}, options_{&what} {}

  /// Reads the record. Call it first.
  [[nodiscard]] error load();
  [[nodiscard]] const ImportRecord& record() const { return record_; }

  /// Whether a follower has claimed the databases, and has not released them.
  [[nodiscard]] bool is_following() const;

  /// Changes the record, whoever owns it. `apply` may be called several times.
  [[nodiscard]] error change(const std::function<error(ImportRecord&)>& apply);

  /// Like `change`, but fails with ec::cancelled if another process has taken the run over.
  [[nodiscard]] error save(const std::function<void(ImportRecord&)>& apply);

  /// Shows that this process is alive, and reads the record, if a second has passed.
  [[nodiscard]] error pulse(const std::function<void(ImportRecord&)>& apply = {});

  /// Makes this process the owner of the run.
  [[nodiscard]] error take_over();

  /// Begins a new run. What an earlier follower has written is flushed.
  [[nodiscard]] error begin(bool follows, const std::string& identity);

  /// Fails with ec::already_exists unless the import may write to the target of this database.
  [[nodiscard]] error check_free(std::uint32_t source);

  /// From now on, a database that the run has not claimed must be empty, even with --replace.
  void stop_replacing() { may_replace_ = false; }

  /// A `database_finder`. At the first use in a run, it checks, closes and flushes the target, as
  /// the options say.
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

[[nodiscard]] inline database_name name_of(const ImportRecord::Database& x) {
  return {x.set(), x.number()};
}

} // namespace troupe::apps::redis
