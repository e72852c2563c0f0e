#include "apps/setup/setup_files.hpp"

#include "actors/base/posix_folder.hpp"
#include "actors/os/system_error.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

bool is_present(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

std::optional<file_owner> user_of_unit(const std::string& program) {
  constexpr auto folders = std::array{
    "/etc/systemd/system/", "/usr/local/lib/systemd/system/", "/usr/lib/systemd/system/",
    "/lib/systemd/system/"};
  const auto has_unit
    = [&program](const char* x) { return is_present(x + program + ".service"); };
  // sd_booted(3) looks for this folder.
  if (
    ::geteuid() != 0 || !is_present("/run/systemd/system/")
    || std::ranges::none_of(folders, has_unit))
    return std::nullopt;
  const auto* user = ::getpwnam(program.c_str());
  return user == nullptr ? std::nullopt
                         : std::optional{file_owner{user->pw_uid, user->pw_gid}};
}

/// Empty unless it is an absolute path, as the XDG Base Directory Specification demands.
std::string folder_in(const char* variable) {
  const auto* text = std::getenv(variable);
  return text != nullptr && text[0] == '/' ? text : "";
}

std::string users_folder(const char* variable, const char* in_home) {
  if (auto named = folder_in(variable); !named.empty())
    return named;
  if (const auto home = folder_in("HOME"); !home.empty())
    return home + in_home;
  const auto* user = ::getpwuid(::geteuid());
  return user != nullptr && user->pw_dir[0] == '/' ? std::string{user->pw_dir} + in_home
                                                   : "";
}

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

expected<node_places> find_places(const std::string& program, const std::string& dir) {
  if (!dir.empty()) {
    auto failure = std::error_code{};
    const auto whole = std::filesystem::absolute(dir, failure).string();
    if (failure)
      return fail(ec::invalid_argument, "--dir: " + failure.message());
    return node_places{program, whole, whole + "/data", whole + "/node.log"};
  }
  if (const auto user = user_of_unit(program))
    return node_places{program, "/etc/" + program, "/var/lib/" + program, {}, user};
  const auto config = users_folder("XDG_CONFIG_HOME", "/.config");
  const auto state = users_folder("XDG_STATE_HOME", "/.local/state");
  if (config.empty() || state.empty())
    return fail(
      ec::invalid_argument,
      "this user has no home; set HOME, or name a folder with --dir");
  const auto own = state + "/" + program;
  return node_places{program, config + "/" + program, own + "/data", own + "/node.log"};
}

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
