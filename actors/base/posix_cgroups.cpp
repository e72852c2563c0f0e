// Source: cgroups(7) for /proc/self/cgroup, and proc(5) for /proc/self/mountinfo.
#include "actors/base/posix_cgroups.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <fstream>
#include <string>

namespace troupe {

namespace {

struct cgroup_mount {
  std::filesystem::path group; // In a container, it may be the container's own.
  std::filesystem::path folder;
};

bool lists_controller(std::string_view list, std::string_view controller) {
  const auto names = split(list, ',');
  return std::ranges::find(names, controller) != names.end();
}

/// The kernel writes blanks and backslashes, which the groups of systemd have, as `\134`.
std::string without_octal_escapes(std::string text) {
  for (auto at = text.find('\\'); at != std::string::npos && at + 3 < text.size();
       at = text.find('\\', at + 1)) {
    const auto digit = [&](std::size_t i) { return (text[at + i] - '0') & 7; };
    text.replace(at, 4, 1, static_cast<char>(digit(1) * 64 + digit(2) * 8 + digit(3)));
  }
  return text;
}

/// An empty `controller` means version 2.
std::vector<cgroup_mount>
cgroup_mounts(std::string_view controller, const std::filesystem::path& root) {
  auto result = std::vector<cgroup_mount>{};
  auto file = std::ifstream{root / "proc/self/mountinfo"};
  for (auto line = std::string{}; std::getline(file, line);) {
    // 4 and 5 are the root and the place of the mount. "-" precedes type, source and options.
    const auto fields = split(line, ' ');
    const auto dash = std::ranges::find(fields, "-");
    if (dash - fields.begin() < 6 || fields.end() - dash < 4)
      continue;
    if (
      controller.empty() ? dash[1] == "cgroup2"
                         : dash[1] == "cgroup" && lists_controller(dash[3], controller))
      result.push_back(
        {without_octal_escapes(fields[3]), without_octal_escapes(fields[4])});
  }
  if (result.empty()) // The usual place.
    result.push_back({"/", std::filesystem::path{"/sys/fs/cgroup"} / controller});
  return result;
}

} // namespace

std::vector<std::filesystem::path>
cgroup_folders(std::string_view controller, const std::filesystem::path& root) {
  auto result = std::vector<std::filesystem::path>{};
  auto file = std::ifstream{root / "proc/self/cgroup"};
  // A line is number:controllers:path. Version 2 names no controllers.
  for (auto line = std::string{}; std::getline(file, line);) {
    const auto fields = split(line, ':');
    if (
      fields.size() < 3
      || !(fields[1].empty() || lists_controller(fields[1], controller)))
      continue;
    const auto own
      = std::filesystem::path{line.substr(fields[0].size() + fields[1].size() + 2)};
    for (const auto& mount : cgroup_mounts(fields[1].empty() ? "" : controller, root)) {
      auto group = own.lexically_relative(mount.group);
      if (!group.empty() && *group.begin() == "..") // The mount shows other groups.
        continue;
      const auto top = root / mount.folder.relative_path();
      for (; !group.empty(); group = group.parent_path())
        result.push_back(top / group);
      result.push_back(top);
    }
  }
  return result;
}

} // namespace troupe
