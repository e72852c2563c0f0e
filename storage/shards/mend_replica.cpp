#include "storage/shards/mend_replica.hpp"

#include "storage/log/lost_records.hpp"
#include "storage/store/directory.hpp"

#include <algorithm>
#include <map>
#include <optional>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

/// Returns how far a store has applied the log.
expected<position>
stored_position(const node_files& in, const std::string& directory, store_number number) {
  const auto rows = in.open_store(directory, number);
  if (!rows)
    return rows.error();
  const auto applied = (*rows)->load();
  return applied ? expected<position>{applied->at} : applied.error();
}

/// A replica starts only after its store is complete.
bool has_started(const hard_state& x) { return x.at > epoch{1} || x.voted_for; }

/// Returns the newest replica of each shard that has a directory and was not removed.
expected<std::map<shard_id, replica_id>> replicas_with_files(const node_files& in) {
  const auto listed = list_replicas(*in.files, in.shards_folder);
  if (!listed)
    return listed.error();
  const auto found = list_replica_directories(*in.files, in.shards_folder);
  if (!found)
    return found.error();
  auto result = std::map<shard_id, replica_id>{};
  for (const auto& key : *found) {
    const auto is_not_in_use = [&key](const replica_entry& x) {
      return x.shard == key.shard && x.replica == key.replica
             && x.stage != replica_stage::created;
    };
    if (std::ranges::none_of(*listed, is_not_in_use))
      result.insert_or_assign(key.shard, key.replica);
  }
  return result;
}

/// Returns the store that the log names; the newest one if that does not exist.
expected<store_number>
surviving_store(const node_files& in, const log_key& key, const std::string& directory) {
  const auto whole = in.log->find(key);
  const auto* remains = in.log->remains(key);
  const auto named = whole                ? (*whole)->store
                     : remains != nullptr ? remains->store
                                          : store_number{};
  if (in.files->list(store_path(directory, named)))
    return named;
  const auto newest = newest_store(*in.files, directory);
  return newest ? expected<store_number>{newest->value_or(named)} : newest.error();
}

expected<bool> has_no_record(const node_files& in, const identity& who) {
  const auto key = log_key{who.shard, who.replica};
  const auto directory = replica_directory(in.shards_folder, who);
  const auto whole = in.log->find(key);
  const auto* remains = in.log->remains(key);
  const auto* records = whole                ? &(*whole)->records
                        : remains != nullptr ? &remains->records
                                             : nullptr;
  if (
    (records != nullptr && records->find(lsn{1}) != nullptr)
    || check_identity(*in.files, directory, who) == ec::version_mismatch)
    return false;
  const auto number = surviving_store(in, key, directory);
  if (!number)
    return number.error();
  if (const auto named = name_first_store(*in.files, directory); !named)
    return named.error();
  const auto stored = stored_position(in, directory, *number);
  return stored ? expected<bool>{stored->seq == lsn{0}} : stored.error();
}

error salvage_log(
  const node_files& in, const log_key& key, const std::string& directory, wall_point now,
  repairs& done) {
  const auto number = surviving_store(in, key, directory);
  if (!number)
    return number.error();
  if (const auto named = name_first_store(*in.files, directory); !named)
    return named.error();
  const auto stored = stored_position(in, directory, *number);
  if (!stored)
    return stored.error();
  if (const auto whole = in.log->find(key);
      whole && (*whole)->store == *number && stored->seq <= (*whole)->records.end().seq)
    return {};
  if (in.log->shorten_to(key, *stored))
    return in.log->sync();
  auto last_saved = std::optional<position>{};
  const auto end = in.log->salvage(key, *stored, *number, [&](auto records) {
    last_saved = records.back()->at;
    return save_lost_records(*in.files, directory, records);
  });
  if (!end) // The log is half changed, so the start must not go on.
    return fail(ec::system, sentence_of(end.error()));
  if (last_saved)
    if (auto why = note_lost_records(*in.files, directory, *last_saved, now))
      return why;
  done.push_back(fmt::format(
    "{} continues behind record {}; later writes are lost{}", to_string(key),
    end->seq.value(), last_saved ? ", except for those in lost+found" : ""));
  return in.log->sync();
}

} // namespace

expected<repairs> mend_replica(const node_files& in, const identity& who) {
  const auto key = log_key{who.shard, who.replica};
  const auto directory = replica_directory(in.shards_folder, who);
  const auto whole = in.log->find(key);
  const auto* remains = in.log->remains(key);
  auto result = repairs{};
  if (
    (!whole && (remains == nullptr || remains->frames != found_log::condition::whole))
    || check_identity(*in.files, directory, who))
    return result;
  const auto number = whole ? (*whole)->store : remains->store;
  if (number == store_number{} && has_started(whole ? (*whole)->hard : remains->hard)) {
    const auto named = name_first_store(*in.files, directory);
    if (!named)
      return named.error();
    if (*named)
      result.push_back(
        directory + "/CURRENT_DB was missing or damaged, and is written again");
  }
  if (whole)
    return result;
  const auto stored = stored_position(in, directory, number);
  if (!stored && stored.error() == ec::system)
    return stored.error();
  if (!stored || !in.log->shorten_to(key, *stored))
    return result;
  result.push_back(fmt::format(
    "the log has damaged records of {} that its database has, and begins behind record {}",
    to_string(key), stored->seq.value()));
  if (auto why = in.log->sync())
    return why;
  return result;
}

expected<remnants> find_remnants(const node_files& in, const cluster_id& cluster) {
  const auto all = replicas_with_files(in);
  if (!all)
    return all.error();
  auto result = remnants{all->size(), {}};
  for (const auto& [shard, replica] : *all) {
    const auto is_empty = has_no_record(in, {cluster, shard, replica});
    if (!is_empty && is_empty.error() != ec::corrupt) // `accept_loss` reports that.
      return is_empty.error();
    if (is_empty && *is_empty)
      result.empty.push_back(shard);
  }
  return result;
}

expected<repairs>
accept_loss(const node_files& in, const cluster_id& cluster, wall_point now) {
  const auto all = replicas_with_files(in);
  if (!all)
    return all.error();
  auto result = repairs{};
  for (const auto& [shard, replica] : *all) {
    const auto who = identity{cluster, shard, replica};
    const auto key = log_key{shard, replica};
    const auto directory = replica_directory(in.shards_folder, who);
    // Another version has written it, which is no damage.
    if (check_identity(*in.files, directory, who) == ec::version_mismatch)
      continue;
    auto why = remove_mark(*in.files, directory);
    if (!why)
      why = restore_identity(*in.files, in.shards_folder, who);
    if (!why)
      why = salvage_log(in, key, directory, now, result);
    if (why == ec::corrupt)
      result.push_back(to_string(key) + " cannot continue: " + sentence_of(why));
    else if (why)
      return why;
  }
  return result;
}

} // namespace troupe::storage
