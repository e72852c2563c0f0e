#include "storage/log/replica_files.hpp"

#include "actors/base/containers.hpp"
#include "storage/log/lost_records.hpp"
#include "storage/model/block.hpp"
#include "storage/model/record_bytes.hpp"
#include "storage/store/directory.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

constexpr auto small_file_bytes_max = std::size_t{1} << 20;
constexpr auto lost_directory = "lost+found";

std::string path_in(const std::string& directory, const std::string& name) {
  return directory.empty() ? name : directory + "/" + name;
}

/// Outside the directory, so that it is not lost together with what it speaks of.
std::string list_path(const std::string& shards_folder) {
  return path_in(parent_of(shards_folder), "REPLICAS");
}

error write_replicas(
  disk& files, const std::string& shards_folder, std::vector<replica_entry> all,
  const replica_entry& changed) {
  auto same = [&](const replica_entry& x) {
    return x.shard == changed.shard && x.replica == changed.replica;
  };
  std::erase_if(all, same);
  all.push_back(changed);
  return replace_file(files, list_path(shards_folder), seal(encode(all)));
}

error create_file(disk& files, const std::string& path, byte_view bytes) {
  auto file = files.create(path);
  if (!file)
    return std::move(file.error());
  if (auto failure = (*file)->write(0, bytes))
    return failure;
  return (*file)->sync();
}

error check_founding(const node_id& node, const identity& who, const founding& with) {
  if (auto failure = validate(with.config))
    return failure;
  const auto* self = with.config.find(who.replica);
  if (self == nullptr || self->node != node)
    return fail(
      ec::invalid_argument, "shard " + to_string(who.shard)
                              + ": its config does not name replica "
                              + to_string(who.replica) + " on this node");
  return {};
}

std::vector<record_ptr> founding_records(const founding& with) {
  auto make = [](std::uint64_t seq, record_payload payload) {
    return std::make_shared<const record>(
      position{epoch{1}, lsn{seq}}, std::move(payload));
  };
  auto result = std::vector<record_ptr>{make(1, with.config)};
  auto own = slot_own_record{};
  for (const auto& range : with.slots)
    own.slots.push_back({range, 0});
  if (!own.slots.empty())
    result.push_back(make(2, std::move(own)));
  return result;
}

/// Only a complete directory ever has the final name.
error create_directory(
  disk& files, const std::string& shards_folder, const identity& who) {
  const auto directory = replica_directory(shards_folder, who);
  const auto unfinished = directory + ".tmp";
  for (const auto& leftover : {unfinished, directory})
    if (auto failure = files.remove(leftover))
      return failure;
  for (const auto& made : {unfinished, path_in(unfinished, lost_directory)})
    if (auto failure = files.make_directory(made))
      return failure;
  if (auto failure = create_file(files, path_in(unfinished, "IDENT"), seal(encode(who))))
    return failure;
  if (auto failure = files.sync_directory(unfinished))
    return failure;
  if (auto failure = files.rename(unfinished, directory))
    return failure;
  return files.sync_directory(shards_folder);
}

/// In a directory that was created, what is missing is as bad as what is damaged. An error of the
/// operating system stays what it is: it may pass.
error as_damage(const error& failure) {
  if (code_of(failure) == ec::system)
    return failure;
  return fail(ec::corrupt, sentence_of(failure));
}

/// The entry of `who`, or one that says it was not begun.
replica_entry entry_of(const std::vector<replica_entry>& all, const identity& who) {
  auto same = [&](const replica_entry& x) {
    return x.shard == who.shard && x.replica == who.replica;
  };
  auto found = std::ranges::find_if(all, same);
  return found == all.end() ? replica_entry{who.shard, who.replica} : *found;
}

} // namespace

std::string replica_directory(const std::string& shards_folder, const identity& who) {
  return path_in(
    shards_folder, "shard-" + to_string(who.shard) + "-" + to_string(who.replica));
}

