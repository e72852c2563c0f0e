#include "actors/base/text.hpp"
#include "actors/os/posix_program.hpp"
#include "actors/os/read_text.hpp"
#include "apps/report/info.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <sys/utsname.h>

namespace troupe::apps::report {

namespace {

constexpr auto log_lines_max = std::size_t{2'000};
constexpr auto log_bytes_max = std::uintmax_t{2} * 1'024 * 1'024;

/// The rest of the first line that begins with `start`, or empty.
std::string line_after(const char* path, std::string_view start) {
  const auto text = actors::read_text("the file", path);
  for (const auto& line : split(text ? *text : std::string{}, '\n'))
    if (line.starts_with(start)) {
      const auto begin = line.find_first_not_of(" \t:\"", start.size());
      return begin == std::string::npos
               ? std::string{}
               : line.substr(begin, line.find('"', begin) - begin);
    }
  return {};
}

document log_of_text(const std::string& source, const expected<std::string>& text) {
  auto result = document::object();
  result["source"] = source;
  if (!text) {
    result["error"] = sentence_of(text.error());
    return result;
  }
  auto all = split(*text, '\n');
  std::erase(all, "");
  const auto count = std::min(all.size(), log_lines_max);
  auto lines = document::array();
  for (auto i = all.size() - count; i < all.size(); ++i)
    if (auto line = harmless_line(all[i]))
      lines.push_back(std::move(*line));
  result["omitted_lines"] = count - lines.size();
  result["lines"] = std::move(lines);
  return result;
}

expected<std::string> end_of_file(const std::string& path) {
  auto failure = std::error_code{};
  const auto size
    = std::filesystem::file_size(path, failure); // Fails for pipes, which could block.
  if (failure)
    return fail(ec::system, fmt::format("cannot read {}: {}", path, failure.message()));
  auto file = std::ifstream{path, std::ios::binary};
  if (!file)
    return fail(
      ec::system, fmt::format("cannot open {}; check its owner and mode", path));
  auto result = std::string(std::min(size, log_bytes_max), '\0');
  const auto skipped = size - result.size();
  file.seekg(static_cast<std::streamoff>(skipped));
  file.read(result.data(), static_cast<std::streamsize>(result.size()));
  result.resize(static_cast<std::size_t>(file.gcount()));
  if (skipped > 0) // The rest of a line could look like a whole one.
    result.erase(0, result.find('\n'));
  return result;
}

} // namespace

document info_of_machine() {
  auto result = document::object();
  result["system"] = line_after("/etc/os-release", "PRETTY_NAME=");
  if (auto names = utsname{}; ::uname(&names) == 0)
    result["kernel"]
      = fmt::format("{} {} {}", names.sysname, names.release, names.machine);
  result["processor"] = line_after("/proc/cpuinfo", "model name");
  result["cores"] = std::thread::hardware_concurrency();
  result["load"] = line_after("/proc/loadavg", "");
  result["memory"] = line_after("/proc/meminfo", "MemTotal");
  result["memory_available"] = line_after("/proc/meminfo", "MemAvailable");
  return result;
}

document log_of_file(const std::string& path) {
  return log_of_text(path, end_of_file(path));
}

document log_of_unit(const std::string& unit, std::chrono::nanoseconds deadline) {
  auto start = actors::program_start{
    {"journalctl", "--unit=" + unit, "--output=cat", "--no-pager",
     fmt::format("--lines={}", log_lines_max)}};
  return log_of_text(
    "journalctl --unit=" + unit, actors::run_program(std::move(start), {}, deadline));
}

} // namespace troupe::apps::report
