#include "apps/lab/world/machine.hpp"

#include "actors/base/assert.hpp"
#include "apps/node/node_config.hpp"
#include "storage/log/lost_records.hpp"
#include "storage/model/record_view.hpp"
#include "storage/shards/messages.hpp"
#include "storage/store/directory.hpp"

#include <algorithm>
#include <utility>

namespace troupe::lab {

machine::machine(
  machine_environment environment, config_set config, apps::service_maker services,
  const sim::clock_config& clock, random_source random)
    : in_{std::move(environment)}, config_{std::move(config)},
      name_{config_.of<apps::node_config>().name.value()}, services_{std::move(services)},
      random_{random}, clock_{in_.engine->system(), clock} {}

machine::~machine() { TROUPE_ASSERT(!up() && stopped()); }

void machine::trace(const std::string& kind, const std::string& what) {
  in_.trace->add(in_.engine->now(), name(), kind, what);
}

void machine::boot() {
  TROUPE_ASSERT(!up());
  ++life_count_;
  undisturbed_since_ = in_.engine->now();
  trace("boot", std::to_string(life_count_));
  auto next = std::make_unique<life>();
  next->clock.emplace(*in_.engine, clock_, next->gate);
  next->disk.emplace(life_disk_environment{
    in_.engine, &disk_, &pace_, next->gate, random_.fork(), in_.identified});
  auto identity = cluster::begin_incarnation(
    *next->disk, node_name{name_}, config_.of<apps::node_config>().cluster_name, random_);
  TROUPE_ASSERT(identity && "a crash was taken for damage of the identity");
  identity_ = *identity;
  next->transport.emplace(*in_.network, name());
  next->watch.emplace(
    *in_.groups, name(), *next->clock, next->gate,
    [this](const std::string& kind, const std::string& what) { trace(kind, what); });
  next->log.emplace(
    log_config{}, [this] { return clock_.wall_time(); },
    [this, gate = next->gate](std::string_view line) {
      if (gate->alive)
        trace("log", std::string{line});
    });
  auto ended = [this, gate = next->gate](const error& why) {
    // An actor of the node calls this. The rest must wait until its step is over.
    in_.engine->after({}, [this, gate, why, was_ready = ready()] {
      if (!gate->alive)
        return;
      trace("ended", why ? render(why) : "left");
      const auto is_falsely_ready = why == ec::stale_incarnation && !was_ready && ready();
      crash(crash_kind::process);
      in_.ended(
        is_falsely_ready ? fail(ec::wrong_state, "it became ready after its refusal")
                         : why);
    });
  };
  next->node.emplace(
    node_environment(*next), config_, *identity, services_, std::move(ended));
  life_ = std::move(next);
  life_->node->start();
}

void machine::end_actor(const std::string& name) {
  if (name == "external-calls")
    calls_dropped_at_ = in_.engine->now();
  life_->clock->schedule(
    caf::actor_cast<caf::strong_actor_ptr>(find<actors::supervisor_actor>()), duration{0},
    caf::make_message(actors::atom::crash_v, name));
}

apps::node_environment machine::node_environment(life& of) {
  auto shards = storage::shards_tools{
    [this, &of](const std::string& directory, storage::store_number number) {
      return open_store(of, directory, number);
    },
    [this, &of](const std::string& path) -> expected<storage::position> {
      const auto found = in_.copies->read(*of.disk, path);
      return found ? expected<storage::position>{(*found)->clone()->load()->at}
                   : found.error();
    },
    &*of.watch};
  shards.long_ratio = life_count_ % 2 == 0 ? 0.03 : 0;
  return {
    .engine = &in_.engine->system(),
    .clock = &*of.clock,
    .transport = &*of.transport,
    .codecs = in_.codecs,
    .disk = &*of.disk,
    .shards = std::move(shards),
    .log = &*of.log,
    .seed = random_(),
    .pid = life_count_};
}

expected<std::shared_ptr<storage::store>> machine::open_store(
  life& of, const std::string& directory, storage::store_number number) {
  if (!of.gate->alive)
    return fail(ec::system, "the process was killed");
  auto rows = find_rows(of, directory, number);
  if (!rows)
    return std::move(rows.error());
  (*rows)->copy_with(
    [this, &of, directory](const storage::memory_store& from, const std::string& name) {
      return in_.copies->write(*of.disk, directory + "/" + name, from);
    });
  return {std::make_shared<life_store>(
    std::move(*rows), of.gate,
    [&of](const life_store& which, storage::position at, std::uint64_t digest) {
      of.watch->applied(which, at, digest);
    },
    [this] { wait_for_store(); })};
}

expected<machine::rows_ptr>
machine::find_rows(life& of, const std::string& directory, storage::store_number number) {
  if (number == storage::store_number{}) {
    auto& rows = stores_[directory];
    if (!rows)
      rows = std::make_shared<storage::memory_store>();
    return rows;
  }
  const auto path = storage::store_path(directory, number);
  const auto copy = in_.copies->read(*of.disk, path);
  if (!copy)
    return copy.error();
  // Another copy may have had the same number, if the node ended before it was installed.
  const auto key = path + " " + std::to_string((*copy)->digest());
  auto& rows = stores_[key];
  if (!rows)
    rows = (*copy)->clone();
  return rows;
}

/// Some changes take long enough for other actors to handle messages meanwhile.
void machine::wait_for_store() {
  constexpr auto chance = 0.2;
  constexpr auto longest = duration{std::chrono::milliseconds{20}};
  if (random_.chance(chance))
    in_.engine->sleep(random_.between(duration{}, longest));
}

void machine::crash(crash_kind how) {
  if (!up())
    return;
  trace(how == crash_kind::power ? "power-loss" : "crash", {});
  in_.network->strike(sim::crash{name()});
  end_life();
  for (auto& [directory, rows] : stores_)
    rows->crash();
  disk_had_failed_ = disk_.has_failed();
  disk_.recover();
  if (how == crash_kind::power)
    disk_.power_loss(random_);
}

void machine::end_life() {
  life_->watch->killed();
  life_->gate->alive = false;
  life_->gate->held.clear();
  auto* ended = past_.emplace_back(std::move(life_)).get();
  ended->node->stop([ended] { ended->stopped = true; });
}

void machine::pause() {
  if (!up() || paused())
    return;
  trace("pause", {});
  life_->gate->paused = true;
  in_.network->strike(sim::pause{name()});
}

void machine::resume() {
  if (!paused())
    return;
  trace("resume", {});
  life_->gate->paused = false;
  undisturbed_since_ = in_.engine->now();
  for (auto& x : std::exchange(life_->gate->held, {}))
    x();
  in_.network->strike(sim::resume{name()});
}

void machine::leave() {
  if (up())
    life_->node->leave();
}

void machine::stop() { crash(crash_kind::process); }

bool machine::stopped() const {
  return std::ranges::all_of(past_, [](const auto& x) { return x->stopped; });
}

bool machine::ready() const {
  return up() && life_->node->phase() == apps::node_phase::ready;
}

std::optional<cluster::charter> machine::charter() {
  if (!identity_)
    return std::nullopt;
  auto found = cluster::read_charter(disk_);
  return found ? *found : std::nullopt;
}

bool machine::flip_a_bit() {
  TROUPE_ASSERT(!up());
  const auto where = flip_log_bit(disk_, storage::log_directory, random_);
  if (!where)
    return false;
  trace("bit-flip", *where);
  damaged_ = true;
  return true;
}

bool machine::cut_log(log_cut how) {
  TROUPE_ASSERT(!up());
  const auto where = cut_log_end(disk_, storage::log_directory, how, random_);
  if (!where)
    return false;
  trace(how == log_cut::shorter ? "log-cut" : "log-zeroed", *where);
  in_.groups->damaged(name(), how == log_cut::shorter);
  damaged_ = true;
  return true;
}

std::shared_ptr<const disk_copy> machine::copy_disk() const {
  auto result = std::make_shared<disk_copy>(disk_);
  for (const auto& [path, rows] : stores_)
    result->stores[path] = rows->clone_flushed();
  return result;
}

void machine::roll_back(const disk_copy& earlier) {
  TROUPE_ASSERT(!up());
  trace("rollback", {});
  disk_.roll_back(earlier.files);
  stores_.clear();
  for (const auto& [path, rows] : earlier.stores)
    stores_[path] = rows->clone();
  in_.groups->damaged(name(), false);
  damaged_ = true;
}

void machine::flush_stores() {
  for (const auto& [path, rows] : stores_)
    if (rows)
      static_cast<void>(rows->flush()); // It cannot fail in memory.
}

expected<std::set<std::string>> machine::lost_keys() {
  using namespace storage;
  const auto ranges = list_lost_records(disk_, shards_directory);
  if (!ranges)
    return ranges.error();
  auto result = std::set<std::string>{};
  for (const auto& range : *ranges)
    for (auto seq = range.first.seq; seq <= range.last.seq; seq = seq.next()) {
      const auto x = read_lost_record(disk_, shards_directory, range, seq);
      if (!x)
        return x.error();
      for_each_change(**x, [&](slot, const effect_view& e) { result.emplace(e.key); });
    }
  return result;
}

void machine::wipe() {
  TROUPE_ASSERT(!up());
  trace("wipe", {});
  disk_.wipe();
  stores_.clear();
  identity_.reset();
  damaged_ = true;
}

} // namespace troupe::lab
