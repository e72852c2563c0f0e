#include "apps/migration/replica_migration.hpp"

#include "apps/migration/old_log.hpp"
#include "storage/log/lost_records.hpp"
#include "storage/log/replica_files.hpp"
#include "storage/shards/messages.hpp"
#include "storage/store/directory.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::migration {

namespace {

using storage::position;

constexpr auto synced_round_bytes = std::size_t{4} << 20;

/// Returns the directory of the old replica's database; empty if there never was one.
expected<std::string> old_store_in(disk& files, const std::string& directory) {
  const auto name = read_old_block(files, directory + "/CURRENT_DB");
  if (name)
    return fmt::format("{}/{}", directory, as_text(*name));
  if (name.error() != ec::not_found && name.error() != ec::corrupt)
    return name.error();
  // 7d9aa6a never replaced a store. So a damaged name need not cost the rows.
  const auto first = directory + "/db-1";
  return files.open(first + "/CURRENT") ? first : std::string{};
}

expected<std::uint64_t> bytes_of_files_in(disk& files, const std::string& directory) {
  const auto names = files.list(directory);
  if (!names)
    return names.error() == ec::not_found ? expected<std::uint64_t>{std::uint64_t{0}}
                                          : names.error();
  auto result = std::uint64_t{0};
  for (const auto& name : *names) {
    const auto file = files.open(fmt::format("{}/{}", directory, name));
    const auto size = file ? (*file)->size() : file.error();
    if (!size)
      return size.error();
    result += *size;
  }
  return result;
}

/// Migrates one replica.
class replica_migrator {
public:
  replica_migrator(
    const migration_tools& tools, storage::node_log_ptr log, std::string from,
    const storage::identity& who)
      : tools_{&tools}, log_{std::move(log)}, from_{std::move(from)},
        to_{storage::replica_directory(storage::shards_directory, who)}, who_{who},
        key_{who.shard, who.replica}, rules_{who.shard} {}

  [[nodiscard]] error run() {
    auto& files = *tools_->files;
    if (
      auto failure = storage::create_replica(
        files, log_, storage::shards_directory, {}, who_, std::nullopt))
      return failure;
    if (auto failure = migrate_store())
      return failure;
    if (auto failure = migrate_log())
      return failure;
    if (auto failure = migrate_lost_records())
      return failure;
    if (!damage_) {
      tools_->log.info(
        "replica migrated", "shard", who_.shard, "replica", who_.replica, "applied",
        to_string(applied_), "log_end", to_string(end_));
      return {};
    }
    const auto why = fmt::format("{}: {}", from_, sentence_of(damage_));
    tools_->log.error(
      "a replica was damaged before its migration", "shard", who_.shard, "why", why,
      "remedy",
      "the shard replaces it if it has a master; else see docs/operate/damage.md");
    return storage::mark_damaged(files, to_, why);
  }

private:
  [[nodiscard]] error migrate_store() {
    const auto path = old_store_in(*tools_->files, from_);
    if (!path || path->empty())
      return path ? error{} : path.error();
    const auto at = tools_->migrate_store(*path, to_, rules_);
    if (at) {
      applied_ = *at;
      return {};
    }
    if (at.error() != ec::corrupt)
      return at.error();
    // Nothing is lost if the log still has all records.
    store_damage_ = at.error();
    return storage::remove_other_stores(*tools_->files, to_, "");
  }

  [[nodiscard]] error migrate_log() {
    auto has_applied = false;
    const auto take = [&](const position& before, std::vector<old_record> records) {
      if (end_ == position{})
        log_->reset(key_, before, {});
      for (auto& x : records) {
        has_applied = has_applied || x.at == applied_;
        end_ = x.at;
        round_.push_back(rules_.convert(std::move(x)));
        round_bytes_ += bytes_of(*round_.back());
      }
      return round_bytes_ < synced_round_bytes ? error{} : write_full_round();
    };
    const auto found = read_old_log(*tools_->files, from_, take);
    if (!found)
      return found.error();
    log_->append(key_, round_);
    return end_log(*found, has_applied || applied_ == found->base);
  }

  [[nodiscard]] error write_full_round() {
    log_->append(key_, std::exchange(round_, {}));
    round_bytes_ = 0;
    if (auto failure = log_->sync())
      return failure;
    if (auto failure = log_->finish_jobs())
      return failure;
    return tools_->go_on();
  }

  /// `fits`: the log continues the store.
  [[nodiscard]] error end_log(const old_log& found, bool fits) {
    damage_ = found.damage;
    if (!damage_ && !fits)
      damage_ = store_damage_
                  ? store_damage_
                  : fail(
                    ec::corrupt, "the log does not have the last applied record, "
                                   + to_string(applied_));
    // The log has no records, or has lost some that the store has.
    if (end_ == position{} || end_.seq < applied_.seq) {
      end_ = std::max(found.end, applied_);
      log_->reset(key_, end_, {});
    }
    auto hard = found.hard;
    if (hard.at < std::max(end_.at, epoch{1})) // The vote is lost, which is damage.
      hard = {std::max(end_.at, epoch{1}), std::nullopt};
    log_->save(key_, hard);
    return log_->sync();
  }

  [[nodiscard]] error migrate_lost_records() {
    auto& files = *tools_->files;
    const auto names = files.list(from_ + "/lost+found");
    if (!names)
      return names.error() == ec::not_found ? error{} : names.error();
    auto last = position{};
    for (const auto& name : *names) {
      const auto bytes
        = read_old_block(files, fmt::format("{}/lost+found/{}", from_, name));
      auto found = bytes ? decode_old_record(*bytes) : bytes.error();
      if (!found && found.error() == ec::corrupt)
        continue; // A crash has left it unfinished, so the record is still in the log.
      if (!found)
        return found.error();
      last = std::max(last, found->at);
      const auto one = std::array{rules_.convert(std::move(*found))};
      if (auto failure = storage::save_lost_records(files, to_, one))
        return failure;
    }
    return last == position{} ? error{}
                              : storage::note_lost_records(files, to_, last, {});
  }

  const migration_tools* tools_;
  storage::node_log_ptr log_;
  std::string from_;
  std::string to_;
  storage::identity who_;
  storage::log_key key_;
  conversion rules_;

  position applied_;
  position end_;
  std::vector<storage::record_ptr> round_; // Not in the new log yet.
  std::size_t round_bytes_ = 0;
  error store_damage_;
  error damage_;
};

} // namespace

expected<std::uint64_t>
bytes_needed_for(const migration_tools& tools, const std::string& from, shard_id shard) {
  auto rules = conversion{shard};
  auto result = std::uint64_t{0};
  const auto count = [&](const position&, std::vector<old_record> records) {
    for (auto& x : records)
      result += bytes_of(*rules.convert(std::move(x)));
    return tools.go_on();
  };
  if (const auto found = read_old_log(*tools.files, from, count); !found)
    return found.error();
  const auto path = old_store_in(*tools.files, from);
  if (!path || path->empty())
    return path ? expected<std::uint64_t>{result} : path.error();
  // Twice, for the rows that are added, and because new files are compressed less.
  const auto stored = bytes_of_files_in(*tools.files, *path);
  return stored ? expected<std::uint64_t>{result + 2 * *stored} : stored.error();
}

error migrate_replica(
  const migration_tools& tools, const storage::node_log_ptr& log, const std::string& from,
  const storage::identity& who) {
  return replica_migrator{tools, log, from, who}.run();
}

} // namespace troupe::migration
