// Temporary directories for data that is not encrypted.
//
// A child process waits for the end of this one, and then removes the directory. Unlike a signal
// handler, it also covers SIGKILL and crashes, and no thread still writes files by then.
#include "actors/os/file_lock.hpp"
#include "actors/os/system_error.hpp"
#include "apps/backup/files.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <string_view>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::apps::backup {

namespace {

constexpr auto scratch_prefix = std::string_view{"troupe-scratch-"};
constexpr auto scratch_pattern = std::string_view{"troupe-scratch-XXXXXX"};

/// "data" exists only while "lock" does, so no other run takes a directory in use for a dead one.
error remove_scratch(const std::string& scratch) {
  auto why = remove_tree(scratch + "/data");
  return why ? why : remove_tree(scratch);
}

/// A person may have chosen a similar name, so all else must be as a run leaves it, too.
bool is_dead_scratch(const std::string& path) {
  struct stat found = {};
  if (
    ::lstat(path.c_str(), &found) != 0 || !S_ISDIR(found.st_mode)
    || found.st_uid != ::geteuid() || (found.st_mode & (S_IRWXG | S_IRWXO)) != 0)
    return false;
  const auto names = names_in(path);
  return names && names->size() == 2 && ::access((path + "/data").c_str(), F_OK) == 0
         && ::access((path + "/lock").c_str(), R_OK) == 0
         && !actors::is_locked(path + "/lock");
}

void remove_dead_scratch(const std::filesystem::path& above) {
  const auto names = names_in(above.string());
  if (!names)
    return;
  for (const auto& name : *names) {
    const auto path = (above / name).string();
    if (
      name.starts_with(scratch_prefix) && name.size() == scratch_pattern.size()
      && is_dead_scratch(path))
      if (const auto why = remove_scratch(path))
        warn(sentence_of(why));
  }
}

/// The child. It may allocate, because glibc makes `malloc` usable after `fork`.
[[noreturn]] void remove_after_parent(int from_parent, const std::string& scratch) {
  ::setsid(); // SIGKILL may be sent to the whole group.
  ::dup2(from_parent, STDIN_FILENO);
  ::closefrom(STDERR_FILENO + 1);
  if (auto none = char{}; ::read(STDIN_FILENO, &none, 1) == 0)
    static_cast<void>(remove_scratch(scratch)); // The next run reports what is left.
  std::_Exit(EXIT_SUCCESS);
}

error use_scratch(
  const std::string& scratch, const std::function<error(const std::string&)>& use) {
  const auto lock = actors::file_lock::take(scratch + "/lock", {});
  if (!lock)
    return lock.error();
  const auto data = scratch + "/data";
  auto why = ::mkdir(data.c_str(), S_IRWXU) == 0
               ? use(data)
               : actors::system_error("cannot create " + data, errno);
  if (const auto left = remove_scratch(scratch))
    warn(sentence_of(left));
  return why;
}

} // namespace

error with_scratch_directory(
  const std::function<error(const std::string&)>& use, const std::string& place) {
  auto failure = std::error_code{};
  const auto above = place.empty() ? std::filesystem::temp_directory_path(failure)
                                   : std::filesystem::path{place};
  if (failure)
    return actors::system_error("cannot use the directory of TMPDIR", failure.value());
  remove_dead_scratch(above);
  auto scratch = (above / scratch_pattern).string();
  auto ends = std::array<int, 2>{};
  if (::mkdtemp(scratch.data()) == nullptr || ::pipe2(ends.data(), O_CLOEXEC) != 0)
    return actors::system_error("cannot create " + scratch, errno);
  auto all = sigset_t{};
  auto before = sigset_t{};
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before); // The child keeps this mask.
  const auto child = ::fork();
  if (child == 0) {
    ::close(ends[1]); // It has the number of a standard stream if that was closed.
    remove_after_parent(ends[0], scratch);
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  auto why = child > 0 ? use_scratch(scratch, use)
                       : actors::system_error("cannot start a process", errno);
  for (const auto end : ends)
    ::close(end);
  if (child > 0)
    ::waitpid(child, nullptr, 0);
  return why;
}

} // namespace troupe::apps::backup
