/// A sorted set in the rows of a slot, during the evaluation of one command.
#pragma once

#include "router/redis/values/live_rows.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

namespace troupe::router {

/// Returns whether to continue. Must not change the set. `member` is valid during the call.
using member_visitor = std::function<bool(std::string_view member, double score)>;

class stored_sorted_set {
public:
  /// Looks the key up. `rows` and `key` must outlive this object.
  stored_sorted_set(live_rows& rows, std::string_view key);

  /// Whether the key holds something else. Then no other function may be called.
  [[nodiscard]] bool is_other() const;

  /// 0 if there is no such key.
  [[nodiscard]] std::uint64_t size() const;

  [[nodiscard]] std::optional<double> score_of(std::string_view member) const;

  /// Visits the members from the one with rank `first` on, in ascending order.
  void visit(std::uint64_t first, const member_visitor& each) const;

  /// Returns whether the member is new.
  /// @pre `score` is not NaN.
  bool put(std::string_view member, double score);

  /// Writes the row of the key, which keeps its expiry, or deletes it if the set is empty.
  /// Call it after the last change.
  void save();
};

} // namespace troupe::router
