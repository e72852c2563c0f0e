// Makes a backup from the data directories of nodes that do not run.
//
// It opens the replicas as a node does at its start. That repairs and removes files, so it works on
// a copy of each directory.
#include "actors/base/containers.hpp"
#include "actors/base/iso_time.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/text.hpp"
#include "actors/os/posix_disk.hpp"
#include "actors/os/system_error.hpp"
#include "apps/backup/files.hpp"
#include "apps/backup/orders.hpp"
#include "apps/backup/repositories.hpp"
#include "apps/backup/verify.hpp"
#include "apps/base/build_words.hpp"
#include "apps/migration/migration.hpp"
#include "apps/node/data_directory.hpp"
#include "cluster/founding/identity_store.hpp"
#include "storage/model/block.hpp"
#include "storage/model/storage_wire.hpp"
#include "storage/shards/mend_replica.hpp"
#include "storage/shards/messages.hpp"
#include "storage/shards/open_replica.hpp"
#include "storage/store/rocksdb_copy.hpp"
#include "storage/store/rocksdb_engine.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <list>
#include <map>
#include <span>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

namespace troupe::apps::backup {

namespace {

namespace fs = std::filesystem;

/// Keeps a node from starting on a directory. `file_lock` would write to the directory.
class reader_lock : public noncopyable {
public:
  explicit reader_lock(const std::string& directory)
      : descriptor_{::open(lock_file_of(directory).c_str(), O_RDONLY | O_CLOEXEC)} {}
  ~reader_lock() {
    if (descriptor_ >= 0)
      ::close(descriptor_);
  }