expected<std::vector<replica_entry>>
list_replicas(disk& files, const std::string& shards_folder) {
  auto bytes = read_sealed(files, list_path(shards_folder), small_file_bytes_max);
  if (!bytes) {
    if (code_of(bytes.error()) == ec::not_found)
      return std::vector<replica_entry>{};
    return std::move(bytes.error());
  }
  return decode_replicas(*bytes);
}

error create_replica(
  disk& files, const node_log_ptr& log, const std::string& shards_folder,
  const node_id& node, const identity& who, const std::optional<founding>& with) {
  if (auto failure = with ? check_founding(node, who, *with) : error{})
    return failure;
  auto all = list_replicas(files, shards_folder);
  if (!all)
    return std::move(all.error());
  auto is_listed = std::ranges::any_of(*all, [&](const replica_entry& x) {
    return x.shard == who.shard && x.replica == who.replica;
  });
  auto entry = entry_of(*all, who);
  if (!is_listed) {
    // REPLICAS is lost, or an old copy: this replica may have voted.
    auto names = files.list(shards_folder);
    if (!names)
      return std::move(names.error());
    auto name = replica_directory({}, who);
    if (has_element(*names, name))
      return fail(
        ec::corrupt, path_in(shards_folder, name)
                       + " is there, but REPLICAS does not name it; it is not made anew");
  }
  if (entry.stage == replica_stage::removed)
    return fail(
      ec::wrong_state, "replica " + to_string(who.replica) + " of shard "
                         + to_string(who.shard)
                         + " was removed from this node, and is not created again");
  if (entry.stage == replica_stage::created) {
    auto there = replica_files::open(files, log, shards_folder, who);
    return there ? error{} : std::move(there.error());
  }
  if (auto failure = write_replicas(files, shards_folder, *all, entry))
    return failure;
  if (auto failure = create_directory(files, shards_folder, who))
    return failure;
  const auto key = log_key{who.shard, who.replica};
  log->create(key, {epoch{1}, std::nullopt});
  if (with)
    log->append(key, founding_records(*with));
  // With a statement of all states behind it, so that damage of the first records is
  // recognised.
  if (auto failure = log->sync())
    return failure;
  log->state_all();
  if (auto failure = log->sync())
    return failure;
  entry.stage = replica_stage::created;
  return write_replicas(files, shards_folder, *all, entry);
}

error remove_replica(
  disk& files, const node_log_ptr& log, const std::string& shards_folder,
  const identity& who) {
  const auto all = list_replicas(files, shards_folder);
  if (!all)
    return all.error();
  auto entry = entry_of(*all, who);
  // First of all, so that nothing that is left of it is ever used.
  if (std::exchange(entry.stage, replica_stage::removed) != replica_stage::removed)
    if (auto failure = write_replicas(files, shards_folder, *all, entry))
      return failure;
  const auto key = log_key{who.shard, who.replica};
  log->forget_damaged(key);
  if (!log->find(key))
    return {};
  log->remove(key);
  return log->sync();
}

error remove_directory(disk& files, const std::string& replica_directory) {
  const auto names = files.list(replica_directory);
  if (!names) // It is gone already.
    return names.error() == ec::not_found ? error{} : names.error();
  const auto lost = files.list(path_in(replica_directory, lost_directory));
  if (!lost || lost->empty())
    return files.remove(replica_directory);
  if (has_element(*lost, keep_store_name))
    return set_stores_aside(files, replica_directory);
  for (const auto& name : *names)
    if (name != lost_directory)
      if (auto failure = files.remove(path_in(replica_directory, name)))
        return failure;
  return {};
}

error restore_identity(
  disk& files, const std::string& shards_folder, const identity& who) {
  const auto all = list_replicas(files, shards_folder);
  if (!all)
    return all.error();
  const auto path = path_in(replica_directory(shards_folder, who), "IDENT");
  if (auto failure = replace_file(files, path, seal(encode(who))))
    return failure;
  return write_replicas(
    files, shards_folder, *all, {who.shard, who.replica, replica_stage::created});
}

