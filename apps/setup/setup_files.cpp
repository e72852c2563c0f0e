#include "apps/setup/setup_files.hpp"

#include "actors/base/posix_folder.hpp"
#include "actors/os/system_error.hpp"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

error sync_parent(const std::string& path) {
  const auto why = sync_folder(std::filesystem::path{path}.parent_path().string());
  return why == 0 ? error{}
                  : actors::system_error("cannot sync the folder of " + path, why);
}

/// Returns 0 or an errno.
int fill_file(int file, const std::string& text, const file_form& form) {
  errno = ENOSPC; // A short write sets none.
  const auto is_done
    = std::cmp_equal(::write(file, text.data(), text.size()), text.size())
      && ::fchmod(file, form.is_secret ? 0600 : 0644) == 0
      && (!form.owner || ::fchown(file, form.owner->user, form.owner->group) == 0)
      && ::fsync(file) == 0;
  return is_done ? 0 : errno;
}

} // namespace

bool path_exists(const std::string& path) {
  struct stat found = {};
  return ::lstat(path.c_str(), &found) == 0;
}

error make_private_folder(
  const std::string& path, const std::optional<file_owner>& owner) {
  auto failure = std::error_code{};
  if (std::filesystem::is_directory(path, failure))
    return {};
  std::filesystem::create_directories(path, failure);
  if (failure)
    return actors::system_error("cannot create " + path, failure.value());
  if (
    ::chmod(path.c_str(), 0700) != 0
    || (owner && ::lchown(path.c_str(), owner->user, owner->group) != 0))
    return actors::system_error("cannot set the owner and mode of " + path, errno);
  return sync_parent(path);
}

error put_file(const std::string& path, const std::string& text, const file_form& form) {
  auto next = path + ".XXXXXX";
  const auto file = ::mkostemp(next.data(), O_CLOEXEC);
  if (file < 0)
    return actors::system_error("cannot create " + path, errno);
  auto why = fill_file(file, text, form);
  ::close(file);
  // Unlike rename, link never replaces a file.
  if (why == 0 && (form.replaces ? ::rename : ::link)(next.c_str(), path.c_str()) != 0)
    why = errno;
  ::unlink(next.c_str());
  if (why == EEXIST)
    return fail(ec::already_exists, path + " exists");
  return why == 0 ? sync_parent(path) : actors::system_error("cannot write " + path, why);
}

error lock_folder(const std::string& path) {
  const auto folder = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0)
    return actors::system_error("cannot open " + path, errno);
  // Some file systems cannot lock folders. Keys are not overwritten there, either.
  if (::flock(folder, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK)
    return {};
  ::close(folder);
  return fail(
    ec::in_use, "another 'init' or 'join' works on " + path + "; wait for its end");
}

} // namespace troupe::apps
