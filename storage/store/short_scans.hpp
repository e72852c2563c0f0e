/// Rows whose scans end early and report no error, for tests and simulations.
#pragma once

#include "storage/model/evaluator.hpp"
#include "storage/model/row_census.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

namespace troupe::storage {

/// Each scan shows `count_max` rows at most. Single reads and the census see all rows.
class short_scans final : public row_view {
public:
  short_scans(std::shared_ptr<const row_view> whole, std::size_t count_max)
      : whole_{std::move(whole)}, count_max_{count_max} {}

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override {
    return whole_->get(in, key);
  }

  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override {
    auto count = std::size_t{0};
    whole_->scan(in, from, [&](std::string_view key, const row& value) {
      return ++count <= count_max_ && visit(key, value);
    });
  }

  [[nodiscard]] row_census census(const row_span& of) const override {
    return whole_->census(of);
  }

private:
  std::shared_ptr<const row_view> whole_;
  std::size_t count_max_;
};

} // namespace troupe::storage
