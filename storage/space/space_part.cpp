#include "actors/limits/limits_config.hpp"
#include "actors/limits/ticker_actor.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/parts/node_values.hpp"
#include "storage/model/disk_room.hpp"
#include "storage/shards/parts.hpp"
#include "storage/shards/reluctance.hpp"
#include "storage/shards/scrubber_actor.hpp"
#include "storage/space/posix_ballast.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

constexpr auto disk_reserve = "disk_reserve";
constexpr auto disk_hangs = "disk_hangs";

constexpr auto hangs_after = 5s;
constexpr auto idle_disk_interval = 2s;

std::uint64_t whole_mib(std::uint64_t bytes) { return bytes >> 20U; }

/// Measures the disk, and tells everybody whom its level concerns.
class disk_watch {
public:
  explicit disk_watch(parts::environment& in)
      : context_{in.context}, files_{*in.get<disk*>()}, room_{*in.get<disk_room*>()},
        ballast_{in.get<ballast*>()}, alerts_{parts::alerts_of(*in.locator)},
        reluctance_{reluctance_of(*in.locator)}, node_{in.get<parts::own_name>().text},
        size_{in.context.metrics->make_gauge(
          "troupe_limits_disk_bytes", "Size of the disk with the data directory.")},
        free_{in.context.metrics->make_gauge(
          "troupe_limits_disk_free_bytes", "Free space on that disk.")},
        level_{in.context.metrics->make_gauge(
          "troupe_limits_disk_level",
          "0: the disk has room. 1: it is below its reserve. 2: it takes only deletes.")} {
    in.context.metrics
      ->make_gauge(
        "troupe_limits_disk_reserve_bytes",
        "Free space below which writes that add data are refused.")
      .set(static_cast<double>(room_.plan().reserve_bytes));
  }

  /// Blocks.
  duration measure() {
    measures_since_ = context_.clock->now();
    const auto space = files_.space();
    if (space && space->bytes > 0) {
      room_.measured(space->free_bytes, context_.clock->now());
      report(*space);
    }
    measures_since_ = time_point::max();
    return space ? pause_at(space->free_bytes) : duration{idle_disk_interval};
  }

  /// Does not block, and may run beside `measure`.
  duration look_for_hang() {
    const auto since = std::min(room_.log_waits_since(), measures_since_.load());
    const auto hangs = since < context_.clock->now() - hangs_after;
    if (std::exchange(hangs_, hangs) == hangs)
      return idle_disk_interval;
    if (hangs) {
      const auto text = fmt::format(
        "The disk of {} has not finished a write for {}. Other replicas take over where "
        "they can. Check the device, and whether its file system is frozen or full.",
        node_, to_text(duration{hangs_after}));
      context_.log.error("the disk hangs", "why", text);
      alerts_->raise({disk_hangs, node_, text, true});
    } else {
      context_.log.info("the disk works again");
      alerts_->end(disk_hangs, node_);
    }
    return idle_disk_interval;
  }

private:
  /// The time in which writes at 1 GiB/s would take half of the free space, or reach the middle
  /// of the reserve if that takes longer.
  [[nodiscard]] duration pause_at(std::uint64_t free_bytes) const {
    if (room_.level() == disk_level::exhausted)
      return 250ms;
    const auto half = std::min(free_bytes, room_.plan().reserve_bytes) / 2;
    const auto mib = static_cast<std::int64_t>(whole_mib(free_bytes - half));
    return std::clamp<duration>(mib * 1ms, 20ms, idle_disk_interval);
  }

  void report(const disk_space& space) {
    const auto level = room_.level();
    size_.set(static_cast<double>(space.bytes));
    free_.set(static_cast<double>(space.free_bytes));
    level_.set(static_cast<double>(level));
    // The ballast is half of the reserve at most, so it never exhausts the disk.
    if (ballast_ != nullptr && space.free_bytes >= room_.plan().reserve_bytes)
      ballast_->refill();
    if (std::exchange(told_, level) == level)
      return;
    reluctance_->set(disk_reserve, level != disk_level::ample);
    if (level == disk_level::ample) {
      context_.log.info("the disk has room again", "free_bytes", space.free_bytes);
      alerts_->end(disk_reserve, node_);
      return;
    }
    const auto text = fmt::format(
      "The disk of {} has less free space than its reserve of {} MiB (limits.disk_reserve). "
      "{} Delete data, or enlarge the disk.",
      node_, whole_mib(room_.plan().reserve_bytes),
      level == disk_level::low
        ? "A shard refuses writes that add data unless a majority of its replicas has room."
        : "Its replicas store nothing but deletes, and may fall behind.");
    context_.log.warn(
      "the disk is nearly full", "free_bytes", space.free_bytes, "why", text);
    alerts_->raise({disk_reserve, node_, text, true});
  }

