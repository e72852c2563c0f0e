#include "apps/lab/chaos/run_folder.hpp"

#include <chrono>
#include <filesystem>
#include <system_error>

#include <unistd.h>

namespace troupe::lab {

namespace {

namespace fs = std::filesystem;

error failed(const std::string& what, const std::error_code& problem) {
  return fail(ec::system, "cannot " + what + ": " + problem.message());
}

} // namespace

expected<run_folder> run_folder::make(
  const std::string& directory, const std::string& name, std::uint64_t seed) {
  auto problem = std::error_code{};
  const auto whole = fs::absolute(directory, problem).lexically_normal();
  if (!problem)
    fs::create_directories(whole, problem);
  if (problem)
    return failed("use " + directory, problem);
  auto lock
    = actors::file_lock::take((whole / "LOCK").string(), std::chrono::milliseconds{100});
  if (!lock)
    return fail(
      code_of(lock.error()), "cannot use " + whole.string() + ": "
                               + sentence_of(lock.error())
                               + "; name another directory with --dir");
  const auto first = (whole / name).string() + "-" + std::to_string(seed);
  auto path = first;
  for (auto number = 2; !fs::create_directory(path, problem) && !problem; ++number)
    path = first + "." + std::to_string(number);
  if (!problem)
    fs::create_directory(path + "/histories", problem);
  if (problem)
    return failed("make " + path, problem);
  return run_folder{path, std::move(*lock)};
}

error run_folder::remove() const {
  auto problem = std::error_code{};
  fs::remove_all(path_, problem);
  return problem ? failed("remove " + path_, problem) : error{};
}

std::string default_chaos_directory() {
  auto problem = std::error_code{};
  const auto temporary = fs::temp_directory_path(problem);
  return (problem ? fs::path{"/tmp"} : temporary)
         / ("troupe-chaos-" + std::to_string(::getuid()));
}

} // namespace troupe::lab
