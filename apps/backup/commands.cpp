#include "apps/backup/commands.hpp"

#include "actors/os/system_error.hpp"
#include "apps/backup/orders.hpp"
#include "apps/backup/progress.hpp"
#include "apps/backup/verify.hpp"
#include "apps/base/key_command.hpp"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <utility>

#include <sys/stat.h>

namespace troupe::apps {

namespace {

using backup::order;

constexpr auto pause_flag_max = std::chrono::seconds{5};

expected<int> exit_code_of(const error& why) {
  return why ? expected<int>{why} : EXIT_SUCCESS;
}

error check_backup_flags(const order& x) {
  const auto misuse = [](const char* text) { return fail(ec::invalid_argument, text); };
  if (x.directory.empty())
    return misuse("name a new directory with --to");
  if (x.node && !x.data_directories.empty())
    return misuse("use either --connect or --data-dir");
  if (x.partial && x.data_directories.empty())
    return misuse("--partial needs --data-dir");
  if (x.pause_max.count() <= 0 || x.pause_max > pause_flag_max)
    return misuse("--pause-max must be from 1 ms to 5 s");
  return {};
}

error run_backup(const order& x) {
  if (auto why = check_backup_flags(x))
    return why;
  ::umask(S_IRWXG | S_IRWXO); // A backup has all sessions and secrets of the cluster.
  if (::mkdir(x.directory.c_str(), S_IRWXU) != 0)
    return errno == EEXIST
             ? fail(ec::invalid_argument, x.directory + " exists; name a new one")
             : system_error("cannot create " + x.directory, errno);
  auto why = x.data_directories.empty() ? backup::back_up_cluster(x)
                                        : backup::back_up_directories(x);
  if (why) {
    auto ignored = std::error_code{}; // What remains has no manifest, so it is no backup.
    std::filesystem::remove_all(x.directory, ignored);
  }
  return why;
}

error run_verify(const order& x) {
  if (x.directory.empty())
    return fail(ec::invalid_argument, "name the directory of the backup");
  const auto found = backup::verify(x.directory);
  if (!found)
    return found.error();
  backup::say(x.directory + " is intact: " + backup::description_of(found->listed));
  backup::warn_of_limits(found->listed);
  return {};
}

error run_restore(const order& x) {
  if (x.abandon && (x.force || !x.directory.empty()))
    return fail(ec::invalid_argument, "--abandon takes neither --from nor --force");
  if (!x.abandon && x.directory.empty())
    return fail(ec::invalid_argument, "name the directory of the backup with --from");
  return x.abandon ? backup::abandon_restore(x) : backup::restore(x);
}

std::vector<app_flag> cluster_flags(order& x, const char* directory, const char* about) {
  return {
    {"--connect", "HOST:PORT", "link address of a node [127.0.0.1:7400]", &x.node},
    {directory, "DIR", about, &x.directory},
    {"--timeout", "TIME", "time to wait for an answer, or for a shard's master",
     &x.deadline},
    key_file_flag()};
}

app_command verify_command() {
  const auto x = std::make_shared<order>();
  return {
    .name = "verify",
    .about = "check that a backup is complete and undamaged",
    .flags
    = {{"directory", "DIR", "the directory of the backup", &x->directory}, {"--from", "DIR", "the same", &x->directory}},
    .run = [x] { return exit_code_of(run_verify(*x)); },
    .details = "It reads all files, changes nothing, and needs no cluster."};
}

} // namespace

app_command backup_command() {
  const auto x = std::make_shared<order>();
  auto flags = cluster_flags(*x, "--to", "a new directory");
  flags.push_back(
    {"--pause-max", "TIME", "longest time that requests wait for the cut",
     &x->pause_max});
  flags.push_back(
    {"--data-dir", "DIR", "read the data directory of a stopped node; repeatable",
     &x->data_directories});
  flags.push_back(
    {"--partial", "", "with --data-dir: accept that shards are missing", &x->partial});
  return {
    .name = "backup",
    .about = "copy all data of a cluster to a directory",
    .flags = std::move(flags),
    .run = [x] { return exit_code_of(run_backup(*x)); },
    .details
    = "Clients can continue. The backup is one cut through all shards, and has\n"
      "everything that was written before it began. --data-dir is the last resort\n"
      "when a cluster has lost its majority. docs/backups.md describes backups.",
    .commands = {verify_command()}};
}

app_command restore_command() {
  const auto x = std::make_shared<order>();
  auto flags = cluster_flags(*x, "--from", "the directory of the backup");
  flags.push_back({"--force", "", "write to a cluster that has data", &x->force});
  flags.push_back(
    {"--abandon", "", "give up an interrupted restore, and let clients in", &x->abandon});
  return {
    .name = "restore",
    .about = "write the data of a backup to a cluster",
    .flags = std::move(flags),
    .run = [x] { return exit_code_of(run_restore(*x)); },
    .details
    = "It verifies the backup first. Clients, jobs and messages wait until it has\n"
      "ended; if it is interrupted, run it again. The cluster may have other nodes\n"
      "and another number of shards."};
}

} // namespace troupe::apps
