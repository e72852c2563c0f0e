#include "actors/base/text.hpp"
#include "apps/front/commands.hpp"
#include "router/front/import/translate.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>

#include <fmt/format.h>
#include <glob.h>

namespace troupe::apps::front {

namespace nginx = router::front::nginx;

namespace {

constexpr auto file_bytes_max = std::size_t{16} << 20;
constexpr auto routes_bytes_max = std::size_t{1} << 20; // Of `front set`.

/// Takes the bytes as they are, because comments can have any encoding.
expected<std::string> read_bytes(std::istream& from, const std::string& name) {
  auto result = std::string{};
  auto piece = std::array<char, 4096>{};
  while (from && result.size() <= file_bytes_max) {
    from.read(piece.data(), piece.size());
    result.append(piece.data(), static_cast<std::size_t>(from.gcount()));
  }
  if (result.size() > file_bytes_max)
    return fail(ec::too_large, name + " has more than 16 MiB");
  if (!from.eof())
    return fail(
      ec::not_found, fmt::format("cannot read {}: {}", name, std::strerror(errno)));
  return result;
}

expected<std::string> read_path(const std::string& path) {
  auto file = std::ifstream{path, std::ios::binary};
  return read_bytes(file, path);
}

/// A pipe or a device could block for ever.
expected<std::string> read_included(const std::string& path) {
  auto ignored = std::error_code{}; // Reading tells the cause.
  if (std::filesystem::is_other(path, ignored))
    return fail(ec::invalid_argument, path + " is no ordinary file");
  return read_path(path);
}

bool means_absence(int code) { return code == ENOENT || code == ENOTDIR; }

expected<std::vector<std::string>> paths_of_pattern(const std::string& pattern) {
  auto found = glob_t{};
  auto result = std::vector<std::string>{};
  const auto stops = [](const char*, int code) { return means_absence(code) ? 0 : 1; };
  // glob hides the errors of the parts after the last wildcard, so they are added here.
  const auto end
    = std::min(pattern.find('/', pattern.find_last_of("*?[]")), pattern.size());
  const auto status = ::glob(pattern.substr(0, end).c_str(), 0, stops, &found);
  if (status == 0)
    result.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  if (status != 0 && status != GLOB_NOMATCH)
    return fail(ec::system, "cannot list the folders of " + pattern);
  for (auto& x : result)
    x += pattern.substr(end);
  std::erase_if(result, [](const std::string& x) {
    auto failure = std::error_code{}; // Reading tells all others.
    return !std::filesystem::exists(std::filesystem::symlink_status(x, failure))
           && means_absence(failure.value());
  });
  std::ranges::sort(result);
  return result;
}

bool path_exists(const std::string& path) {
  auto ignored = std::error_code{};
  return std::filesystem::exists(path, ignored);
}

/// Returns the number of refusals.
std::size_t print_verdicts(const nginx::translation& x) {
  using kind = nginx::verdict_kind;
  auto text = std::string{};
  for (const auto& verdict : x.verdicts)
    text += to_string(verdict) + '\n';
  for (const auto difference : x.general_differences)
    text += fmt::format("always: differs: {}\n", difference);
  const auto count = [&](kind wanted) {
    return static_cast<std::size_t>(
      std::ranges::count(x.verdicts, wanted, &nginx::verdict::kind));
  };
  std::cerr << text
            << fmt::format(
                 "{} directives: {} kept, {} not needed, {} differ, {} refused\n",
                 x.verdicts.size(), count(kind::kept), count(kind::not_needed),
                 count(kind::differs), count(kind::refused));
  return count(kind::refused);
}

} // namespace

expected<int> import_file(const import_options& x) {
  if (x.file.empty())
    return fail(ec::invalid_argument, "name the file, such as /etc/nginx/nginx.conf");
  const auto text = x.file == "-" ? read_bytes(std::cin, "the input") : read_path(x.file);
  if (!text)
    return text.error();
  auto ignored = std::error_code{}; // Paths stay relative without a current folder.
  const auto options = nginx::import_options{
    .files = {read_included, paths_of_pattern},
    .prefix = (std::filesystem::current_path(ignored) / x.prefix).string(),
    .exists = path_exists};
  const auto path
    = std::filesystem::current_path(ignored) / (x.file == "-" ? "input" : x.file);
  const auto result = nginx::translate(*text, path.string(), options);
  if (!result)
    return result.error();
  const auto is_refused = print_verdicts(*result) > 0;
  if (is_refused && !x.is_partial) {
    std::cerr << "No routes are printed. With --partial, the refused parts answer 503.\n";
    return EXIT_FAILURE;
  }
  if (!has_substring(result->routes, "\n[[sites]]"))
    return fail(
      ec::not_found, x.file + " has no server for HTTP, so there are no routes");
  if (result->routes.size() > routes_bytes_max)
    std::cerr
      << "The routes have more than the 1 MiB that 'front set' takes. Name their file "
         "in front.routes on each node.\n";
  if (!(std::cout << result->routes << std::flush))
    return fail(ec::system, "cannot write to the standard output");
  return is_refused ? EXIT_FAILURE : EXIT_SUCCESS;
}

} // namespace troupe::apps::front
