#include "storage/store/posix_table_file.hpp"

#include <algorithm>
#include <array>
#include <cerrno>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

namespace troupe::storage {

// Without O_NOATIME, a read could wait for the journal of the file system.
std::unique_ptr<posix_table_file> posix_table_file::open(const std::string& path) {
  const auto descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOATIME);
  if (descriptor < 0)
    return nullptr;
  struct stat found {};
  if (fstat(descriptor, &found) == 0) {
    const auto bytes = static_cast<std::size_t>(found.st_size);
    if (auto* pages = mmap(nullptr, bytes, PROT_NONE, MAP_SHARED, descriptor, 0);
        pages != MAP_FAILED)
      return std::unique_ptr<posix_table_file>{
        new posix_table_file{descriptor, pages, bytes}};
  }
  close(descriptor);
  return nullptr;
}

posix_table_file::~posix_table_file() {
  munmap(pages_, bytes_);
  close(descriptor_);
}

std::size_t posix_table_file::read(
  std::uint64_t offset, std::span<char> out, std::error_code& failure) const {
  auto done = std::size_t{0};
  while (done < out.size() && !failure) {
    const auto count = pread(
      descriptor_, out.data() + done, out.size() - done,
      static_cast<off_t>(offset + done));
    if (count == 0)
      break;
    if (count > 0)
      done += static_cast<std::size_t>(count);
    else if (errno != EINTR)
      failure = {errno, std::generic_category()};
  }
  return done;
}

bool posix_table_file::is_cached(std::uint64_t offset, std::size_t bytes) const {
  static const auto page_bytes = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  auto flags = std::array<unsigned char, 32>{}; // A larger read is too long for a loop.
  const auto first = offset / page_bytes;
  const auto count = (offset + bytes + page_bytes - 1) / page_bytes - first;
  if (offset + bytes > bytes_ || count > flags.size())
    return false;
  auto* start = static_cast<char*>(pages_) + first * page_bytes;
  return mincore(start, count * page_bytes, flags.data()) == 0
         && std::ranges::all_of(
           std::span{flags}.first(count), [](unsigned char x) { return (x & 1U) != 0; });
}

// RWF_NOWAIT alone is not enough: for a missing page, some kernels still submit a request, and that
// waits while the queue of a disk that hangs is full.
bool posix_table_file::read_cached(std::uint64_t offset, std::span<char> out) const {
  const auto piece = iovec{out.data(), out.size()};
  return is_cached(offset, out.size())
         && preadv2(descriptor_, &piece, 1, static_cast<off_t>(offset), RWF_NOWAIT)
              == static_cast<ssize_t>(out.size());
}

void posix_table_file::expect_random_reads(bool is_random) const {
  posix_fadvise(descriptor_, 0, 0, is_random ? POSIX_FADV_RANDOM : POSIX_FADV_NORMAL);
}

} // namespace troupe::storage
