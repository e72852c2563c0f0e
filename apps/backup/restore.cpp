// Writes a backup to a cluster, which may have other nodes and another number of shards.
//
// The restore closes all shards, so their rows change only by its own writes. It fetches a copy of
// one shard after the other, and compares each of its slots with the backup
// (router/backups/slot_restore.hpp). Then it waits until the calls from before it have ended, and
// lets a node restore the catalog (router/backups/entry_restore.hpp) and open the shards.
#include "actors/base/random.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/readable.hpp"
#include "apps/backup/files.hpp"
#include "apps/backup/orders.hpp"
#include "apps/backup/repositories.hpp"
#include "apps/backup/request_window.hpp"
#include "apps/backup/shard_copies.hpp"
#include "apps/backup/target_checks.hpp"
#include "apps/backup/verify.hpp"
#include "apps/base/connection.hpp"
#include "apps/shell/user_name.hpp"
#include "monitor/series/rows.hpp"
#include "router/actors/jobs/job.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/backups/backups.pb.h"
#include "router/backups/entry_restore.hpp"
#include "router/backups/slot_restore.hpp"
#include "router/zookeeper/tree/row_keys.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/catalog/rows.hpp"
#include "storage/model/record_wire.hpp"
#include "storage/shards/restore_gate.hpp"
#include "storage/store/rocksdb_copy.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <random>
#include <set>
#include <thread>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps::backup {

namespace {

using router::v1::RestoreEntry;

/// Well below `router::restore_silence_max`.
constexpr auto pulse_interval = std::chrono::seconds{2};

/// The longest `entities.retention`: the messages of the backup are delivered long before.
constexpr auto reply_lifetime = std::chrono::hours{24};

/// A cut through one shard waits for no other, so its pause ends within a round trip.
constexpr auto one_shard_pause_max = duration{std::chrono::seconds{1}};

/// A call may begin just after its shard has closed, and takes time to reach its entity.
constexpr auto call_margin = std::chrono::seconds{1};

constexpr auto named_jobs_max = std::size_t{10};

/// Collects the writes of a restore, and sends them in larger requests. Several are under way at
/// once: a restore changes each row once at most, so their order does not matter.
class row_writer {
public:
  row_writer(admin_client& client, duration deadline, std::uint64_t number)
      : client_{&client}, deadline_{deadline} {
    next_.set_number(number);
  }

  [[nodiscard]] error add(slot in, const std::vector<storage::effect>& effects) {
    auto& to = *next_.mutable_rows()->add_slots();
    to.set_slot(in.value());
    for (const auto& x : effects)
      put(x, *to.add_effects());
    return count(to.ByteSizeLong());
  }

  /// Tells the cluster that the restore runs, if that is due.
  [[nodiscard]] error pulse() { return is_pulse_due() ? flush() : error{}; }

