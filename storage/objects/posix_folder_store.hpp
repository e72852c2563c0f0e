/// An `object_store` (named byte strings, for backups) in a local folder: each object is a file.
#pragma once

#include "storage/objects/object_store.hpp"

#include <memory>
#include <string>

namespace troupe::storage {

/// Returns a store in the folder `root`. Files get the mode 0600, and new folders 0700. If the
/// superuser writes them, they get the owner of `root`. A crash during a `put` can leave a file
/// whose name ends with ".partial-" and six characters. It is listed and removed like an object.
[[nodiscard]] std::unique_ptr<object_store> make_folder_store(std::string root);

/// Writes all bytes to an open file, syncs it and closes it. Returns 0 or an errno.
[[nodiscard]] int write_and_close(int descriptor, std::string_view bytes);

/// Reads a whole file or pipe. Fails with ec::too_large if it has more than `bytes_max` bytes.
[[nodiscard]] expected<std::string>
read_at_most(const std::string& path, std::size_t bytes_max);

} // namespace troupe::storage
