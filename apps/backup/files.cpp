#include "apps/backup/files.hpp"

#include "actors/base/bytes.hpp"
#include "actors/os/file_lock.hpp"
#include "actors/os/posix_disk.hpp"
#include "actors/os/system_error.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::apps::backup {

namespace {

/// Also syncs a directory.
error make_private_and_durable(const std::string& path, mode_t mode) {
  const auto descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0)
    return actors::system_error("cannot open " + path, errno);
  // Some file systems have no modes. Their mount decides who may read.
  static_cast<void>(::fchmod(descriptor, mode));
  const auto number = ::fsync(descriptor) == 0 ? 0 : errno;
  ::close(descriptor);
  return number == 0 ? error{} : actors::system_error("cannot write " + path, number);
}

error seal_shard(const std::string& path, listed_shard& x, progress& shown) {
  for (auto& file : x.files) {
    const auto name = fmt::format("{}/{}", path, file.name);
    auto checksum = sha256_of_file(name, shown);
    if (!checksum)
      return checksum.error();
    file.sha256 = std::move(*checksum);
    if (auto why = make_private_and_durable(name, S_IRUSR | S_IWUSR))
      return why;
  }
  return make_private_and_durable(path, S_IRWXU);
}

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

expected<std::string> sha256_of_file(const std::string& path, progress& shown) {
  constexpr auto piece_bytes = std::size_t{256} << 10;
  auto in = std::ifstream{path, std::ios::binary};
  auto piece = std::string(piece_bytes, '\0');
  auto hash = storage::sha256_hash{};
  while (in) {
    in.read(piece.data(), static_cast<std::streamsize>(piece.size()));
    const auto count = static_cast<std::size_t>(in.gcount());
    hash.add({piece.data(), count});
    shown.add(count);
  }
  if (!in.eof() || in.bad())
    return actors::system_error("cannot read " + path, errno);
  return hash.finish();
}

expected<std::vector<std::string>> names_in(const std::string& directory) {
  return actors::posix_disk{directory}.list("");
}

expected<std::vector<listed_file>> files_in(const std::string& directory) {
  const auto names = names_in(directory);
  if (!names)
    return names.error();
  auto result = std::vector<listed_file>{};
  for (const auto& name : *names) {
    const auto path = fmt::format("{}/{}", directory, name);
    auto failure = std::error_code{};
    const auto bytes = std::filesystem::file_size(path, failure);
    if (failure)
      return actors::system_error("cannot read " + path, failure.value());
    result.push_back({name, bytes, {}});
  }
  return result;
}

error remove_tree(const std::string& path) {
  auto failure = std::error_code{};
  std::filesystem::remove_all(path, failure);
  return failure ? actors::system_error("cannot remove " + path, failure.value())
                 : error{};
}

std::string full_path(const std::string& path) {
  auto failure = std::error_code{};
  const auto result = std::filesystem::weakly_canonical(path, failure);
  return failure ? path : result.string();
}

error seal(const std::string& directory, manifest& x) {
  for (auto& shard : x.shards) {
    auto files = files_in(shard_path(directory, shard.shard));
    if (!files)
      return files.error();
    shard.files = std::move(*files);
  }
  auto shown = progress{"computing checksums", x.bytes()};
  for (auto& shard : x.shards)
    if (auto why = seal_shard(shard_path(directory, shard.shard), shard, shown))
      return why;
  auto files = actors::posix_disk{directory};
  if (auto why = files.sync_directory(""))
    return why;
  if (auto why = replace_file(files, "backup.json", as_bytes(to_json(x))))
    return why;
  // The directory above may be one that this user can write to, but not read.
  static_cast<void>(files.sync_directory(".."));
  return {};
}

// Temporary directories for data that is not encrypted.
//
// A child process waits for the end of this one, and then removes the directory. Unlike a signal
// handler, it also covers SIGKILL and crashes, and no thread still writes files by then.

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
