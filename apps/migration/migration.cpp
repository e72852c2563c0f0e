#include "apps/migration/migration.hpp"

#include "actors/base/containers.hpp"
#include "apps/migration/marker.hpp"
#include "apps/migration/old_log.hpp"
#include "storage/log/lost_records.hpp"
#include "storage/log/replica_files.hpp"
#include "storage/shards/messages.hpp"
#include "storage/store/directory.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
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

/// Returns how much disk space the new replica may need. `from` is the old one's directory.
/// Reads its whole log.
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

/// Creates `who`, durably. Damage of the old replica is no error: the new one gets all that
/// can be read, and is marked as damaged, so that it does not vote and the shard replaces it.
/// @pre the replica does not exist.
error migrate_replica(
  const migration_tools& tools, const storage::node_log_ptr& log, const std::string& from,
  const storage::identity& who) {
  return replica_migrator{tools, log, from, who}.run();
}

using storage::identity;
using storage::shards_directory;

constexpr auto list_name = "REPLICAS";
constexpr auto mebibyte = std::uint64_t{1} << 20;

// An empty RocksDB database reserves about 4 MiB.
constexpr auto replica_overhead_bytes = 8 * mebibyte;

/// The old files, before or after they are renamed.
struct old_files {
  std::string shards;
  std::string list;
};

/// The replicas of 7d9aa6a, by their directories.
using old_replicas = std::map<std::string, identity>;

expected<bool> is_marked(disk& files) {
  const auto text = read_file(files, std::string{marker_name}, mebibyte);
  if (!text && text.error() != ec::not_found)
    return text.error();
  return text && as_text(*text) == migrating_text;
}

error mark(disk& files, std::string_view text) {
  return replace_file(files, std::string{marker_name}, as_bytes(text));
}

expected<bool> exists(disk& files, const std::string& name) {
  const auto names = files.list("");
  if (!names)
    return names.error();
  return has_element(*names, name);
}

/// Returns the replicas whose IDENT is of 7d9aa6a; none if one is of a later release.
expected<old_replicas> identified_in(disk& files, const std::string& shards) {
  auto result = old_replicas{};
  const auto names = files.list(shards);
  if (!names)
    return names.error() == ec::not_found ? expected<old_replicas>{result}
                                          : names.error();
  for (const auto& name : *names) {
    if (!name.starts_with("shard-") || name.ends_with(".tmp"))
      continue;
    const auto directory = fmt::format("{}/{}", shards, name);
    const auto bytes = read_old_block(files, directory + "/IDENT");
    const auto who = bytes ? decode_old_identity(*bytes) : bytes.error();
    if (!who && who.error() != ec::not_found && who.error() != ec::corrupt)
      return who.error();
    if (who && !*who)
      return old_replicas{};
    if (who && directory == storage::replica_directory(shards, **who))
      result.emplace(directory, **who);
  }
  return result;
}

/// The list adds replicas that have lost their IDENT or all their files: they may have voted,
/// and must not be created empty. It removes those that were never completed.
expected<old_replicas> replicas_in(disk& files, const old_files& old) {
  auto result = identified_in(files, old.shards);
  if (!result)
    return result;
  if (result->empty())
    return fail(
      ec::corrupt,
      fmt::format(
        "its migration was interrupted, and {} has no replicas any more; put "
        "them back, or start with an empty data directory as a new node",
        old_shards_name));
  const auto cluster = result->begin()->second.cluster;
  const auto bytes = read_old_block(files, old.list);
  if (!bytes && bytes.error() != ec::not_found && bytes.error() != ec::corrupt)
    return bytes.error();
  const auto listed = storage::decode_replicas(bytes ? *bytes : byte_buffer{});
  if (!listed)
    return listed.error();
  for (const auto& x : *listed) {
    const auto who = identity{cluster, x.shard, x.replica};
    const auto directory = storage::replica_directory(old.shards, who);
    if (x.stage == storage::replica_stage::created)
      result->emplace(directory, who);
    else
      result->erase(directory);
  }
  return result;
}

