/// The store of a replica, as a simulated process uses it. Changes take time. It reports
/// each applied batch to the checks. A process that was killed cannot change it.
#pragma once

#include "apps/lab/world/life_gate.hpp"
#include "storage/store/memory_store.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace troupe::lab {

class life_store final : public storage::store {
public:
  /// Called after each batch, with its last position and the digest of the whole store.
  using applied_hook = std::function<void(
    const life_store& which, storage::position at, std::uint64_t digest)>;

  /// `wait` is called before each change, and returns when it is done.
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
