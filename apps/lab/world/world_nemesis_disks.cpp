// The faults that take data or room from a machine's disk.

#include "apps/lab/world/world_nemesis.hpp"

#include <chrono>
#include <memory>
#include <utility>

namespace troupe::lab {

/// A shard without replicas would wait for a lost founder. So all shards must be placed.
bool world_nemesis::may_damage(const machine& x) const {
  return damaged_ == nullptr && x.ready() && in_.replica_count >= 3
         && in_.groups->shards().size() > in_.shard_count;
}

bool world_nemesis::bit_flip(blow& x) {
  auto& one = pick(x);
  if (!may_damage(one))
    return false;
  end(one, crash_kind::process, x.length);
  if (!one.flip_a_bit())
    return false;
  damaged_ = &one;
  return true;
}

bool world_nemesis::wipe(blow& x) {
  auto& one = pick(x);
  if (!may_damage(one))
    return false;
  end(one, crash_kind::process, x.length);
  one.wipe();
  damaged_ = &one;
  return true;
}

bool world_nemesis::lost_end(blow& x) {
  auto& one = pick(x);
  if (!may_damage(one))
    return false;
  damaged_ = &one;
  if (x.random.chance(0.5)) {
    hide_damage(x, [&one] { one.cut_log(log_cut::zeros); });
    return true;
  }
  end(one, crash_kind::process, x.length);
  return one.cut_log(log_cut::shorter);
}

/// The copy is taken now, of the running node or of the ended one.
bool world_nemesis::rollback(blow& x) {
  auto& one = pick(x);
  if (!may_damage(one))
    return false;
  damaged_ = &one;
  if (x.random.chance(0.5))
    end(one, crash_kind::process, x.length);
  hide_damage(x, [&one, copy = one.copy_disk()] { one.roll_back(*copy); });
  return true;
}

void world_nemesis::hide_damage(blow& x, std::function<void()> damage) {
  hidden_damage_ = std::move(damage);
  hidden_pause_ = x.random.between(duration{}, duration{std::chrono::seconds{3}});
  if (x.random.chance(0.3)) // Meanwhile, the others end their links with the node.
    hidden_pause_ += std::chrono::seconds{10};
}

duration world_nemesis::cause_hidden_damage() {
  if (!hidden_damage_)
    return {};
  auto& one = *damaged_;
  // The other replicas of its shards elect masters that know what it has acknowledged.
  const auto election = duration{std::chrono::seconds{5}};
  const auto is_master = one.up() && one.watch()->mastership_count() > 0;
  const auto away = hidden_pause_ + (is_master ? election : duration{});
  end(one, crash_kind::process, away);
  std::exchange(hidden_damage_, {})();
  return away + std::chrono::milliseconds{1};
}

/// Strikes one machine at a time, so that a majority has room.
bool world_nemesis::disk_fills(blow& x) {
  constexpr auto mebibyte = std::uint64_t{1} << 20U;
  auto& one = pick(x);
  if (is_a_disk_full_ || in_.replica_count < 3)
    return false;
  is_a_disk_full_ = true;
  one.leave_free(x.random.between(4 * mebibyte, 16 * mebibyte));
  calm_.disturb_node(index_of(one), in_.engine->now() + x.length);
  in_.engine->after(x.length, [this, &one] {
    one.make_room();
    is_a_disk_full_ = false;
  });
  return true;
}

} // namespace troupe::lab