  /// Returns when all writes so far are executed.
  [[nodiscard]] error flush() {
    auto why = send_patiently(take_next());
    while (!why && !under_way_.empty())
      why = await_oldest();
    return why;
  }

private:
  static constexpr auto request_bytes = std::size_t{1} << 20;
  static constexpr auto request_writes = std::size_t{1'024};

  /// More would not fit into the send queue of the link.
  static constexpr auto request_count_max = std::size_t{4};

  router::v1::RestorePart take_next() {
    auto result = std::exchange(next_, {});
    next_.set_number(result.number());
    bytes_ = write_count_ = 0;
    return result;
  }

  error send_patiently(router::v1::RestorePart x) {
    return keep_trying(deadline_, [&] {
      // Only a pulse finds out that another restore has taken over.
      x.set_pulse(is_pulse_due());
      const auto reply = client_->ask(x, deadline_);
      if (reply && x.pulse())
        pulsed_at_ = std::chrono::steady_clock::now();
      return reply ? error{} : reply.error();
    });
  }

  error await_oldest() {
    auto [part, reply] = under_way_.take();
    if (reply)
      return {};
    return is_passing(reply.error()) ? send_patiently(std::move(part)) : reply.error();
  }

  [[nodiscard]] bool is_pulse_due() const {
    return std::chrono::steady_clock::now() >= pulsed_at_ + pulse_interval;
  }

  error count(std::size_t bytes) {
    bytes_ += bytes;
    if (bytes_ < request_bytes && ++write_count_ < request_writes)
      return {};
    while (under_way_.is_full())
      if (auto why = await_oldest())
        return why;
    if (is_pulse_due())
      return flush();
    under_way_.send(*client_, take_next(), deadline_, true);
    return {};
  }

  admin_client* client_;
  duration deadline_;
  router::v1::RestorePart next_;
  request_window<router::v1::RestorePart> under_way_{request_count_max};
  std::size_t bytes_ = 0;
  std::size_t write_count_ = 0;
  std::chrono::steady_clock::time_point pulsed_at_ = std::chrono::steady_clock::now();
};

/// Whether the copy has rows that clients or services have written. A new cluster has metrics
/// and scheduled jobs already.
expected<bool> has_data(const std::string& path) {
  auto result = false;
  const auto why = storage::read_copy(
    path, [&](storage::slot_space in, std::string_view key, const storage::row& value) {
      const auto is_mark
        = in.space == storage::space::app && key == storage::restore_mark_key;
      result |= in.space != storage::space::outbox && !is_mark
                && !zookeeper::is_transient(in, key, value)
                && !monitor::is_of_series(in.space, key);
      return result ? fail(ec::cancelled, "one row is enough") : error{};
    });
  return why && !result ? expected<bool>{why} : result;
}

/// Returns the longest timeout of the jobs in a slot that are calling a service.
duration longest_job_call(const storage::row_view& rows, slot in) {
  auto result = duration::zero();
  rows.scan(
    {in, storage::space::outbox}, std::string{router::job_mark},
    [&](std::string_view key, const storage::row& value) {
      if (!key.starts_with(router::job_mark))
        return false;
      if (const auto x = jobs::decode_job(value.bytes);
          x && x->spec.action == jobs::job_action::call && !x->running.empty())
        result = std::max(result, x->spec.timeout);
      return true;
    });
  return result;
}

bool is_active_job(const storage::effect& x) {
  if (
    x.space != storage::space::outbox || !x.value || !x.key.starts_with(router::job_mark))
    return false;
  const auto job = jobs::decode_job(x.value->bytes);
  return job && !job->paused && !job->removed && !is_finished(*job);
}

error open_shards(
  admin_client& client, const order& x, std::uint64_t number,
  const router::backup_entries& settings = {}) {
  auto end = router::v1::RestoreEnd{};
  end.set_number(number);
  end.set_author(shell::user_name());
  for (const auto& [key, value] : settings) {
    auto& to = *end.add_settings();
    to.set_key(key);
    to.set_value(value);
  }
  const auto reply = ask_patiently(client, end, x.deadline);
  if (!reply)
    return reply.error();
  for (const auto& note : reply->notes())
    say(note);
  return {};
}

/// Returns what the cluster remembers of its last restore.
expected<RestoreEntry> last_restore(admin_client& client, const order& x) {
  const auto about = ask_patiently(client, router::v1::BackupsQuery{}, x.deadline);
  if (!about && is_passing(about.error()))
    return fail(
      code_of(about.error()),
      fmt::format(
        "{} cannot read the catalog ({}), which probably has no master; nothing was written. "
        "'status' in the shell says why. If the cluster has lost its data, restore to a new "
        "cluster",
        x.address(), sentence_of(about.error())));
  if (!about && about.error() != ec::not_found)
    return about.error();
  if (about && about->old_nodes().empty() && !about->knows_kinds())
    return fail(
      ec::version_mismatch,
      "an earlier version runs on some nodes, which would let revoked keys in again; nothing was written. Upgrade all nodes first");
  if (about && !about->holding_nodes().empty() && !x.drill)
    return fail(
      ec::wrong_state,
      "the cluster is held for a drill; nothing was written. Add --drill, and use --release afterwards");
  if (
    about && about->holding_nodes().empty() && x.drill
    && about->restore().stage() == RestoreEntry::OPENING)
    return fail(
      ec::wrong_state,
      "a restore that is no drill is opening the cluster; nothing was written");
  if (about && about->old_nodes().empty())
    return about->restore();
  return fail(
    ec::version_mismatch,
    fmt::format(
      "an earlier version runs on {}, which would not keep clients and jobs away; nothing "
      "was written. Upgrade all nodes first",
      about ? fmt::to_string(fmt::join(about->old_nodes(), ", "))
            : client.node().name.value()));
}

class running_restore {
public:
  /// `scratch` is an empty directory.
  running_restore(
    const order& what, const verified_backup& from, admin_client& client,
    const std::string& scratch)
      : order_{&what}, from_{&from}, client_{&client}, copies_{client, what.deadline},
        copy_path_{scratch + "/shard"} {}

