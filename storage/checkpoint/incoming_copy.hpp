/// The files of a store's snapshot (*copy*) that a replica receives, in `incoming/` of its
/// directory.
///
/// A file gets its name when all its bytes are on disk. So after a crash, the files that
/// never change are complete if they are there. The file SOURCE names the database that they
/// are from. When the copy is complete, the directory becomes that of a store.
#pragma once

#include "actors/base/disk.hpp"
#include "storage/model/copy_protocol.hpp"
#include "storage/model/hard_state.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace troupe::storage {

/// Blocks on the disk. After an error, `remove` everything: what the files contain is unknown.
class incoming_copy {
public:
  /// @pre `files` outlives it.
  incoming_copy(disk& files, std::string replica_directory);

  /// The directory with the files.
  [[nodiscard]] const std::string& path() const { return path_; }

  /// Begins to receive a copy. Removes files that do not belong to it, and returns the places
  /// of those that are missing.
  [[nodiscard]] expected<std::vector<std::uint32_t>> begin(const copy_list& x);

  /// Writes the next piece of a file.
  /// @pre the pieces of a file come in their order.
  [[nodiscard]] error write(const copy_piece& x);

  /// Makes the complete copy a store, durably, and returns its number.
  [[nodiscard]] expected<store_number> adopt();

  [[nodiscard]] error remove();

private:
  [[nodiscard]] error make_directory(const std::string& database);
  [[nodiscard]] error finish_file();

  disk* files_;
  std::string directory_; // The directory of the replica.
  std::string path_;
  copy_list list_;
  std::unique_ptr<disk_file> open_; // The file of the last piece.
  std::string open_name_;
};

} // namespace troupe::storage
