#include "actors/os/posix_disk.hpp"

#include "actors/base/posix_folder.hpp"
#include "actors/os/aligned_blocks.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors {

namespace {

error failed(const std::string& call, const std::string& path, int number) {
  auto reason = std::error_code{number, std::generic_category()}.message();
  return fail(
    number == ENOENT ? ec::not_found : ec::system, call + " " + path + ": " + reason);
}

/// Calls `change`, which returns a negative number and sets `errno` if it fails.
template <class Change>
auto until_room(const room_maker& when_full, std::uint64_t bytes, Change change) {
  for (;;) {
    const auto result = change();
    const auto reason = errno;
    if (result >= 0 || reason != ENOSPC || !when_full || !when_full(bytes)) {
      errno = reason;
      return result;
    }
  }
}

class posix_file final : public disk_file {
public:
  posix_file(int descriptor, std::string path, room_maker when_full)
      : descriptor_{descriptor}, path_{std::move(path)}, when_full_{
                                                           std::move(when_full)} {}

  // A failed close loses nothing: the data was synced before, and errors were reported
  // then.
  ~posix_file() override {
    close_direct();
    static_cast<void>(::close(descriptor_));
  }

  error write(std::uint64_t offset, byte_view bytes) override {
    while (!bytes.empty()) {
      auto done
        = until_room(when_full_, bytes.size(), [&] { return write_some(offset, bytes); });
      if (done < 0 && errno == EINTR)
        continue;
      if (done < 0)
        return failed("pwrite", path_, errno);
      bytes = bytes.subspan(static_cast<std::size_t>(done));
      offset += static_cast<std::uint64_t>(done);
    }
    return {};
  }

  [[nodiscard]] expected<std::size_t>
  read(std::uint64_t offset, std::span<std::byte> out) const override {
    auto total = std::size_t{0};
    while (total < out.size()) {
      auto done = ::pread(
        descriptor_, out.data() + total, out.size() - total,
        static_cast<off_t>(offset + total));
      if (done < 0 && errno == EINTR)
        continue;
      if (done < 0)
        return failed("pread", path_, errno);
      if (done == 0)
        break;
      total += static_cast<std::size_t>(done);
    }
    return total;
  }

  [[nodiscard]] expected<std::uint64_t> size() const override {
    struct stat found = {};
    if (::fstat(descriptor_, &found) != 0)
      return failed("fstat", path_, errno);
    return static_cast<std::uint64_t>(found.st_size);
  }

  error truncate(std::uint64_t size) override {
    if (::ftruncate(descriptor_, static_cast<off_t>(size)) != 0)
      return failed("ftruncate", path_, errno);
    return {};
  }

  // Never repeated, not even after EINTR: the kernel may have dropped the data that could
  // not be written.
  error sync() override {
    if (::fdatasync(descriptor_) != 0)
      return failed("fdatasync", path_, errno);
    return {};
  }

  void bypass_cache() override {
    if (direct_ >= 0)
      return;
    direct_ = ::open(path_.c_str(), O_RDWR | O_DIRECT | O_CLOEXEC);
    // A write through io_uring can outlive the process. It keeps the file open, and so this
    // lock, for which the next process waits.
    if (direct_ >= 0 && ::flock(direct_, LOCK_SH | LOCK_NB) != 0)
      close_direct();
    // Otherwise each write would have to remove pages from the cache.
    if (direct_ >= 0)
      static_cast<void>(::posix_fadvise(descriptor_, 0, 0, POSIX_FADV_DONTNEED));
  }

  [[nodiscard]] int direct_descriptor() const override { return direct_; }

private:
  ssize_t write_some(std::uint64_t offset, byte_view bytes) {
    const auto at = static_cast<off_t>(offset);
    if (direct_ >= 0 && (offset | bytes.size()) % disk_block_bytes == 0) {
      const auto piece = aligned_.copy_of(
        bytes.first(std::min(bytes.size(), aligned_blocks::bytes_max)));
      const auto result = ::pwrite(direct_, piece.data(), piece.size(), at);
      if (result >= 0 || errno != EINVAL)
        return result;
      close_direct(); // The file system needs larger blocks.
    }
    return ::pwrite(descriptor_, bytes.data(), bytes.size(), at);
  }

  void close_direct() {
    if (direct_ >= 0)
      static_cast<void>(::close(std::exchange(direct_, -1)));
  }

  int descriptor_;
  int direct_ = -1; // The same file, opened with O_DIRECT.
  aligned_blocks aligned_;
  std::string path_;
  room_maker when_full_;
};

expected<std::unique_ptr<disk_file>>
open_with(const std::string& path, int flags, const room_maker& when_full) {
  auto descriptor = until_room(
    when_full, 0, [&] { return ::open(path.c_str(), flags | O_RDWR | O_CLOEXEC, 0640); });
  if (descriptor < 0)
    return failed("open", path, errno);
  return std::unique_ptr<disk_file>{
    std::make_unique<posix_file>(descriptor, path, when_full)};
}

} // namespace

expected<std::unique_ptr<disk_file>> posix_disk::open(const std::string& path) {
  return open_with(path_of(path), 0, when_full_);
}

expected<std::unique_ptr<disk_file>> posix_disk::create(const std::string& path) {
  return open_with(path_of(path), O_CREAT | O_TRUNC, when_full_);
}

error posix_disk::rename(const std::string& from, const std::string& to) {
  const auto change
    = [&] { return ::rename(path_of(from).c_str(), path_of(to).c_str()); };
  if (until_room(when_full_, 0, change) != 0)
    return failed("rename", path_of(from), errno);
  return {};
}

error posix_disk::remove(const std::string& path) {
  auto problem = std::error_code{};
  std::filesystem::remove_all(path_of(path), problem);
  return problem ? failed("remove", path_of(path), problem.value()) : error{};
}

error posix_disk::make_directory(const std::string& path) {
  const auto change = [&] { return ::mkdir(path_of(path).c_str(), 0750); };
  if (until_room(when_full_, 0, change) != 0 && errno != EEXIST)
    return failed("mkdir", path_of(path), errno);
  return {};
}

expected<std::vector<std::string>> posix_disk::list(const std::string& path) {
  auto problem = std::error_code{};
  auto result = std::vector<std::string>{};
  auto i = std::filesystem::directory_iterator{path_of(path), problem};
  for (; !problem && i != std::filesystem::directory_iterator{}; i.increment(problem))
    result.push_back(i->path().filename().string());
  if (problem)
    return failed("list", path_of(path), problem.value());
  std::ranges::sort(result);
  return result;
}

error posix_disk::sync_directory(const std::string& path) {
  const auto reason = sync_folder(path_of(path));
  return reason == 0 ? error{} : failed("fsync", path_of(path), reason);
}

expected<disk_space> posix_disk::space() {
  auto reason = std::error_code{};
  const auto found = std::filesystem::space(root_, reason);
  if (reason)
    return failed("statvfs", root_, reason.value());
  return disk_space{.bytes = found.capacity, .free_bytes = found.available};
}

} // namespace troupe::actors