  error run() {
    const auto last = last_restore(*client_, *order_);
    if (!last)
      return last.error();
    const auto is_repeated
      = last->stage() != RestoreEntry::NONE && last->backup() == from_->id;
    if (last->stage() == RestoreEntry::OPENING) {
      if (auto why = open_shards(*client_, *order_, last->number()))
        return why;
      if (is_repeated) {
        say("all rows were restored already; the cluster is open");
        return {};
      }
    } else if (last->stage() != RestoreEntry::NONE && !is_repeated && !order_->force) {
      return fail(
        ec::wrong_state,
        fmt::format(
          "the restore of another backup, {}, has not ended; nothing was written. Retry "
          "that one, or add --force",
          parts::printable(last->from())));
    }
    if (auto why = read_settings())
      return why;
    if (auto why = check_at_rest())
      return why;
    if (auto why = check_formats())
      return why;
    if (auto why = order_->force || is_repeated ? error{} : check_unused())
      return why;
    auto why = write_backup();
    if (why == ec::unauthorized && is_ending_)
      return fail(
        ec::unauthorized,
        sentence_of(why)
          + ". If the backup has locked this key out, the node ends the restore by itself: check 'status' with the cluster key");
    if (why && why != ec::cancelled && (has_begun_ || why != ec::unauthorized))
      return fail(
        why == ec::invalid_argument ? ec::wrong_state : code_of(why),
        sentence_of(why)
          + ". The restore has not ended, and clients may wait: run it again, or give it "
            "up with --abandon");
    return why;
  }

private:
  error check_at_rest() {
    const auto moves
      = ask_patiently(*client_, storage::v1::SlotMovesQuery{}, order_->deadline);
    if (!moves)
      return moves.error();
    if (moves->left().moves().empty())
      return {};
    return fail(
      ec::wrong_state,
      "slots are moving; nothing was written. Wait until 'slots moves' shows none, or use "
      "'slots cancel'");
  }

  /// Refuses what `restore_slot` would refuse, before the shards are closed.
  error check_formats() {
    const auto cluster
      = ask_patiently(*client_, storage::v1::ShardsQuery{}, order_->deadline);
    if (!cluster)
      return cluster.error();
    auto lowest = storage::newest_format;
    for (const auto& x : cluster->shards())
      if (x.has_format() && shard_id{x.shard()} != storage::catalog_shard)
        lowest = std::min(lowest, x.format());
    if (lowest == storage::newest_format)
      return {};
    for (const auto& source : std::set(from_->sources.begin(), from_->sources.end()))
      if (source)
        if (
          auto why = storage::read_copy(
            shard_path(from_->directory, *source),
            [&](storage::slot_space in, std::string_view, const storage::row& value) {
              return router::check_restorable(in.space, value, lowest);
            }))
          return fail(code_of(why), sentence_of(why) + "; nothing was written");
    return {};
  }

