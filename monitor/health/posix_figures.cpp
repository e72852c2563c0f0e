#include "monitor/health/posix_figures.hpp"

#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <system_error>
#include <vector>

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::monitor {

namespace {

namespace fs = std::filesystem;

/// Ends early if the folder cannot be read: its files come and go.
template <class Visit>
void for_each_entry(const fs::path& folder, Visit visit) {
  auto failure = std::error_code{};
  for (auto i = fs::directory_iterator{folder, failure};
       !failure && i != fs::directory_iterator{}; i.increment(failure))
    visit(*i);
}

/// The fields of /proc/self/stat, at the numbers that proc(5) gives them. Empty on failure.
std::vector<double> process_fields() {
  constexpr auto last_used = std::size_t{24};
  auto file = std::ifstream{"/proc/self/stat"};
  auto line = std::string{};
  std::getline(file, line);
  // The second field is the program's name, which can contain anything.
  auto rest = std::istringstream{line.substr(line.rfind(')') + 1)};
  auto state = std::string{};
  rest >> state;
  auto result = std::vector<double>(4);
  for (auto x = 0.0; result.size() <= last_used && rest >> x;)
    result.push_back(x);
  return result.size() > last_used ? result : std::vector<double>{};
}

std::optional<double> boot_time_seconds() {
  auto file = std::ifstream{"/proc/stat"};
  auto result = 0.0;
  for (auto word = std::string{}; file >> word;)
    if (word == "btime" && file >> result)
      return result;
  return std::nullopt;
}

double open_descriptors() {
  // Since Linux 6.2 this is the size of the folder, which saves listing thousands of sockets.
  struct stat about {};
  if (::stat("/proc/self/fd", &about) == 0 && about.st_size > 0)
    return static_cast<double>(about.st_size);
  auto count = 0.0;
  for_each_entry("/proc/self/fd", [&](const fs::directory_entry&) { ++count; });
  return count;
}

} // namespace

metrics_snapshot process_metrics() {
  const auto fields = process_fields();
  if (fields.empty())
    return {};
  auto result = metrics_snapshot{};
  const auto add = [&](const std::string& name, const char* help, double value) {
    const auto kind
      = name.ends_with("_total") ? metric_kind::counter : metric_kind::gauge;
    result.push_back({"process_" + name, help, kind, {metric_sample{{}, value}}});
  };
  const auto ticks = static_cast<double>(::sysconf(_SC_CLK_TCK));
  add("cpu_seconds_total", "User and system time.", (fields[14] + fields[15]) / ticks);
  if (auto limit = rlimit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0)
    add("max_fds", "The limit of file descriptors.", static_cast<double>(limit.rlim_cur));
  add("open_fds", "Open file descriptors.", open_descriptors());
  add(
    "resident_memory_bytes", "Resident memory.",
    fields[24] * static_cast<double>(::sysconf(_SC_PAGESIZE)));
  static const auto booted = boot_time_seconds();
  if (booted)
    add(
      "start_time_seconds", "When the process has started, since 1970.",
      *booted + fields[22] / ticks);
  add("threads", "Threads of the process.", fields[20]);
  add("virtual_memory_bytes", "Virtual memory.", fields[23]);
  return result;
}

std::uint64_t database_bytes(const std::string& replica_folder) {
  auto result = std::uint64_t{0};
  for_each_entry(replica_folder, [&](const fs::directory_entry& folder) {
    if (folder.path().filename().string().starts_with("db-"))
      for_each_entry(folder.path(), [&](const fs::directory_entry& file) {
        auto failure = std::error_code{};
        const auto bytes = file.file_size(failure);
        result += failure ? 0 : bytes;
      });
  });
  return result;
}

} // namespace troupe::monitor
