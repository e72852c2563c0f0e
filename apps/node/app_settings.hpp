/// The settings of apps: the sections `[app.NAME]` of troupe.toml.
///
/// An app names them only when it reads them. So the node accepts any name and any value.
#pragma once

#include "actors/base/containers.hpp"

#include <map>
#include <string>

namespace troupe::apps {

struct app_settings {
  using values = std::map<std::string, std::string>;

  /// By the name of the app. Values are written as those of other settings.
  std::map<std::string, values> apps{};

  [[nodiscard]] values of(const std::string& app) const { return find_or(apps, app); }
};

} // namespace troupe::apps
