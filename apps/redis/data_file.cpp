#include "apps/redis/data_file.hpp"

#include "actors/os/system_error.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::apps::redis {

void data_file::close() {
  if (descriptor_ >= 0)
    ::close(std::exchange(descriptor_, -1));
  size_ = forgotten_ = 0;
}

error data_file::open(const std::string& path) {
  close();
  name_ = path;
  descriptor_
    = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK); // A pipe would wait.
  struct stat about {};
  if (descriptor_ < 0 || ::fstat(descriptor_, &about) != 0)
    return actors::system_error("cannot read " + path, errno);
  if (!S_ISREG(about.st_mode))
    return fail(
      ec::invalid_argument,
      path
        + (S_ISDIR(about.st_mode) ? " is a directory; name the RDB file, usually dump.rdb" : " is no regular file; it must be read twice, so save it first"));
  size_ = static_cast<std::uint64_t>(about.st_size);
  return {};
}

error data_file::create_spool(const std::string& directory) {
  close();
  const auto* usual = std::getenv("TMPDIR");
  const auto place = !directory.empty() ? directory : usual != nullptr ? usual : "/tmp";
  name_ = "the spool in " + place + " (--spool)";
  auto path = place + "/troupe-redis-XXXXXX";
  descriptor_ = ::mkostemp(path.data(), O_CLOEXEC);
  if (descriptor_ < 0 || ::unlink(path.c_str()) != 0)
    return actors::system_error("cannot create " + name_, errno);
  return {};
}

error data_file::create(const std::string& path) {
  close();
  name_ = path;
  descriptor_
    = ::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
  return descriptor_ < 0 ? actors::system_error("cannot create " + path, errno) : error{};
}

error data_file::save_as(const std::string& path) {
  if (::fsync(descriptor_) != 0 || std::rename(name_.c_str(), path.c_str()) != 0)
    return actors::system_error("cannot write " + path, errno);
  name_ = path;
  return {};
}

expected<std::string_view> data_file::read(std::uint64_t offset) {
  constexpr auto chunk_bytes = std::uint64_t{256} << 10;
  buffer_.resize(chunk_bytes);
  const auto wanted = std::min(chunk_bytes, size_ - offset);
  const auto count
    = ::pread(descriptor_, buffer_.data(), wanted, static_cast<off_t>(offset));
  if (count < 0)
    return actors::system_error("cannot read " + name_, errno);
  if (count == 0 && wanted > 0)
    return fail(ec::corrupt, name_ + " has become shorter while it was read");
  return std::string_view{buffer_.data(), static_cast<std::size_t>(count)};
}

error data_file::write_at(std::uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto count
      = ::pwrite(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (count < 0)
      return actors::system_error("cannot write to " + name_, errno);
    bytes.remove_prefix(static_cast<std::size_t>(count));
    offset += static_cast<std::uint64_t>(count);
    size_ = std::max(size_, offset);
  }
  return {};
}

void data_file::forget_before(std::uint64_t offset) {
  constexpr auto step_bytes = std::uint64_t{16} << 20;
  if (offset - forgotten_ < step_bytes)
    return;
  // If it fails, the spool only takes more room.
  ::fallocate(
    descriptor_, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
    static_cast<off_t>(offset));
  forgotten_ = offset;
}

} // namespace troupe::apps::redis
