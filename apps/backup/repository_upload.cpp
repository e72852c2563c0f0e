// Ends a backup of the command line: in its directory, or in a repository.
#include "actors/base/random.hpp"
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
  return storage::commit_backup(*x.upload_to, run, list);
}

/// The backup is complete, also if this fails.
void prune_after(const order& x, const storage::backup_run& run) {
  const auto pruned = storage::prune_backups(*x.upload_to, run, *x.repository.keep);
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
    .cluster_name = made.cluster_name,
    .time_ms = time_ms,
    .version = made.version,
    .one_cut = made.one_cut,
    .partial = made.partial};
  if (auto why = upload_and_commit(x, made, *run, list)) {
    // If this fails too, a later pruning removes the objects.
    static_cast<void>(storage::abandon_backup(*x.upload_to, *run));
    return why;
  }
  const auto location = x.upload_to->store->location();
  say(fmt::format(
    "the backup {} in {} is complete: {} shards with {}, of which {} are new", run->name,
    location, list.shards.size(), size_text(list.bytes()),
    size_text(list.uploaded_bytes())));
  if (x.repository.keep)
    prune_after(x, *run);
  return finished_backup{
    storage::is_url(location) ? location : full_path(location), list.bytes(),
    list.uploaded_bytes()};
}

} // namespace troupe::apps::backup
