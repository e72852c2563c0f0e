#include "router/jobs/posix_time_zones.hpp"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <system_error>

#include <fmt/format.h>

namespace troupe::jobs {

namespace {

constexpr auto folder = "/usr/share/zoneinfo/";

/// Whether it can only name a file in the folder.
bool is_name(const std::string& x) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
           || c == '/' || c == '_' || c == '-' || c == '+';
  };
  return !x.starts_with('/') && std::ranges::all_of(x, is_allowed);
}

/// One spelling for each zone, so that users cannot fill the memory with spellings.
std::string plain_name(std::string x) {
  const auto both_slashes = [](char a, char b) { return a == '/' && b == '/'; };
  x.erase(std::unique(x.begin(), x.end(), both_slashes), x.end());
  // These files are the same zones for clocks that count leap seconds. Ours do not, and cctz
  // refuses the files.
  constexpr auto with_leap_seconds = std::string_view{"right/"};
  if (x.starts_with(with_leap_seconds) && x != with_leap_seconds)
    x.erase(0, with_leap_seconds.size());
  return x;
}

/// The file of a zone, without links. Empty if there is none.
std::string zone_file_of(const std::string& name) {
  if (!is_name(name))
    return {};
  auto trouble = std::error_code{};
  const auto path = std::filesystem::canonical(folder + name, trouble);
  return !trouble && std::filesystem::is_regular_file(path, trouble) ? path.string() : "";
}

} // namespace

expected<time_zone> read_time_zone(const std::string& path) {
  auto rules = cctz::time_zone{};
  if (!cctz::load_time_zone(path, &rules))
    return fail(ec::corrupt, fmt::format("{}: this is no time zone file", path));
  return time_zone{rules};
}

expected<time_zone_ptr> time_zones::find(const std::string& name) {
  const auto plain = plain_name(name);
  if (const auto found = known_.find(plain); found != known_.end())
    return found->second;
  auto result = time_zone{};
  if (!name.empty() && name != "UTC") {
    const auto file = zone_file_of(plain);
    if (file.empty())
      return fail(
        ec::not_found,
        "this node knows no time zone '" + name
          + "'; write it like Europe/Berlin, and install the package tzdata on all "
            "nodes");
    const auto read = read_time_zone(file);
    if (!read)
      return read.error();
    result = *read;
  }
  return known_.emplace(plain, std::make_shared<time_zone>(result)).first->second;
}

} // namespace troupe::jobs