  /// Fetches the present rows of a shard, unless they take more than `bytes_max`. Returns whether
  /// it has.
  expected<bool> fetch_shard(
    shard_id shard, std::uint64_t bytes_max,
    const std::function<error(std::uint64_t)>& meanwhile) {
    auto fits = false;
    const auto why = keep_trying(order_->deadline, [&] {
      if (auto stopped = meanwhile(0))
        return stopped;
      const auto cluster = find_shards(*client_, order_->deadline);
      if (!cluster)
        return cluster.error();
      if (const auto made = copies_.cut(*cluster, {shard}, one_shard_pause_max); !made)
        return made.error();
      const auto& copy = copies_.made().front();
      fits = copy.bytes() <= bytes_max;
      return fits ? copies_.fetch(copy, copy_path_, meanwhile) : error{};
    });
    return why ? expected<bool>{why} : fits;
  }

  /// One wrong --connect must neither overwrite nor close a cluster that is in use.
  error check_unused() {
    constexpr auto new_shard_bytes_max = std::uint64_t{64} << 20;
    const auto cluster
      = ask_patiently(*client_, storage::v1::ShardsQuery{}, order_->deadline);
    if (!cluster)
      return cluster.error();
    for (const auto& x : cluster->shards()) {
      if (shard_id{x.shard()} == storage::catalog_shard)
        continue;
      const auto is_small = fetch_shard(
        shard_id{x.shard()}, new_shard_bytes_max, [](std::uint64_t) { return error{}; });
      if (!is_small && is_passing(is_small.error()))
        return fail(
          code_of(is_small.error()),
          sentence_of(is_small.error())
            + "; nothing was written. If the cluster has lost a shard, restore to a new cluster");
      if (!is_small)
        return is_small.error();
      const auto is_used = *is_small ? has_data(copy_path_) : expected<bool>{true};
      if (!is_used)
        return is_used.error();
      if (*is_used)
        return fail(
          ec::wrong_state,
          fmt::format(
            "the cluster of {} has data; nothing was written. Restore to a new cluster{}",
            order_->address(),
            order_->drill ? ", which --connect names"
                          : ", or add --force to overwrite keys"));
    }
    return {};
  }

  error write_backup() {
    auto begin = router::v1::RestoreBeginning{};
    begin.set_backup(from_->id);
    begin.set_from(from_->origin);
    begin.set_author(shell::user_name());
    begin.set_drill(order_->drill);
    auto random = std::random_device{};
    begin.set_request_id(std::uniform_int_distribution<std::uint64_t>{1}(random));
    const auto begun = ask_patiently(*client_, begin, order_->deadline);
    if (!begun)
      return begun.error();
    has_begun_ = true;
    const auto closed_at = std::chrono::steady_clock::now();
    longest_call_ = std::chrono::milliseconds{begun->delivery_max_ms()};
    say("clients, jobs and messages wait until the restore has ended");
    auto to = row_writer{*client_, order_->deadline, begun->number()};
    if (auto why = order_->drill ? await_hold(to) : error{})
      return why;
    auto shown = progress{"restoring", storage::slot_count};
    for (const auto shard : begun->shards()) {
      if (auto why = restore_shard(shard_id{shard}, to, shown))
        return why;
      say(fmt::format("shard {} is restored", shard));
    }
    if (slot_count_ != storage::slot_count)
      return fail(ec::wrong_state, "slots have moved when the restore began");
    name_actions();
    if (auto why = had_data_ ? outlast_calls(closed_at, to) : error{})
      return why;
    is_ending_ = true;
    if (auto why = open_shards(*client_, *order_, begun->number(), settings_))
      return why;
    say(fmt::format("restored {} rows", row_count_));
    return {};
  }

