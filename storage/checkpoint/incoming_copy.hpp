/// Writes a received snapshot (*copy*) of a store (a replica's database) into `incoming/` of the
/// replica's directory. Call `begin`, `write` for each piece, and then `adopt`.
/// A file gets its name when all its bytes are on disk. So after a crash, immutable files are
/// complete if they exist. The file SOURCE names the database that they are from.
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

  /// Starts or resumes a copy. Removes other files; returns the indexes in `x.files` to fetch.
  [[nodiscard]] expected<std::vector<std::uint32_t>> begin(const copy_list& x);

  /// Writes the next piece of a file.
  /// @pre the pieces of a file come in their order.
  [[nodiscard]] error write(const copy_piece& x);

  /// Durably renames the complete copy to a new store directory, and returns that store's number.
  [[nodiscard]] expected<store_number> adopt();

  [[nodiscard]] error remove(); ///< Deletes `incoming/` with all files.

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
