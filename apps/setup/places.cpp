#include "apps/setup/places.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include <pwd.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

bool is_present(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

std::optional<file_owner> user_of_unit(const std::string& program) {
  constexpr auto folders = std::array{
    "/etc/systemd/system/", "/usr/local/lib/systemd/system/", "/usr/lib/systemd/system/",
    "/lib/systemd/system/"};
  const auto has_unit
    = [&program](const char* x) { return is_present(x + program + ".service"); };
  // sd_booted(3) looks for this folder.
  if (
    ::geteuid() != 0 || !is_present("/run/systemd/system/")
    || std::ranges::none_of(folders, has_unit))
    return std::nullopt;
  const auto* user = ::getpwnam(program.c_str());
  return user == nullptr ? std::nullopt
                         : std::optional{file_owner{user->pw_uid, user->pw_gid}};
}

/// Empty unless it is an absolute path, as the XDG Base Directory Specification demands.
std::string folder_in(const char* variable) {
  const auto* text = std::getenv(variable);
  return text != nullptr && text[0] == '/' ? text : "";
}

std::string users_folder(const char* variable, const char* in_home) {
  if (auto named = folder_in(variable); !named.empty())
    return named;
  if (const auto home = folder_in("HOME"); !home.empty())
    return home + in_home;
  const auto* user = ::getpwuid(::geteuid());
  return user != nullptr && user->pw_dir[0] == '/' ? std::string{user->pw_dir} + in_home
                                                   : "";
}

} // namespace

expected<node_places> find_places(const std::string& program, const std::string& dir) {
  if (!dir.empty()) {
    auto failure = std::error_code{};
    const auto whole = std::filesystem::absolute(dir, failure).string();
    if (failure)
      return fail(ec::invalid_argument, "--dir: " + failure.message());
    return node_places{program, whole, whole + "/data", whole + "/node.log"};
  }
  if (const auto user = user_of_unit(program))
    return node_places{program, "/etc/" + program, "/var/lib/" + program, {}, user};
  const auto config = users_folder("XDG_CONFIG_HOME", "/.config");
  const auto state = users_folder("XDG_STATE_HOME", "/.local/state");
  if (config.empty() || state.empty())
    return fail(
      ec::invalid_argument,
      "this user has no home; set HOME, or name a folder with --dir");
  const auto own = state + "/" + program;
  return node_places{program, config + "/" + program, own + "/data", own + "/node.log"};
}

} // namespace troupe::apps