  /// An entity tries to store a call until the call's deadline, whatever its caller does. If the
  /// shard opened earlier, a message or run that the restore has deleted would be executed.
  error
  outlast_calls(std::chrono::steady_clock::time_point closed_at, row_writer& to) const {
    const auto end = closed_at + longest_call_ + call_margin;
    const auto left
      = std::chrono::ceil<std::chrono::seconds>(end - std::chrono::steady_clock::now());
    if (left.count() > 0)
      say(fmt::format(
        "waiting {} s for the end of messages and jobs that were under way",
        left.count()));
    while (std::chrono::steady_clock::now() < end) {
      std::this_thread::sleep_for(std::chrono::milliseconds{100});
      if (auto why = to.pulse())
        return why;
    }
    return {};
  }

  error restore_shard(shard_id shard, row_writer& to, progress& shown) {
    const auto fetched
      = fetch_shard(shard, std::numeric_limits<std::uint64_t>::max(), [&](std::uint64_t) {
          return to.pulse();
        });
    if (!fetched)
      return fetched.error();
    const auto slots = storage::slots_of_copy(copy_path_);
    if (!slots)
      return slots.error();
    const auto format = storage::format_of_copy(copy_path_);
    if (!format)
      return format.error();
    format_ = *format;
    if (!had_data_) {
      const auto is_used = has_data(copy_path_);
      if (!is_used)
        return is_used.error();
      had_data_ = *is_used;
    }
    auto by_source = std::map<shard_id, std::vector<slot>>{};
    for (auto x = slot{0}; x < slot{storage::slot_count}; x = x.next())
      if (slots->serves(x)) {
        ++slot_count_;
        if (const auto& source = from_->sources[x.value()])
          by_source[*source].push_back(x);
      }
    const auto restore_all = [&](const storage::row_view& present) {
      for (auto x = slot{0}; x < slot{storage::slot_count}; x = x.next())
        if (slots->serves(x))
          longest_call_ = std::max(longest_call_, longest_job_call(present, x));
      for (const auto& source : by_source)
        if (
          auto why = storage::with_rows_of_copy(
            shard_path(from_->directory, source.first),
            [&](const storage::row_view& rows) {
              return restore_slots(source.second, rows, present, to, shown);
            }))
          return why;
      return to.flush();
    };
    return storage::with_rows_of_copy(copy_path_, restore_all);
  }

  error restore_slots(
    const std::vector<slot>& slots, const storage::row_view& rows,
    const storage::row_view& present, row_writer& to, progress& shown) {
    const auto replies_until = storage::to_wall_ms(time_of_day() + reply_lifetime);
    for (const auto in : slots) {
      const auto count = router::restore_slot(
        {.in = in,
         .backup = &rows,
         .present = &present,
         .replies_expire_at_ms = replies_until,
         .format = format_,
         .hash_seed = hash_seed_},
        [&](std::vector<storage::effect> x) {
          return write_slot(in, std::move(x), present, to);
        });
      if (auto why = count ? to.pulse() : count.error())
        return why;
      row_count_ += *count;
      shown.add(1);
    }
    return {};
  }

  error write_slot(
    slot in, std::vector<storage::effect> changes, const storage::row_view& present,
    row_writer& to) {
    std::erase_if(
      changes, [&](const auto& x) { return router::sets_ids_back(x, in, present); });
    for (const auto& x : changes)
      if (is_active_job(x) && ++job_count_ <= named_jobs_max)
        actions_.push_back("run the job " + parts::printable(x.key.substr(1)));
    return changes.empty() ? error{} : to.add(in, changes);
  }

  error read_settings() {
    if (!from_->listed.has(storage::catalog_shard))
      return {};
    const auto add = [this](std::string_view row_key, const storage::row& value) {
      if (const auto key = storage::key_of_entry(row_key))
        settings_[std::string{router::key_to_restore(*key)}] = value.bytes;
      return true;
    };
    const auto why = storage::with_rows_of_copy(
      shard_path(from_->directory, storage::catalog_shard),
      [&](const storage::row_view& rows) {
        rows.scan(storage::catalog_slot, {}, add);
        return router::check_kinds(settings_);
      });
    actions_ = router::outside_actions(settings_);
    return why ? fail(code_of(why), sentence_of(why) + "; nothing was written") : why;
  }

