#include "apps/node/data_directory.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/disk.hpp"
#include "actors/base/posix_log_file.hpp"
#include "actors/os/posix_disk.hpp"
#include "apps/migration/marker.hpp"
#include "apps/node/exit_codes.hpp"
#include "storage/shards/messages.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <string_view>
#include <system_error>

#include <fmt/format.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

using migration::marker_name;
using migration::marker_text;

constexpr auto lock_name = std::string_view{"LOCK"};
constexpr auto marker_bytes_max = std::size_t{4'096};

/// `data_directory_locked` holds the lock for an instant while it checks, so wait longer
/// than that before reporting that another node uses the directory.
constexpr auto data_lock_timeout = std::chrono::milliseconds{300};

/// A healthy disk needs milliseconds.
constexpr auto earlier_write_timeout = std::chrono::seconds{60};

/// Whether a directory may contain the file `name` before a node has used it: files of an
/// interrupted first start, and the directory that mkfs creates.
bool may_precede_marker(const std::string& name) {
  return name == lock_name || name == "lost+found" || name.starts_with(marker_name);
}

error make(const std::string& path) {
  auto problem = std::error_code{};
  std::filesystem::create_directories(path, problem);
  if (!problem)
    return {};
  return fail(
    ec::system, "cannot make the data directory " + path + ": " + problem.message()
                  + "; name one that this user may write to (node.data_dir, --data-dir)");
}

/// Fails with ec::not_found if the marker is missing, or has a text that no version writes.
error check_marker(actors::posix_disk& files, const std::string& path) {
  auto bytes = read_file(files, std::string{marker_name}, marker_bytes_max);
  if (!bytes)
    return bytes.error();
  if (as_text(*bytes) == marker_text || as_text(*bytes) == migration::migrating_text)
    return {};
  if (
    !as_text(*bytes).starts_with("troupe data directory, ")
    || marker_text.starts_with(as_text(*bytes)))
    return fail(ec::not_found, "the marker is damaged");
  return fail(
    ec::version_mismatch,
    "the data directory " + path
      + " is not of format 1, the one that this program knows; "
      + "start the program that wrote it, or name another directory");
}

/// Checks that the directory belongs to a node or can be used for a new one. Changes
/// nothing.
error check_ours(actors::posix_disk& files, const std::string& path) {
  auto names = files.list("");
  if (!names)
    return fail(
      ec::system, "cannot read the data directory: " + sentence_of(names.error())
                    + "; name one that this user may read and write");
  if (auto why = check_marker(files, path); why != ec::not_found)
    return why;
  // It has lost only its marker, which is written again.
  if (std::ranges::count(*names, "NODE") > 0 && std::ranges::count(*names, "CHARTER") > 0)
    return {};
  const auto foreign = std::ranges::find_if_not(*names, may_precede_marker);
  if (foreign == names->end())
    return {};
  return fail(
    ec::already_exists, path + " is not a node's data directory: it holds '" + *foreign
                          + "'; name an empty directory, or one that is not there yet "
                            "(node.data_dir, --data-dir)");
}

error write_marker(actors::posix_disk& files, const std::string& path) {
  if (auto why = check_marker(files, path); why != ec::not_found)
    return why;
  return replace_file(files, std::string{marker_name}, as_bytes(marker_text));
}

/// The last write of a killed node may still be on its way to the disk. If it arrived after our
/// first ones, it would overwrite them. Its segment is locked until it has ended.
error await_earlier_writes(actors::posix_disk& files) {
  const auto names = files.list(storage::log_directory);
  if (!names) // There is no log yet, or its recovery says what is wrong.
    return {};
  for (const auto& name : *names) {
    const auto path = files.path_of(storage::log_directory) + "/" + name;
    if (!actors::wait_until_unlocked(path, earlier_write_timeout))
      return fail(
        ec::system,
        fmt::format(
          "{} is still locked, probably by a write of the node's last process; check "
          "whether the disk hangs, and start the node again",
          path));
  }
  return {};
}

error explain(const error& failure, const std::string& path) {
  if (failure == ec::in_use)
    return fail(
      ec::in_use, "the data directory " + path
                    + " belongs to a running node: " + sentence_of(failure)
                    + "; end that one, or name another directory (node.data_dir, "
                      "--data-dir)");
  return fail(
    code_of(failure), "cannot use the data directory " + path + ": "
                        + sentence_of(failure)
                        + "; name one that this user may write to");
}

error check_rights(const std::string& path) {
  auto number = obstacle_in_folder(path);
  auto where = path;
  // The files may be those of another user, who has run the node once.
  for (const auto& [name, mode] :
       {std::pair{path, R_OK}, std::pair{lock_file_of(path), W_OK}})
    if (number == 0 && ::access(name.c_str(), mode) != 0 && errno != ENOENT) {
      number = errno;
      where = name;
    }
  if (number == 0)
    return {};
  const auto why = fail(
    ec::system,
    fmt::format(
      "cannot use the data directory: {}: {}; name one that this user may write "
      "to (node.data_dir, --data-dir)",
      where, std::generic_category().message(number)));
  return number == EIO ? why : as_mistake(why);
}

} // namespace

error data_directory::check(const std::string& path) {
  if (auto why = check_rights(path))
    return why;
  if (auto ignored = std::error_code{}; !std::filesystem::exists(path, ignored))
    return {};
  auto files = actors::posix_disk{path};
  const auto why = check_ours(files, path);
  return why == ec::already_exists || why == ec::version_mismatch ? as_mistake(why) : why;
}

expected<data_directory> data_directory::open(const std::string& path) {
  if (auto failure = make(path))
    return failure;
  auto files = actors::posix_disk{path};
  if (auto failure = check_ours(files, path))
    return failure;
  auto lock = actors::file_lock::take(lock_file_of(path), data_lock_timeout);
  if (!lock)
    return explain(lock.error(), path);
  if (auto failure = await_earlier_writes(files))
    return failure;
  if (auto failure = write_marker(files, path))
    return explain(failure, path);
  return data_directory{path, std::move(*lock)};
}

std::string lock_file_of(const std::string& path) {
  return path + "/" + std::string{lock_name};
}

bool data_directory_locked(const std::string& path) {
  return actors::is_locked(lock_file_of(path));
}

} // namespace troupe::apps
