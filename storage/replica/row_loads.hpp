/// Requests that need rows which are only on disk.
///
/// The thread of the replica must not wait for the disk. So the host loads the rows, and
/// then the request is tried again. Later requests for the same slot wait behind it, so a
/// client's requests keep their order. Nothing changes the slot while it has such a queue:
/// this is why loaded rows are still right when they arrive.
///
/// This file owns `loads` of `mastership` and `load_count` of `replica_state`.
#pragma once

#include "storage/replica/state.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// The rows that a request of a client can read without waiting for the disk.
class rows_at_hand final : public row_view {
public:
  /// `loaded` are the rows that were loaded for the request. May be null.
  explicit rows_at_hand(const row_table& table, const loaded_rows* loaded = nullptr)
      : table_{&table}, loaded_{loaded} {}

  /// Throws `cold_row` if the row is only on disk. Also throws it when the request has read
  /// many rows from the store, because it would delay others even if all are in its cache.
  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override;

  /// May wait for the disk. Only commands of the catalog scan, and their rows are few.
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override;

  /// The newest record among those that the store lacks and whose changes were read. A
  /// scan counts as reading all of them.
  [[nodiscard]] lsn newest() const { return newest_; }

private:
  const row_table* table_;
  const loaded_rows* loaded_;
  mutable std::size_t stored_count_ = 0;
  mutable lsn newest_;
};

/// Whether requests for `in` must wait.
[[nodiscard]] bool is_loading(const mastership& m, slot in);

/// Lets `request` wait until the rows that it lacks are loaded.
/// @pre its slot is not loading.
void load_rows_for(turn& t, client_request&& request);

/// Lets `request` wait behind others.
/// @pre its slot is loading.
void wait_for_load(turn& t, client_request&& request);

/// The host has loaded `found`, the rows of the first keys of `asked`.
void on_rows_loaded(
  turn& t, const row_load& asked, const std::vector<std::optional<row>>& found);

} // namespace troupe::storage
