/// Finds, creates and switches the stores (databases) in a replica's directory.
///
/// A store can be replaced by another one, so stores are numbered: `db-1`, `db-2`, and so on. The
/// replica's log names the current one, because log and store are replaced together. Until the
/// first replacement, the file CURRENT_DB names it: it says whether the first store was created
/// completely. Any other `db-*` is incomplete or old, and is removed at the next start.
///
/// The file DAMAGED says that the store was found damaged while it was in use. The damage
/// may not show at the next start, so the file prevents the store from being used.
/// docs/internals/formats/store.md has the details.
#pragma once

#include "actors/base/disk.hpp"
#include "storage/model/hard_state.hpp"

#include <functional>
#include <optional>
#include <string>

namespace troupe::storage {

/// Returns the directory of a store within that of its replica.
[[nodiscard]] std::string store_path(const std::string& directory, store_number number);

/// A callback that opens the store in the folder `name`, or creates it durably if `is_new`.
using named_store_opener = std::function<error(const std::string& name, bool is_new)>;

/// Opens the store `number`. 0 stands for the first store, `db-1`, which is created if it never
/// existed. Fails as `current_store` and `open` do.
[[nodiscard]] error open_current_store(
  disk& files, const std::string& directory, store_number number,
  const named_store_opener& open);

/// Returns the name of the store `number`; none if that is 0 and there never was a store.
/// Fails with `ec::corrupt` if the store is missing, if CURRENT_DB is damaged, or if the
/// replica is marked as damaged.
[[nodiscard]] expected<std::optional<std::string>>
current_store(disk& files, const std::string& directory, store_number number);

/// Returns a number above those of all stores in the directory.
[[nodiscard]] expected<store_number>
next_store(disk& files, const std::string& directory);

/// Creates an empty directory for the first store, durably, and returns its name. Sets
/// other stores aside. The store becomes the current one with `switch_store`.
[[nodiscard]] expected<std::string>
make_first_store(disk& files, const std::string& directory);

/// Renames each store that has files to `aside-db-<number>`, because it may be the only copy.
[[nodiscard]] error set_stores_aside(disk& files, const std::string& directory);

/// Returns the number of the newest store (0 for the first one); none if there is no store.
[[nodiscard]] expected<std::optional<store_number>>
newest_store(disk& files, const std::string& directory);

/// Writes CURRENT_DB if it is missing or damaged and the first store exists. Returns whether it
/// did. @pre the first store was created completely.
[[nodiscard]] expected<bool> name_first_store(disk& files, const std::string& directory);

/// Makes `name` the current store, durably.
[[nodiscard]] error
switch_store(disk& files, const std::string& directory, const std::string& name);

/// Removes all stores except `current`, and copies that were made for other replicas.
/// @pre none of them is in use.
[[nodiscard]] error remove_other_stores(
  disk& files, const std::string& directory, const std::string& current);

/// Fails with `ec::corrupt` and the reason if the replica is marked as damaged.
[[nodiscard]] error check_mark(disk& files, const std::string& directory);

/// Marks the replica as damaged, durably. Does not change an existing mark.
[[nodiscard]] error
mark_damaged(disk& files, const std::string& directory, const std::string& why);

/// Removes the file DAMAGED, durably.
[[nodiscard]] error remove_mark(disk& files, const std::string& directory);

} // namespace troupe::storage