  /// A node that has not heard of the drill would run the jobs of a shard that opens.
  error await_hold(row_writer& to) {
    return keep_trying(order_->deadline, [&] {
      const auto about = client_->ask(router::v1::BackupsQuery{}, order_->deadline);
      if (auto why = about ? to.pulse() : about.error();
          why || about->other_nodes().empty())
        return why;
      return fail(
        ec::wrong_state,
        about->other_nodes(0) + " does not confirm that it holds its jobs");
    });
  }

  void name_actions() const {
    if (order_->drill)
      say("this is a drill, until 'troupe restore --release'");
    const auto* will = order_->drill ? "the cluster will not" : "the cluster will";
    for (const auto& x : actions_)
      say(fmt::format("{} {}", will, x));
    if (job_count_ > named_jobs_max)
      say(fmt::format("{} run {} more jobs", will, job_count_ - named_jobs_max));
  }

  const order* order_;
  const verified_backup* from_;
  admin_client* client_;
  shard_copies copies_;
  std::string copy_path_;
  router::backup_entries settings_;
  std::vector<std::string> actions_; // What the restored cluster does outside.
  std::size_t job_count_ = 0;
  std::size_t slot_count_ = 0; // Counts the slots of the restored shards.
  std::size_t row_count_ = 0;
  std::uint32_t format_ = 1; // The format of the shard that is being restored.
  std::uint64_t hash_seed_ = entropy_seed();
  bool has_begun_ = false;
  bool is_ending_ = false;
  bool had_data_ = false;   // When the shards closed.
  duration longest_call_{}; // Among the messages and jobs that were under way then.
};

expected<verified_backup> verify_and_tell(const order& x) {
  const auto& directory = x.directory;
  auto result = verify(directory);
  if (result) {
    say(fmt::format("{} is intact: {}", directory, description_of(result->listed)));
    warn_of_limits(result->listed);
    if (auto why = check_cluster_key(x, result->listed, directory))
      return why;
  }
  return result;
}

error write_to_cluster(const order& x, const expected<verified_backup>& from) {
  if (!from)
    return fail(
      code_of(from.error()), sentence_of(from.error()) + "; nothing was written");
  auto client = connection{};
  if (auto why = client.connect(x.address(), x.deadline))
    return why;
  return with_scratch_directory([&](const std::string& scratch) {
    return running_restore{x, *from, client, scratch}.run();
  });
}

} // namespace

error restore(const order& x) {
  if (!names_repository(x))
    return write_to_cluster(x, verify_and_tell(x));
  return with_scratch_directory([&](const std::string& directory) {
    return write_to_cluster(x, download_backup(x, directory));
  });
}

error abandon_restore(const order& x) {
  auto client = connection{};
  if (auto why = client.connect(x.address(), x.deadline))
    return why;
  const auto about = ask_patiently(client, router::v1::BackupsQuery{}, x.deadline);
  if (!about)
    return about.error();
  if (about->restore().stage() == RestoreEntry::NONE) {
    say("no restore is under way");
    return {};
  }
  const auto is_written = about->restore().stage() == RestoreEntry::OPENING;
  if (auto why = open_shards(client, x, is_written ? about->restore().number() : 0))
    return why;
  say("the cluster is open");
  if (!is_written)
    warn("it has a part of the backup; some hashes and entities may be incomplete");
  return {};
}

error release_drill(const order& x) {
  auto client = connection{};
  if (auto why = client.connect(x.address(), x.deadline))
    return why;
  auto query = router::v1::ReleaseDrill{};
  query.set_author(shell::user_name());
  const auto reply = ask_patiently(client, query, x.deadline);
  if (!reply)
    return reply.error();
  for (const auto& note : reply->notes())
    say(note);
  say(reply->was_held() ? "the drill is released" : "no drill holds the cluster");
  return {};
}

} // namespace troupe::apps::backup