error check_room(const migration_tools& tools, const old_files& old) {
  const auto replicas = replicas_in(*tools.files, old);
  if (!replicas)
    return replicas.error();
  // The last segment, and the one that is prepared behind it.
  auto needed = 2 * tools.log_config.segment_bytes;
  for (const auto& [directory, who] : *replicas) {
    const auto bytes = bytes_needed_for(tools, directory, who.shard);
    if (!bytes)
      return bytes.error();
    needed += *bytes + replica_overhead_bytes;
  }
  const auto space = tools.files->space();
  if (!space)
    return space.error();
  if (space->free_bytes >= needed)
    return {};
  return fail(
    ec::too_large,
    fmt::format(
      "its migration from release 0.1 writes a second copy of the data, which needs {} "
      "MiB, but the disk has {} MiB free; make room, or move the directory to a larger "
      "disk, and start the node again; the old data is unchanged",
      needed / mebibyte + 1, space->free_bytes / mebibyte));
}

/// Renames `from` durably, if it exists.
error rename_if_there(disk& files, const std::string& from, const std::string& to) {
  const auto there = exists(files, from);
  if (!there || !*there)
    return there ? error{} : there.error();
  if (auto failure = files.rename(from, to))
    return failure;
  return files.sync_directory("");
}

/// Somebody may have gone back to 7d9aa6a with copies of what an earlier migration had kept.
error make_way_for(disk& files, const std::string& name) {
  for (auto number = 1;; ++number) {
    const auto other = fmt::format("{}.{}", name, number);
    const auto taken = exists(files, other);
    if (!taken)
      return taken.error();
    if (!*taken)
      return rename_if_there(files, name, other);
  }
}

error begin_migration(const migration_tools& tools) {
  if (auto failure = check_room(tools, {shards_directory, list_name}))
    return failure;
  for (const auto* name : {old_shards_name, old_list_name})
    if (auto failure = make_way_for(*tools.files, name))
      return failure;
  return mark(*tools.files, migrating_text);
}

/// Renames the files of the old format, and removes what an interrupted migration has written.
/// `shards` is renamed last: after that, a file with an original name is of the new format.
error set_aside(disk& files) {
  // If only the process has died, the last change of a name may not be on disk.
  if (auto failure = files.sync_directory(""))
    return failure;
  const auto done = exists(files, old_shards_name);
  if (!done)
    return done.error();
  if (!*done) {
    if (auto failure = rename_if_there(files, list_name, old_list_name))
      return failure;
    return rename_if_there(files, shards_directory, old_shards_name);
  }
  for (const auto* name : {list_name, shards_directory})
    if (auto failure = files.remove(name))
      return failure;
  return files.sync_directory("");
}

error create_replicas(const migration_tools& tools) {
  auto& files = *tools.files;
  const auto replicas = replicas_in(files, {old_shards_name, old_list_name});
  if (!replicas)
    return replicas.error();
  if (auto failure = files.make_directory(shards_directory))
    return failure;
  if (auto failure = files.sync_directory(""))
    return failure;
  const auto log
    = storage::node_log::open(files, storage::log_directory, tools.log_config);
  if (!log)
    return log.error();
  for (const auto& [directory, who] : *replicas)
    if (auto failure = migrate_replica(tools, *log, directory, who))
      return failure;
  // With all states behind them, a later start recognises damage of the last records.
  (*log)->state_all();
  return (*log)->sync();
}

} // namespace

expected<bool> needs_migration(disk& files) {
  auto marked = is_marked(files);
  if (!marked || *marked)
    return marked;
  const auto found = identified_in(files, shards_directory);
  return found ? expected<bool>{!found->empty()} : found.error();
}

error migrate(const migration_tools& tools) {
  auto& files = *tools.files;
  const auto repeats = is_marked(files);
  if (!repeats)
    return repeats.error();
  tools.log.info("migrating the data of release 0.1", "repeated", *repeats);
  if (auto failure = *repeats ? error{} : begin_migration(tools))
    return failure;
  if (auto failure = set_aside(files))
    return failure;
  if (
    auto failure
    = *repeats ? check_room(tools, {old_shards_name, old_list_name}) : error{})
    return failure;
  if (auto failure = create_replicas(tools))
    return failure;
  if (auto failure = mark(files, marker_text))
    return failure;
  tools.log.info(
    "data migrated", "kept", old_shards_name, "remedy",
    "delete it when the whole cluster works");
  return {};
}

} // namespace troupe::migration
