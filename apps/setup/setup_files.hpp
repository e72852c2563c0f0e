/// Writes the files of `init` and `join`. After a crash, each is whole or missing.
#pragma once

#include "actors/base/error.hpp"
#include "apps/setup/places.hpp"

#include <optional>
#include <string>

namespace troupe::apps {

/// Also true for a link that leads nowhere.
[[nodiscard]] bool path_exists(const std::string& path);

/// Creates a folder that only its owner can enter, and its parents. One that exists stays as it
/// is.
[[nodiscard]] error
make_private_folder(const std::string& path, const std::optional<file_owner>& owner = {});

struct file_form {
  bool is_secret = true;
  bool replaces = false; ///< Otherwise a file that exists causes ec::already_exists.
  std::optional<file_owner> owner{};
};

[[nodiscard]] error
put_file(const std::string& path, const std::string& text, const file_form& form);

/// Keeps other runs of these commands away from a folder, until this process ends. Fails with
/// ec::in_use.
[[nodiscard]] error lock_folder(const std::string& path);

} // namespace troupe::apps
