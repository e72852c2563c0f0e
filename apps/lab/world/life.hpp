/// The simulator's clock, disk and store for one *life*: one run of a simulated node's process.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/random.hpp"
#include "actors/engine/node_clock.hpp"
#include "actors/sim/clock.hpp"
#include "actors/sim/disk.hpp"
#include "apps/lab/world/virtual_engine.hpp"
#include "storage/store/memory_store.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace troupe::lab {

/// Whether a simulated process still runs. Its disk, timers and network check this first: a killed
/// process's actors still handle their queued messages, which must have no effect outside.
struct life_gate {
  bool alive = true;
  bool paused = false;
  std::vector<std::function<void()>> held; ///< Actions that wait for the end of a pause.
};

using life_gate_ptr = std::shared_ptr<life_gate>;

/// The clock of a simulated process. It shows the time of its machine. Its timers end
/// with the process, and wait while the process is paused.
class life_clock final : public actors::node_clock {
public:
  /// @pre `engine` and `machine` outlive it.
  life_clock(
    virtual_engine& engine, const sim::virtual_clock& machine, life_gate_ptr gate)
      : engine_{&engine}, machine_{&machine}, gate_{std::move(gate)} {}

  [[nodiscard]] time_point now() const override {
    engine_->step_reads(machine_);
    return machine_->now();
  }

  [[nodiscard]] wall_point wall_time() const override { return machine_->wall_time(); }

  void
  schedule(caf::strong_actor_ptr receiver, duration delay, caf::message content) override;

private:
  virtual_engine* engine_;
  const sim::virtual_clock* machine_;
  life_gate_ptr gate_;
};

/// The speed of a machine's disk. The fault injector changes it.
struct disk_pace {
  duration sync_min = std::chrono::microseconds{100};
  duration sync_max = std::chrono::milliseconds{2};
  double hiccup_ratio = 0; ///< Fraction of syncs that take up to `hiccup_max`.
  duration hiccup_max = std::chrono::milliseconds{500};
  duration stalled_until{};        ///< No sync ends before this virtual time.
  duration writes_stalled_until{}; ///< No write ends before this virtual time.
};

/// Shared by all files of a process.
struct life_disk_environment {
  virtual_engine* engine = nullptr;
  sim::memory_disk* machine = nullptr; ///< Its files outlive the process.
  const disk_pace* pace = nullptr;
  life_gate_ptr gate;
  random_source random{0};
  std::function<void()> root_changed{}; ///< Called when the root directory was synced.
};

/// The disk of a machine, as a simulated process uses it. Syncs take time. A process
/// that was killed cannot write.
class life_disk final : public troupe::disk {
public:
  /// @pre what `environment` points to outlives the disk and its files.
  explicit life_disk(life_disk_environment environment);

  [[nodiscard]] expected<std::unique_ptr<disk_file>>
  open(const std::string& path) override;
  [[nodiscard]] expected<std::unique_ptr<disk_file>>
  create(const std::string& path) override;
  [[nodiscard]] error rename(const std::string& from, const std::string& to) override;
  [[nodiscard]] error remove(const std::string& path) override;
  [[nodiscard]] error make_directory(const std::string& path) override;
  [[nodiscard]] expected<std::vector<std::string>> list(const std::string& path) override;
  [[nodiscard]] error sync_directory(const std::string& path) override;
  [[nodiscard]] expected<disk_space> space() override;

private:
  std::shared_ptr<life_disk_environment> in_;
};

/// The key-value store of a shard replica in a simulated process. Changes take time, and fail once
/// the process is killed. Reports each applied batch to the simulator's checks.
class life_store final : public storage::store {
public:
  /// Called after each batch, with its last log position and the digest of the whole store.
  using applied_hook = std::function<void(
    const life_store& which, storage::position at, std::uint64_t digest)>;

  /// `wait` simulates latency: it is called before each change, and blocks for a while.
  life_store(
    std::shared_ptr<storage::memory_store> rows, life_gate_ptr gate, applied_hook applied,
    std::function<void()> wait)
      : rows_{std::move(rows)}, gate_{std::move(gate)}, applied_{std::move(applied)},
        wait_{std::move(wait)} {}

  [[nodiscard]] std::optional<storage::row>
  get(storage::slot_space in, std::string_view key) const override {
    return rows_->get(in, key);
  }
  void scan(
    storage::slot_space in, std::string_view from,
    const storage::row_visitor& visit) const override {
    rows_->scan(in, from, visit);
  }
  [[nodiscard]] std::unique_ptr<storage::row_view> snapshot() const override {
    return rows_->snapshot();
  }
  [[nodiscard]] expected<storage::applied_state> load() override { return rows_->load(); }

  [[nodiscard]] error apply(const storage::apply_batch& batch) override {
    wait_();
    if (auto why = check())
      return why;
    if (auto why = rows_->apply(batch))
      return why;
    applied_(*this, batch.last(), rows_->digest());
    return {};
  }

  [[nodiscard]] std::uint64_t next_expiry_ms() const override {
    return rows_->next_expiry_ms();
  }

  [[nodiscard]] expected<storage::expired_rows>
  find_expired(std::uint64_t wall_ms, std::size_t count_max) override {
    if (auto why = check())
      return why;
    return rows_->find_expired(wall_ms, count_max);
  }

  [[nodiscard]] expected<storage::position> flush() override {
    wait_();
    if (auto why = check())
      return why;
    return rows_->flush();
  }

  [[nodiscard]] expected<storage::store_copy> copy_to(const std::string& name) override {
    wait_();
    if (auto why = check())
      return why;
    return rows_->copy_to(name);
  }

  [[nodiscard]] std::function<std::uint64_t()> digest_of_now() const override {
    return rows_->digest_of_now();
  }

private:
  [[nodiscard]] error check() const {
    return gate_->alive ? error{} : fail(ec::system, "the process was killed");
  }

  std::shared_ptr<storage::memory_store> rows_;
  life_gate_ptr gate_;
  applied_hook applied_;
  std::function<void()> wait_;
};

} // namespace troupe::lab
