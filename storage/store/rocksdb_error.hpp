/// Converts the results of RocksDB to errors.
#pragma once

#include "actors/base/error.hpp"

#include <string>

#include <rocksdb/status.h>

namespace troupe::storage {

/// Returns none if `status` is ok. Damaged and missing files are `ec::corrupt`; errors of
/// the operating system are `ec::system`. The message begins with `doing`.
[[nodiscard]] error to_error(const rocksdb::Status& status, const std::string& doing);

} // namespace troupe::storage
