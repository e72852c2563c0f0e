#include "apps/node/load_config.hpp"

#include "apps/node/config_environment.hpp"
#include "apps/node/config_file.hpp"
#include "apps/node/config_keys.hpp"
#include "apps/node/node_config.hpp"

#include <array>

#include <unistd.h>

namespace troupe::apps {

expected<config_set> load_config(const config_sources& sources) {
  auto settings = config_settings{};
  if (!sources.file.empty()) {
    auto file = read_config_file(sources.file);
    if (!file)
      return file.error();
    settings.override_with(*file);
  }
  auto environment = read_environment(sources.environment);
  if (!environment)
    return environment.error();
  settings.override_with(*environment);
  settings.override_with(sources.flags);

  auto result = config_set{};
  if (auto failure = settings.apply_to(result))
    return failure;
  complete(result, sources.host_name);
  if (const auto failure = validate(result))
    return settings.locate(failure);
  return result;
}

std::string host_name() {
  // POSIX limits the name to 255 bytes. A truncated name may lack the terminating zero.
  auto buffer = std::array<char, 256>{};
  if (::gethostname(buffer.data(), buffer.size() - 1) != 0)
    return {};
  return buffer.data();
}

} // namespace troupe::apps