  /// Returns false if a node runs. Without the file, none does.
  [[nodiscard]] bool take() const {
    return descriptor_ < 0 || ::flock(descriptor_, LOCK_SH | LOCK_NB) == 0
           || errno != EWOULDBLOCK;
  }

private:
  int descriptor_;
};

/// Large files that have no rows of a replica.
bool is_not_needed(const std::string& name) {
  return name.starts_with("copy-") || name == "incoming" || name == "lost+found"
         || name == "BALLAST" || name == migration::old_shards_name;
}

/// A file that cannot be read is left out: what it belongs to counts as damaged then.
error copy_tree(const std::string& from, const std::string& to) {
  auto failure = std::error_code{};
  if (!fs::is_directory(from, failure)) {
    if (!fs::is_regular_file(from, failure))
      return {};
    if (fs::copy_file(from, to, failure))
      fs::permissions(to, fs::perms::owner_read | fs::perms::owner_write, failure);
    if (failure != std::errc::io_error)
      return failure ? actors::system_error("cannot copy " + from, failure.value())
                     : error{};
    warn(sentence_of(actors::system_error("cannot copy " + from, failure.value())));
    return remove_tree(to);
  }
  if (fs::create_directory(to, failure); failure)
    return actors::system_error("cannot create " + to, failure.value());
  const auto names = names_in(from);
  if (!names)
    return names.error();
  for (const auto& name : *names)
    if (!is_not_needed(name))
      if (
        auto why
        = copy_tree(fmt::format("{}/{}", from, name), fmt::format("{}/{}", to, name)))
        return why;
  return {};
}

/// Applies the whole log. Nobody can say any more which of its last records were acknowledged.
error apply_tail(storage::opened_replica& x) {
  constexpr auto batch_records = std::size_t{1'024};
  auto left = std::span{x.found.tail};
  while (!left.empty()) {
    const auto some = left.first(std::min(left.size(), batch_records));
    auto batch = storage::apply_batch{{some.begin(), some.end()}, {}};
    batch.dedup = x.found.applied.dedup.apply(batch.records);
    if (auto why = x.rows->apply(batch))
      return why;
    left = left.subspan(some.size());
  }
  return {};
}

/// Returns the cluster that the first whole IDENT of a replica names.
std::optional<cluster_id> cluster_of_replicas(disk& files) {
  constexpr auto ident_bytes_max = std::size_t{4'096};
  const auto found = storage::list_replica_directories(files, storage::shards_directory);
  if (!found)
    return std::nullopt;
  for (const auto& key : *found) {
    const auto replica = storage::replica_directory(
      storage::shards_directory, {cluster_id{}, key.shard, key.replica});
    const auto block = read_file(files, replica + "/IDENT", ident_bytes_max);
    if (!block)
      continue;
    if (const auto bytes = storage::unseal(*block))
      if (const auto who = storage::decode_identity(*bytes))
        return who->cluster;
  }
  return std::nullopt;
}

/// No replica opens beside a damaged list. `accept_loss` writes a missing one again.
error remove_damaged_list(disk& files, const std::string& directory) {
  const auto listed = storage::list_replicas(files, storage::shards_directory);
  if (listed)
    return {};
  if (listed.error() == ec::system)
    return listed.error();
  warn(fmt::format(
    "{}/REPLICAS is damaged; the directories of the replicas are read without it",
    directory));
  return files.remove("REPLICAS");
}

class last_resort {
public:
  explicit last_resort(const order& what)
      : order_{&what}, work_{what.directory + "/work"} {}

  error run() {
    auto locks = std::list<reader_lock>{};
    for (const auto& directory : order_->data_directories) {
      if (!locks.emplace_back(directory).take())
        return fail(
          ec::in_use, fmt::format("a node runs on {}; stop it first", directory));
      if (auto why = check_directory(directory))
        return why;
    }
    for (const auto& directory : order_->data_directories) {
      say("reading " + directory);
      if (auto why = read_directory(directory))
        return why;
      if (auto why = remove_tree(work_))
        return why;
    }
    return finish();
  }

private:
  struct best_replica {
    storage::position at;
    std::string directory; ///< The data directory of its node.
    bool has_log = true;
  };

  error check_directory(const std::string& directory) {
    auto failure = std::error_code{};
    if (const auto inner = fs::path{directory} / "data";
        !fs::exists(fs::path{directory} / storage::shards_directory, failure)
        && fs::is_directory(inner / storage::shards_directory, failure))
      return fail(
        ec::invalid_argument,
        fmt::format(
          "{} is no data directory; did you mean {}?", directory, inner.string()));
    if (!fs::is_directory(fs::path{directory} / storage::shards_directory, failure))
      return fail(
        ec::invalid_argument,
        fmt::format(
          "{} is no data directory with shards: {}", directory,
          failure ? failure.message() : "'shards' is no directory"));
    auto files = actors::posix_disk{directory};
    if (const auto is_old = migration::needs_migration(files); is_old && *is_old)
      return fail(
        ec::version_mismatch,
        fmt::format(
          "{} is of an earlier version; start its node once with this program, which "
          "migrates it",
          directory));
    if ((full_path(order_->directory) + "/").starts_with(full_path(directory) + "/"))
      return fail(ec::invalid_argument, "--to must name a place outside of " + directory);
    return {};
  }

  /// Returns the cluster to which the replicas of the work copy are to belong.
  expected<cluster_id> cluster_of(disk& files, const std::string& directory) {
    const auto charter = cluster::read_charter(files);
    const auto named = charter && *charter ? std::optional{(*charter)->cluster}
                                           : cluster_of_replicas(files);
    if (!named) {
      warn(fmt::format("{} does not say which cluster it belongs to", directory));
      // `accept_loss` writes each IDENT again, so any id will do.
      return cluster_.value_or(cluster_id{uuid{1, 1}});
    }
    if (cluster_ && cluster_ != named)
      return fail(
        ec::foreign_cluster,
        fmt::format(
          "{} belongs to another cluster than the directory before it", directory));
    cluster_ = named;
    if (const auto name = cluster::read_cluster_name(files))
      made_.cluster_name = *name;
    return *named;
  }

  error read_directory(const std::string& directory) {
    if (auto why = copy_tree(directory, work_))
      return why;
    auto files = actors::posix_disk{work_};
    const auto cluster = cluster_of(files, directory);
    if (!cluster)
      return cluster.error();
    if (auto why = remove_damaged_list(files, directory))
      return unreadable(directory, why);
    const auto log = storage::node_log::open(files, storage::log_directory, {});
    if (!log && log.error() != ec::corrupt)
      return unreadable(directory, log.error());
    const auto replicas = replicas_in(files, *cluster);
    if (!replicas)
      return replicas.error();
    has_replicas_ = has_replicas_ || !replicas->empty();
    const auto node = storage::node_files{
      &files, log ? *log : nullptr, storage::shards_directory,
      [&](const std::string& path, storage::store_number number) {
        return stores_.open_store(files.path_of(path), number);
      }};
    if (auto why = log ? repair(node, *cluster, *replicas, directory) : error{})
      return unreadable(directory, why);
    for (const auto& who : *replicas) {
      const auto why = log ? read_replica(node, who, directory) : log.error();
      if (why && why != ec::corrupt && why != ec::not_found)
        return unreadable(directory, why);
      if (!why)
        continue;
      warn(fmt::format(
        "the replica of shard {} in {} is damaged: {}", who.shard.value(), directory,
        sentence_of(why)));
      if (auto failed = read_databases(who, directory))
        return failed;
    }
    return {};
  }

  static error unreadable(const std::string& directory, const error& why) {
    return fail(code_of(why), fmt::format("{}: {}", directory, sentence_of(why)));
  }

  /// The list of replicas may be lost, so the directories decide.
  static expected<std::vector<storage::identity>>
  replicas_in(disk& files, const cluster_id& cluster) {
    const auto found
      = storage::list_replica_directories(files, storage::shards_directory);
    if (!found)
      return found.error();
    const auto listed = storage::list_replicas(files, storage::shards_directory);
    auto result = std::vector<storage::identity>{};
    for (const auto& key : *found) {
      const auto is_not_in_use = [&](const storage::replica_entry& x) {
        return x.shard == key.shard && x.replica == key.replica
               && x.stage != storage::replica_stage::created;
      };
      if (!listed || std::ranges::none_of(*listed, is_not_in_use))
        result.push_back({cluster, key.shard, key.replica});
    }
    return result;
  }

  /// Lets damaged replicas keep what is left of their logs.
  static error repair(
    const storage::node_files& node, const cluster_id& cluster,
    const std::vector<storage::identity>& replicas, const std::string& directory) {
    for (const auto& who : replicas)
      if (const auto mended = storage::mend_replica(node, who);
          !mended && mended.error() != ec::corrupt)
        return mended.error();
    const auto losses = storage::accept_loss(node, cluster, time_of_day());
    if (!losses)
      return losses.error() == ec::corrupt ? error{} : losses.error();
    // That lost+found is in the work copy, and goes with it.
    for (const auto& loss : *losses)
      warn(fmt::format(
        "{} is damaged: {}", directory,
        loss.substr(0, loss.find(", except for those in lost+found"))));
    return {};
  }

  error read_replica(
    const storage::node_files& node, const storage::identity& who,
    const std::string& directory) {
    auto opened = storage::open_replica(
      *node.files, node.log, node.shards_folder, who, node.open_store);
    if (!opened)
      return opened.error();
    const auto& found = opened->found;
    if (found.damage)
      return fail(ec::corrupt, *found.damage);
    if (found.applied.at.seq < found.history.base().seq)
      return fail(ec::corrupt, "its log begins behind the end of its database");
    if (auto why = apply_tail(*opened))
      return why;
    const auto name = std::string{"copy-1"};
    if (const auto copy = opened->rows->copy_to(name); !copy)
      return copy.error();
    const auto replica = storage::replica_directory(storage::shards_directory, who);
    return offer(
      who.shard, fmt::format("{}/{}/{}", work_, replica, name), directory, true);
  }

  /// A database without its log lacks the last writes, but is better than nothing.
  error read_databases(const storage::identity& who, const std::string& directory) {
    const auto replica = fmt::format(
      "{}/{}", directory, storage::replica_directory(storage::shards_directory, who));
    const auto names = names_in(replica);
    if (!names)
      return names.error();
    const auto path = work_ + "/database";
    for (const auto& name : *names) {
      if (!name.starts_with("db-") && !name.starts_with("aside-db-"))
        continue;
      auto why = remove_tree(path);
      if (!why)
        why = copy_tree(fmt::format("{}/{}", replica, name), path);
      if (why)
        return why;
      if (const auto unusable = offer(who.shard, path, directory, false))
        warn(fmt::format("{}/{} is damaged: {}", replica, name, sentence_of(unusable)));
    }
    return {};
  }

  /// Moves the database in `path` to the backup, if it is whole and the newest of its shard.
  error offer(
    shard_id shard, const std::string& path, const std::string& directory, bool has_log) {
    const auto at = storage::check_copy(path);
    if (!at)
      return at.error();
    const auto* known = find_or_null(best_, shard);
    if (*at <= (known != nullptr ? known->at : storage::position{}))
      return {};
    const auto target = shard_path(order_->directory, shard);
    if (auto why = remove_tree(target))
      return why;
    auto failure = std::error_code{};
    if (fs::rename(path, target, failure); failure)
      return actors::system_error("cannot create " + target, failure.value());
    best_.insert_or_assign(shard, best_replica{*at, directory, has_log});
    return {};
  }

  error finish() {
    for (const auto& [shard, x] : best_) {
      made_.shards.push_back({shard, x.at});
      say(fmt::format(
        "shard {} as of record {} of epoch {}, from {}{}", shard.value(),
        x.at.seq.value(), x.at.at.value(), x.directory,
        x.has_log ? "" : ", without the writes that only its damaged log had"));
    }
    if (!has_replicas_)
      return fail(
        ec::not_found,
        fmt::format(
          "there are no replicas in {}; no backup was made. Name the data directory of a node "
          "that has kept its disk",
          fmt::join(order_->data_directories, ", ")));
    if (made_.shards.empty())
      return fail(
        ec::corrupt,
        "no replica can be read; no backup was made. Name the data directory of another node, "
        "or restore an earlier backup to a new cluster");
    const auto contents = check_shards(order_->directory, made_.shards);
    if (!contents)
      return contents.error();
    made_.missing_slots = slots_without(sources_of(contents->ownerships));
    auto lacks = std::vector<std::string>{};
    if (!made_.has(storage::catalog_shard))
      lacks.emplace_back("the catalog");
    if (!made_.missing_slots.empty())
      lacks.push_back("the slots " + slots_text(made_.missing_slots));
    if (contents->is_half_restored)
      lacks.emplace_back("the rest of a restore that has not ended");
    made_.partial = !lacks.empty();
    if (made_.partial && !order_->partial)
      return fail(
        ec::not_found,
        fmt::format(
          "the data directories lack {}; no backup was made. Name the directories of more "
          "nodes, or add --partial to do without",
          fmt::join(lacks, " and ")));
    const auto now = time_of_day();
    made_.time = iso_time(now);
    made_.cluster_id = cluster_ ? to_string(*cluster_) : std::string{};
    made_.version = build_words();
    if (const auto finished = finish_backup(*order_, made_, storage::to_wall_ms(now));
        !finished)
      return finished.error();
    warn(
      "acknowledged writes behind these records may be lost, and the last records may be "
      "writes that were never acknowledged");
    warn_of_limits(made_);
    return {};
  }

  const order* order_;
  std::string work_;
  storage::rocksdb_engine stores_{storage::store_config{}};
  std::optional<cluster_id> cluster_;
  std::map<shard_id, best_replica> best_;
  bool has_replicas_ = false; // Whole or not.
  manifest made_;
};

} // namespace

error back_up_directories(const order& x) { return last_resort{x}.run(); }

} // namespace troupe::apps::backup
