/// The form of each object of a repository: compressed, encrypted, and bound to its name.
#pragma once

#include "storage/repository/backup_key.hpp"

#include <string>
#include <string_view>

namespace troupe::storage {

/// Fails with ec::too_large if the result could not be read again.
[[nodiscard]] expected<std::string>
into_envelope(const backup_key& key, const std::string& name, std::string_view content);

/// The text of an error continues a sentence that begins with the object: "is damaged".
[[nodiscard]] expected<std::string>
out_of_envelope(const backup_key& key, const std::string& name, std::string_view object);

} // namespace troupe::storage
