// Makes a backup of a cluster that runs.
//
// The copies of a cut exist only at the masters. If one is lost, the backup makes another cut, and
// keeps the files that it has already.
#include "actors/base/iso_time.hpp"
#include "actors/base/text.hpp"
#include "apps/backup/orders.hpp"
#include "apps/backup/repositories.hpp"
#include "apps/backup/shard_copies.hpp"
#include "apps/backup/verify.hpp"
#include "apps/base/build_words.hpp"
#include "apps/base/connection.hpp"
#include "apps/node/admin.pb.h"
#include "apps/shell/user_name.hpp"
#include "router/backups/backups.pb.h"
#include "router/backups/store_work.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/store/rocksdb_copy.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps::backup {

namespace {

/// How often a backup begins again because it has lost a copy.
constexpr auto transfers_max = 10;

error half_restored() {
  return fail(
    ec::in_use, "a restore to this cluster has not ended; retry or abandon it first");
}

/// Without a cut, a slot that moves is in two copies, or in none.
bool is_each_slot_served_once(const shard_contents& x) {
  for (auto each = slot{0}; each < slot{storage::slot_count}; each = each.next())
    if (
      std::ranges::count_if(
        x.ownerships, [&](const auto& y) { return y.second.serves(each); })
      != 1)
      return false;
  return true;
}

class live_backup {
public:
  live_backup(const order& what, admin_client& client)
      : order_{&what}, client_{&client}, copies_{client, what.deadline} {}

  error run() {
    const auto node = ask_patiently(*client_, v1::StatusQuery{}, order_->deadline);
    if (!node)
      return node.error();
    made_.cluster_name = node->cluster_name();
    made_.cluster_id = node->cluster_id();
    made_.version = build_words();
    if (
      const auto ids
      = ask_patiently(*client_, router::v1::KeyIdsQuery{}, order_->deadline))
      made_.cluster_key = ids->cluster_key(); // Earlier versions do not tell it.
    if (auto why = copy_and_fetch())
      return why;
    const auto finished = finish_backup(*order_, made_, time_ms_);
    if (!finished)
      return finished.error();
    if (!made_.one_cut)
      warn(why_no_cut_);
    warn_of_limits(made_);
    tell_cluster(*finished);
    return {};
  }

  expected<fetched_cut> run_for_export() {
    is_export_ = true;
    if (auto why = copy_and_fetch())
      return why;
    return fetched_cut{time_ms_, sources_};
  }

private:
  [[nodiscard]] const char* purpose() const { return is_export_ ? "export" : "backup"; }

  error copy_and_fetch() {
    for (auto attempt = 1;; ++attempt) {
      if (auto why = keep_trying(order_->deadline, [this] { return make_copies(); }))
        return with_remedy(why);
      auto why = fetch_copies();
      if (!is_passing(why) || attempt == transfers_max)
        return why;
      say(fmt::format("{}; the {} makes new copies", sentence_of(why), purpose()));
    }
  }

  [[nodiscard]] error with_remedy(const error& why) const {
    auto remedy = std::string_view{};
    if (why == ec::unreachable)
      remedy
        = ". If a majority of its disks is lost, see docs/operate/cluster.md#the-last-resort";
    else if (why == ec::deadline_exceeded)
      remedy = ". If the nodes are far apart or overloaded, raise --pause-max";
    return fail(
      code_of(why),
      fmt::format("no {} was made: {}{}", purpose(), sentence_of(why), remedy));
  }

  /// Finds the nodes that a cut needs, but that cannot take part.
  error find_old_nodes(const shard_places& cluster) {
    old_nodes_.clear();
    const auto about = client_->ask(router::v1::BackupsQuery{}, order_->deadline);
    if (!about && about.error() != ec::not_found)
      return about.error();
    if (!about) {
      old_nodes_.push_back(client_->node().name.value());
      return {};
    }
    if (about->restore().stage() != router::v1::RestoreEntry::NONE)
      return half_restored();
    const auto& shards = cluster.shards.shards();
    for (const auto& node : about->old_nodes())
      if (std::ranges::find(shards, node, &storage::v1::ShardRow::master) != shards.end())
        old_nodes_.push_back(node);
    return {};
  }

  /// If all replicas are damaged, waiting does not help.
  [[nodiscard]] static error lack_of_master(const storage::v1::ShardRow& x) {
    auto text = fmt::format("shard {} has no master", x.shard());
    auto damaged_count = 0;
    for (const auto& replica : x.replicas())
      if (replica.progress() == "damaged") {
        ++damaged_count;
        text += fmt::format(
          "; its replica on {} is damaged ({})", replica.node(), replica.why());
      }
    return damaged_count > 0 && damaged_count == x.replicas_size()
             ? fail(ec::corrupt, text + "; see docs/operate/damage.md")
             : fail(ec::unreachable, text);
  }

