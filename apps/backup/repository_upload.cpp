// Ends a backup of the command line: in its directory, or in a repository.
#include "actors/base/random.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/readable.hpp"
#include "apps/backup/files.hpp"
#include "apps/backup/repositories.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::apps::backup {

namespace {

std::string size_text(std::uint64_t bytes) {
  return parts::readable_bytes(static_cast<double>(bytes));
}

error verify_before_pruning(
  const storage::repository& in, const storage::backup_run& run,
  const storage::backup_list& list) {
  say("verifying the backup");
  const auto damage = storage::verify_series(in, run, list.shards);
  if (!damage)
    return damage.error();
  if (!damage->backups.empty())
    warn(fmt::format("damaged backups: {}", fmt::join(damage->backups, ", ")));
  return damage->spoils_run ? fail(
           ec::corrupt,
           sentence_of(damage->first)
             + "; the backup has failed. The next one will not use that object")
                            : error{};
}

error upload_and_commit(
  const order& x, const manifest& made, const storage::backup_run& run,
  storage::backup_list& list) {
  for (const auto& shard : made.shards) {
    auto stored = storage::upload_copy(
      *x.upload_to, run, shard.shard, shard_path(x.directory, shard.shard));
    if (!stored)
      return stored.error();
    say(fmt::format(
      "shard {}: uploaded {}", shard.shard.value(), size_text(stored->uploaded_bytes)));
    list.shards.push_back(std::move(*stored));
  }
  if (
    auto why
    = x.repository.keep ? verify_before_pruning(*x.upload_to, run, list) : error{})
    return why;
  return storage::commit_backup(*x.upload_to, run, list);
}

/// The backup is complete, also if this fails.
void report_and_prune(
  const order& x, const storage::repository& in, const storage::backup_list& made) {
  say(fmt::format(
    "the backup {} in {} is complete: {} shards with {}, of which {} are new", made.name,
    in.store->location(), made.shards.size(), size_text(made.bytes()),
    size_text(made.uploaded_bytes())));
  if (!x.repository.keep)
    return;
  if (made.partial) { // The whole backups that would stay were not verified.
    warn("no old backup is removed after a partial one");
    return;
  }
  const auto pruned
    = storage::prune_backups(in, {made.cluster_id, made.name}, *x.repository.keep);
  if (!pruned) {
    warn("pruning has failed: " + sentence_of(pruned.error()));
    return;
  }
  say(fmt::format(
    "old backups: {} removed, {} freed", pruned->removed_backups.size(),
    size_text(pruned->freed_bytes)));
}

} // namespace

error back_up_to_repository(const order& x) {
  auto to = repository_of(x);
  if (!to)
    return to.error();
  // Finds wrong credentials before the data is copied. A folder need not exist yet.
  if (const auto folders = to->store->top_folders();
      !folders && folders.error() != ec::not_found)
    return folders.error();
  const auto made = let_cluster_back_up(x, *to);
  if (!made)
    return made.error();
  if (const auto& list = *made) {
    if (x.repository.keep) // The nodes may have backup.verify = false.
      if (auto why = verify_before_pruning(*to, {list->cluster_id, list->name}, *list))
        return why;
    report_and_prune(x, *to, *list);
    return {};
  }
  return with_scratch_directory([&](const std::string& scratch) {
    auto local = x;
    local.directory = scratch;
    local.upload_to = &*to;
    return x.data_directories.empty() ? back_up_cluster(local)
                                      : back_up_directories(local);
  });
}

expected<finished_backup>
finish_backup(const order& x, manifest& made, std::uint64_t time_ms) {
  if (x.upload_to == nullptr) {
    if (auto why = seal(x.directory, made))
      return why;
    say(fmt::format("{} is complete: {}", x.directory, description_of(made)));
    return finished_backup{full_path(x.directory), made.bytes()};
  }
  // Damaged data directories may not say which cluster they belong to.
  const auto run = storage::begin_backup(
    *x.upload_to, made.cluster_id.empty() ? "unknown" : made.cluster_id, time_of_day(),
    static_cast<std::uint32_t>(entropy_seed()), x.repository.full);
  if (!run)
    return run.error();
  auto list = storage::backup_list{
    .name = run->name,
    .cluster_id = run->cluster_id,
    .cluster_name = made.cluster_name,
    .time_ms = time_ms,
    .version = made.version,
    .one_cut = made.one_cut,
    .partial = made.partial,
    .cluster_key = made.cluster_key};
  if (auto why = upload_and_commit(x, made, *run, list)) {
    // If this fails too, a later pruning removes the objects.
    static_cast<void>(storage::abandon_backup(*x.upload_to, *run));
    return why;
  }
  report_and_prune(x, *x.upload_to, list);
  const auto location = x.upload_to->store->location();
  return finished_backup{
    storage::is_url(location) ? location : full_path(location), list.bytes(),
    list.uploaded_bytes()};
}

} // namespace troupe::apps::backup