expected<std::vector<log_key>>
list_replica_directories(disk& files, const std::string& shards_folder) {
  const auto names = files.list(shards_folder);
  if (!names)
    return names.error();
  auto result = std::vector<log_key>{};
  for (const auto& name : *names)
    if (const auto key = replica_of_directory(name))
      result.push_back(*key);
  std::ranges::sort(result);
  return result;
}

error check_identity(disk& files, const std::string& directory, const identity& who) {
  auto ident = read_sealed(files, path_in(directory, "IDENT"), small_file_bytes_max);
  if (!ident && code_of(ident.error()) == ec::not_found)
    return fail(
      ec::corrupt, directory
                     + ": its files are gone, though REPLICAS says that it was "
                       "made; it may have voted, and must not be made anew");
  if (!ident)
    return as_damage(ident.error());
  auto owner = decode_identity(*ident);
  if (!owner && owner.error() == ec::version_mismatch) // The node must not start.
    return fail(ec::version_mismatch, directory + ": " + sentence_of(owner.error()));
  if (!owner)
    return as_damage(owner.error());
  if (*owner != who)
    return fail(ec::corrupt, directory + " belongs to another replica");
  return {};
}

expected<std::unique_ptr<replica_files>> replica_files::open(
  disk& files, const node_log_ptr& log, const std::string& shards_folder,
  const identity& who) {
  auto all = list_replicas(files, shards_folder);
  if (!all)
    return std::move(all.error());
  // A killed process may have left them in the page cache only.
  for (const auto& names : {parent_of(shards_folder), shards_folder})
    if (auto failure = files.sync_directory(names))
      return failure;
  if (entry_of(*all, who).stage != replica_stage::created)
    return fail(
      ec::not_found, "replica " + to_string(who.replica) + " of shard "
                       + to_string(who.shard) + " was not created here");
  auto directory = replica_directory(shards_folder, who);
  if (auto damage = check_mark(files, directory))
    return damage;
  if (auto failure = check_identity(files, directory, who))
    return failure;
  const auto key = log_key{who.shard, who.replica};
  const auto found = log->find(key);
  if (!found)
    return found.error();
  if ((*found)->records.end().at > (*found)->hard.at)
    return fail(
      ec::corrupt, directory + ": the log has records of a later epoch than the vote");
  return std::unique_ptr<replica_files>{new replica_files{files, log, directory, key}};
}

error replica_files::save_lost(lsn first, wall_point now) {
  if (first > records().end().seq)
    return {};
  while (first <= records().end().seq) {
    auto records = read(first, small_file_bytes_max);
    if (!records)
      return std::move(records.error());
    if (auto failure = save_lost_records(*files_, directory_, *records))
      return failure;
    first = records->back()->at.seq.next();
  }
  return note_lost_records(*files_, directory_, records().end(), now);
}

error replica_files::save_diverged(lsn common, wall_point now) {
  // Each attempt that finds damaged records shortens the log.
  auto why = error{};
  auto base = lsn{};
  do {
    base = records().base().seq;
    why = save_lost(std::max(common, base).next(), now);
  } while (why == ec::not_found && records().base().seq > base);
  if (why || common >= base)
    return why;
  const auto lost = path_in(directory_, lost_directory);
  if (auto failure = files_->make_directory(lost))
    return failure;
  return replace_file(*files_, path_in(lost, keep_store_name), {});
}

error replica_files::truncate_after(lsn last, wall_point now) {
  if (auto failure = save_lost(last.next(), now))
    return failure;
  log_->truncate_after(key_, last);
  return {};
}

error replica_files::install(
  store_number store, const position& at, lsn common, wall_point now) {
  if (auto failure = save_lost(std::max(common, records().base().seq).next(), now))
    return failure;
  log_->reset(key_, at, store);
  return {};
}

expected<std::vector<record_ptr>> replica_files::lost() const {
  return read_lost_records(*files_, directory_);
}

} // namespace troupe::storage