  error make_copies() {
    const auto cluster = find_shards(*client_, order_->deadline);
    if (!cluster)
      return cluster.error();
    auto shards = std::vector<shard_id>{};
    for (const auto& x : cluster->shards.shards()) {
      if (!x.has_master())
        return lack_of_master(x);
      shards.emplace_back(x.shard());
    }
    if (shards.size() < 2)
      return fail(ec::wrong_state, "the shards of the cluster are not placed yet");
    if (auto why = find_old_nodes(*cluster))
      return why;
    made_.one_cut = old_nodes_.empty();
    if (!made_.one_cut)
      return copy_without_cut(
        *cluster,
        fmt::format(
          "an earlier version runs on {}, which cannot cut through all shards; make another "
          "{} when all nodes are upgraded",
          fmt::join(old_nodes_, ", "), purpose()));
    const auto time_ms = copies_.cut(*cluster, shards, order_->pause_max);
    if (time_ms)
      time_ms_ = *time_ms;
    else if (time_ms.error() == ec::not_found) // An old node has just become a master.
      return fail(ec::wrong_state, sentence_of(time_ms.error()));
    else if (time_ms.error() == ec::unauthorized)
      return copy_without_cut(
        *cluster, "this key may not cut through all shards; give it the permission "
                  "operate=troupe.router.v1.Backups.Cut");
    return time_ms ? error{} : time_ms.error();
  }

  /// Makes the backup that earlier versions make, and remembers to tell the user.
  error copy_without_cut(const shard_places& cluster, std::string why) {
    if (is_export_)
      return fail(old_nodes_.empty() ? ec::unauthorized : ec::version_mismatch, why);
    made_.one_cut = false;
    why_no_cut_ = std::move(why);
    time_ms_ = storage::to_wall_ms(time_of_day());
    return copies_.copy_each(cluster);
  }

  error fetch_copies() {
    const auto& directory = order_->directory;
    made_.time = iso_time(wall_point{std::chrono::milliseconds{time_ms_}});
    made_.shards.clear();
    auto bytes = std::uint64_t{0};
    for (const auto& x : copies_.made())
      bytes += x.bytes();
    auto shown = progress{"copying", bytes};
    const auto show = [&](std::uint64_t piece_bytes) {
      shown.add(piece_bytes);
      return error{};
    };
    for (const auto& x : copies_.made()) {
      if (auto why = copies_.fetch(x, shard_path(directory, x.shard), show))
        return fail(
          code_of(why), fmt::format("shard {}: {}", x.shard.value(), sentence_of(why)));
      made_.shards.push_back({x.shard, x.list.at});
      say(
        fmt::format("shard {} as of record {}", x.shard.value(), x.list.at.seq.value()));
    }
    const auto contents = check_shards(directory, made_.shards);
    if (!contents)
      return contents.error() == ec::corrupt ? report_damage(contents.error())
                                             : contents.error();
    if (contents->is_half_restored)
      return half_restored();
    sources_ = sources_of(contents->ownerships);
    if (
      made_.one_cut ? !slots_without(sources_).empty()
                    : !is_each_slot_served_once(*contents))
      return fail(ec::wrong_state, "slots have moved during the backup");
    auto shards = std::vector<shard_id>{};
    for (const auto& x : made_.shards)
      shards.push_back(x.shard);
    return router::check_cut_has_all_shards(
      shard_path(directory, storage::catalog_shard), shards);
  }

  /// A copy has the files of its replica, so the damage is probably on the disk of that node.
  [[nodiscard]] error report_damage(const error& why) const {
    for (const auto& x : copies_.made()) {
      if (storage::check_copy(shard_path(order_->directory, x.shard)))
        continue;
      auto query = router::v1::ScrubReplica{};
      query.set_shard(x.shard.value());
      const auto node = client_->at(x.node, order_->deadline);
      return fail(
        ec::corrupt,
        fmt::format(
          "no {} was made: the copy of shard {} from {} is damaged ({}). That node checks "
          "its files {}; see docs/operate/damage.md",
          purpose(), x.shard.value(), node ? (*node)->node().name.value() : x.node,
          sentence_of(why),
          node && (*node)->ask(query, order_->deadline) ? "now" : "at its next scrub"));
    }
    return why;
  }

  /// The backup is complete, also if this fails.
  void tell_cluster(const finished_backup& x) {
    auto note = router::v1::NoteBackup{};
    note.set_time_ms(time_ms_);
    note.set_to(x.place);
    note.set_bytes(x.bytes);
    if (x.uploaded_bytes)
      note.set_uploaded_bytes(*x.uploaded_bytes);
    note.set_duration_ms(static_cast<std::uint64_t>(
      (std::chrono::steady_clock::now() - begun_at_) / std::chrono::milliseconds{1}));
    note.set_one_cut(made_.one_cut);
    note.set_author(shell::user_name());
    if (const auto reply = ask_patiently(*client_, note, order_->deadline); !reply)
      warn("the journal does not list this backup: " + sentence_of(reply.error()));
  }

  const order* order_;
  admin_client* client_;
  shard_copies copies_;
  std::vector<std::string> old_nodes_;
  std::string why_no_cut_;
  std::uint64_t time_ms_ = 0;
  bool is_export_ = false;
  slot_sources sources_;
  manifest made_;
  std::chrono::steady_clock::time_point begun_at_ = std::chrono::steady_clock::now();
};

} // namespace

error back_up_cluster(const order& x) {
  auto client = connection{};
  if (auto why = client.connect(x.address(), x.deadline))
    return why;
  return live_backup{x, client}.run();
}

expected<fetched_cut> fetch_cut(const order& x) {
  auto client = connection{};
  if (auto why = client.connect(x.address(), x.deadline))
    return why;
  return live_backup{x, client}.run_for_export();
}

} // namespace troupe::apps::backup
