#include "apps/lab/plan/memory_file.hpp"

#include "actors/os/read_text.hpp"
#include "actors/os/system_error.hpp"

#include <cerrno>

#include <sys/mman.h>

namespace troupe::lab {

expected<memory_file> memory_file::make() {
  auto* file = ::fdopen(::memfd_create("lab", MFD_CLOEXEC), "w+");
  if (file == nullptr)
    return actors::system_error("memfd_create", errno);
  return memory_file{file};
}

std::string memory_file::path() const {
  return "/proc/self/fd/" + std::to_string(descriptor());
}

std::string memory_file::text() const {
  auto result = actors::read_text("a file in memory", path());
  return result ? std::move(*result) : std::string{};
}

} // namespace troupe::lab
