/// A store for tests that change some of its functions.
#pragma once

#include "storage/store/memory_store.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage::test {

class wrapped_store : public store {
public:
  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override {
    return rows.get(in, key);
  }
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override {
    rows.scan(in, from, visit);
  }
  [[nodiscard]] std::unique_ptr<row_view> snapshot() const override {
    return rows.snapshot();
  }
  [[nodiscard]] expected<applied_state> load() override { return rows.load(); }
  [[nodiscard]] error apply(const apply_batch& batch) override {
    return rows.apply(batch);
  }
  [[nodiscard]] std::uint64_t next_expiry_ms() const override {
    return rows.next_expiry_ms();
  }
  [[nodiscard]] expected<expired_rows>
  find_expired(std::uint64_t wall_ms, std::size_t count_max) override {
    return rows.find_expired(wall_ms, count_max);
  }
  [[nodiscard]] expected<position> flush() override { return rows.flush(); }
  [[nodiscard]] expected<store_copy> copy_to(const std::string& name) override {
    return rows.copy_to(name);
  }
  [[nodiscard]] std::function<std::uint64_t()> digest_of_now() const override {
    return rows.digest_of_now();
  }

  memory_store rows;
};

} // namespace troupe::storage::test
