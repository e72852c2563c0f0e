#include "actors/base/posix_folder.hpp"

#include <cerrno>

#include <fcntl.h>
#include <unistd.h>

namespace troupe {

int sync_folder(const std::string& path) {
  const auto folder = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0)
    return errno;
  const auto result = ::fsync(folder) == 0 ? 0 : errno;
  static_cast<void>(::close(folder)); // Opened for reading: nothing is lost.
  return result;
}

} // namespace troupe
