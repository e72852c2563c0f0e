#include "actors/os/read_text.hpp"

#include "actors/os/system_error.hpp"

#include <cerrno>
#include <fstream>
#include <sstream>

namespace troupe::apps {

expected<std::string> read_text(const std::string& what, const std::string& path) {
  errno = 0;
  auto file = std::ifstream{path, std::ios::binary};
  auto text = std::ostringstream{};
  // Opening a directory succeeds; only reading it fails.
  if (file && file.peek() != std::ifstream::traits_type::eof())
    text << file.rdbuf();
  if (!file.is_open() || file.bad() || text.bad())
    return system_error("cannot read " + what + " " + path, errno);
  return text.str();
}

} // namespace troupe::apps
