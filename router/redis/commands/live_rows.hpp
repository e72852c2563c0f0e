/// The rows of a slot during the evaluation of one command. Hides expired rows, and shows
/// the changes that the command has made so far.
///
/// Finding an expired row adds its deletion to the changes. So does deleting or replacing a
/// row that owns a family (`storage/model/families.hpp`), with the end of the family. Keys must
/// outlive this object.
#pragma once

#include "storage/model/evaluator.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory_resource>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router {

class live_rows {
public:
  /// @param hash_seed See `string_evaluator_config`. Not needed by those who only read.
  live_rows(
    const storage::row_view& stored, slot in, std::uint64_t wall_ms,
    std::uint64_t hash_seed = 0)
      : stored_{&stored}, in_{in}, wall_ms_{wall_ms}, hash_seed_{hash_seed} {}

  [[nodiscard]] std::uint64_t wall_ms() const { return wall_ms_; }
  [[nodiscard]] std::uint64_t hash_seed() const { return hash_seed_; }

  /// Returns none if there is no such row, or if it has expired.
  [[nodiscard]] std::optional<storage::row> find(std::string_view key);

  /// Deletes the row if `value` has expired already.
  void put(std::string_view key, storage::row value);

  void remove(std::string_view key) { changes_[key] = std::nullopt; }

  /// Whether there are changes, including deletions of expired rows.
  [[nodiscard]] bool changed() const { return !changes_.empty() || !parts_.empty(); }

  /// Returns the id of a new family. Its owner must be put as well.
  [[nodiscard]] std::string add_family();

  // The rows of families, by their whole keys. They do not expire.
  [[nodiscard]] std::optional<std::string> find_part(std::string_view key) const;
  void put_part(std::string key, std::string bytes);
  void remove_part(std::string key);

  [[nodiscard]] std::vector<storage::effect> take_effects();

private:
  using family_ids = std::set<std::string, std::less<>>;

  [[nodiscard]] bool has_expired(const storage::row& x) const {
    return x.expire_at_ms != 0 && x.expire_at_ms <= wall_ms_;
  }
  [[nodiscard]] family_ids ended_families() const;
  [[nodiscard]] std::string stored_family(std::string_view key) const;

  const storage::row_view* stored_;
  slot in_;
  std::uint64_t wall_ms_;
  std::array<std::byte, 256> buffer_; // Most commands change one row, without allocating.
  std::pmr::monotonic_buffer_resource memory_{buffer_.data(), buffer_.size()};
  std::pmr::map<std::string_view, std::optional<storage::row>> changes_{&memory_};

  std::map<std::string, std::optional<std::string>, std::less<>> parts_; // Changed ones.
  std::string added_family_;
  std::map<std::string_view, std::string> owners_; // Stored rows, and their families.
  std::optional<std::string_view>
    last_other_; // The last row that was read and owns none.
  std::uint64_t hash_seed_;
};

} // namespace troupe::router