  const actors::actor_context& context_;
  disk& files_;
  disk_room& room_;
  ballast* ballast_;
  std::shared_ptr<parts::alerts> alerts_;
  std::shared_ptr<reluctance> reluctance_;
  std::string node_;
  gauge& size_;
  gauge& free_;
  gauge& level_;
  disk_level told_ = disk_level::ample;
  std::atomic<time_point> measures_since_ = time_point::max();
  bool hangs_ = false;
};

/// Compacts one store after the other: for its garbage, for lack of space, or on order.
class store_compactor {
public:
  explicit store_compactor(parts::environment& in)
      : context_{in.context}, names_{in.names}, room_{*in.get<disk_room*>()},
        compactions_{in.context.metrics->make_counter(
          "troupe_limits_compactions_total",
          "Stores that were compacted to free disk space.")} {}

  /// Blocks.
  duration step() {
    auto rows = from_.empty() ? next_store() : under_way_.lock();
    if (!rows) {
      from_.clear();
      return room_.is_tight() ? duration{250ms} : duration{2 * idle_disk_interval};
    }
    const auto begin = context_.clock->now();
    auto next = rows->compact(from_);
    if (!next && next.error() == ec::busy)
      repeat_later(rows);
    else if (!next) // The next change of the store fails for the same reason.
      context_.log.warn("a store cannot be compacted", "why", render(next.error()));
    from_ = next ? std::move(*next) : std::string{};
    under_way_ = rows;
    if (next && from_.empty())
      compactions_.add();
    if (from_.empty())
      report_end(*rows, next ? error{} : next.error());
    // Half of the time at most, and less while clients can write.
    const auto rest = room_.level() == disk_level::ample ? 2 : 1;
    return std::max<duration>(rest * (context_.clock->now() - begin), 50ms);
  }

private:
  // Without the scrubber, a damaged replica would stay in service until its next write.
  void report_end(const store& rows, const error& why) {
    const auto shard = room_.compaction_ended(rows, why);
    if (const auto scrubber = names_->find(scrubber_name);
        scrubber && shard && why == ec::corrupt)
      caf::anon_send(caf::actor_cast<scrubber_actor>(scrubber), scrub_next{*shard});
  }

  std::shared_ptr<store> next_store() {
    began_ = context_.clock->now();
    const auto due = std::ranges::find_if(
      unfinished_, [this](const auto& x) { return x.second <= began_; });
    return due != unfinished_.end() ? unfinished_.extract(due).key().lock()
                                    : room_.take_store_to_compact(began_);
  }

  // The pieces that did fit, or other stores, may have freed enough by then.
  void repeat_later(const std::shared_ptr<store>& rows) {
    const auto now = context_.clock->now();
    unfinished_[rows] = now + std::max<duration>(4 * (now - began_), idle_disk_interval);
  }

  const actors::actor_context& context_;
  const actors::directory* names_;
  disk_room& room_;
  counter& compactions_;
  std::weak_ptr<store> under_way_; // Weak, so that a removed replica can be deleted.
  std::string from_;               // Empty between stores.
  time_point began_;
  std::map<std::weak_ptr<store>, time_point, std::owner_less<>> unfinished_;
};

// Replicas must know the level before they take their first record.
void prepare_space(parts::environment& in) {
  const auto space = in.get<disk*>()->space();
  auto* room = in.make<disk_room>(plan_disk(
    space ? space->bytes : 0, in.config_of<actors::limits_config>().disk_reserve.bytes));
  if (space && space->bytes > 0)
    room->measured(space->free_bytes, in.context.clock->now());
  in.locator->put(room);
}

std::vector<actors::child_spec> space_children(parts::environment& in) {
  using actors::task_kind;
  const auto watch = std::make_shared<disk_watch>(in);
  const auto compactor = std::make_shared<store_compactor>(in);
  return {
    actors::ticker(
      in, "disk-space", task_kind::blocking, [watch] { return watch->measure(); }),
    actors::ticker(
      in, "disk-hang", task_kind::quick, [watch] { return watch->look_for_hang(); }),
    actors::ticker(
      in, "compactor", task_kind::blocking, [compactor] { return compactor->step(); })};
}

} // namespace

parts::part space_part() {
  return {
    .name = "space",
    .needs = {"limits"},
    .prepare = prepare_space,
    .children = space_children};
}

} // namespace troupe::storage
