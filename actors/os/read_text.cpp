#include "actors/os/read_text.hpp"

#include "actors/base/config.hpp"
#include "actors/os/system_error.hpp"

#include <array>
#include <cerrno>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors {

namespace {

expected<std::string>
read_opened(int file, const std::string& failure, byte_size most, bool must_be_regular) {
  struct stat about = {};
  if (::fstat(file, &about) != 0 || S_ISDIR(about.st_mode))
    return system_error(failure, S_ISDIR(about.st_mode) ? EISDIR : errno);
  if (must_be_regular && !S_ISREG(about.st_mode))
    return fail(ec::invalid_argument, failure + ": it is no regular file");
  auto result = std::string{};
  auto block = std::array<char, 16'384>{};
  while (static_cast<std::size_t>(about.st_size) <= most.bytes
         && result.size() <= most.bytes) {
    const auto count = ::read(file, block.data(), block.size());
    if (count == 0)
      return result;
    if (count > 0)
      result.append(block.data(), static_cast<std::size_t>(count));
    else if (errno != EINTR)
      return system_error(failure, errno);
  }
  return fail(ec::too_large, failure + ": it has more than " + to_text(most));
}

expected<std::string> read_up_to(
  byte_size most, const std::string& what, const std::string& path,
  bool must_be_regular) {
  const auto failure = "cannot read " + what + " " + path;
  // To open a pipe waits for its writer.
  const auto file = ::open(
    path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY | (must_be_regular ? O_NONBLOCK : 0));
  if (file < 0)
    return system_error(failure, errno);
  auto result = read_opened(file, failure, most, must_be_regular);
  ::close(file);
  return result;
}

} // namespace

expected<std::string> read_text(const std::string& what, const std::string& path) {
  return read_up_to(gib(1), what, path, false);
}

expected<std::string>
read_regular_file(const std::string& what, const std::string& path) {
  return read_up_to(mib(64), what, path, true);
}

} // namespace troupe::actors
