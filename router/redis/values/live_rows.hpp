/// The rows of a slot during the evaluation of one command. Hides expired rows, and shows
/// the changes that the command has made so far.
///
/// Finding an expired row adds its deletion to the changes. So does deleting or replacing a
/// row that owns a family (`storage/model/families.hpp`), with the end of the family. Keys must
/// outlive this object.
///
/// Reading copies nothing. What it returns is valid until the evaluation ends; for a row
/// that the command has changed, until its next change.
#pragma once

#include "storage/model/evaluator.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// How a command stores what it writes.
struct write_forms {
  std::uint64_t hash_seed = 0;          ///< See `string_evaluator_config`.
  std::size_t small_hash_bytes_max = 0; ///< 0: every hash is a family.
  bool writes_owners = false;           ///< Each change of a family writes its owner.
};

class live_rows {
public:
  live_rows(
    const storage::row_view& stored, slot in, std::uint64_t wall_ms,
    const write_forms& forms = {})
      : stored_{&stored}, in_{in}, wall_ms_{wall_ms}, forms_{forms} {}

  [[nodiscard]] std::uint64_t wall_ms() const { return wall_ms_; }
  [[nodiscard]] const write_forms& forms() const { return forms_; }

  /// Returns none if there is no such row, or if it has expired.
  [[nodiscard]] std::optional<storage::row_ref> find(std::string_view key);

  /// Deletes the row if `value` has expired already.
  void put(std::string_view key, storage::row value);

  /// Returns the row, to be changed in place.
  /// @param found what `find` has returned for the key, or the row to begin with
  [[nodiscard]] storage::row& revise(std::string_view key, const storage::row_ref& found);

  void remove(std::string_view key) { change_of(key).value.reset(); }

  /// Whether there are changes, including deletions of expired rows.
  [[nodiscard]] bool changed() const { return !changes_.empty() || !parts_.empty(); }

  /// Returns the id of a new family. Its owner must be put as well.
  [[nodiscard]] std::string add_family();

  // The rows of families, by their whole keys. They do not expire.
  [[nodiscard]] std::optional<std::string_view> find_part(std::string_view key) const;
  void put_part(std::string key, std::string bytes);
  void remove_part(std::string key);

  /// See `storage::row_prefetcher`. Does nothing for a view that cannot prefetch.
  void prefetch_parts(
    std::string_view prefix, std::span<const std::string_view> suffixes) const;

  /// Returns the changes, without a reply. Call it once, at the end.
  [[nodiscard]] storage::evaluation take_changes();

private:
  using family_ids = std::set<std::string_view>;

  [[nodiscard]] bool has_expired(std::uint64_t expire_at_ms) const {
    return expire_at_ms != 0 && expire_at_ms <= wall_ms_;
  }
  [[nodiscard]] storage::effect* find_change(std::string_view key);
  [[nodiscard]] storage::effect& change_of(std::string_view key);
  [[nodiscard]] family_ids ended_families() const;
  [[nodiscard]] std::string_view stored_family(std::string_view key) const;

  const storage::row_view* stored_;
  slot in_;
  std::uint64_t wall_ms_;
  write_forms forms_;
  mutable storage::row_copies copies_;

  std::vector<storage::effect> changes_; // Of keys.
  // The indexes of all changes but the first. Most commands have only that.
  std::map<std::string_view, std::size_t> later_changes_;
  std::map<std::string, std::optional<std::string>, std::less<>> parts_; // Changed ones.
  std::string added_family_;

  // The last stored row that was looked for.
  std::optional<std::string_view> last_key_;
  std::optional<storage::row_ref> last_found_;
};

} // namespace troupe::router
