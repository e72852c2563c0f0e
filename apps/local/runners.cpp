#include "apps/local/runners.hpp"

#include "actors/os/file_lock.hpp"
#include "apps/node/data_directory.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace troupe::apps {

namespace {

/// The process that holds the lock of `node`'s data directory. The process id in the lock
/// file may be that of a former holder; the current holder has the file open.
std::optional<actors::process> holder_of(const local_node& node) {
  if (!data_directory_locked(node.data_dir))
    return std::nullopt;
  const auto file = lock_file_of(node.data_dir);
  const auto number = actors::last_holder(file);
  auto result = number ? actors::process::open(*number) : std::nullopt;
  return result && result->has_open(file) ? std::move(result) : std::nullopt;
}

/// Whether `x` was started for `node`. Compares the last arguments only, because the path
/// of a script precedes them.
bool runs(const actors::running_process& x, const local_node& node) {
  const auto wanted = arguments_of(node);
  return x.arguments.size() >= wanted.size()
         && std::equal(wanted.rbegin(), wanted.rend(), x.arguments.rbegin());
}

/// Opens the process `x`. Returns nothing when its number belongs to another process now.
std::optional<actors::process> pin(const actors::running_process& x) {
  auto result = actors::process::open(x.number);
  return result && result->arguments() == x.arguments ? std::move(result) : std::nullopt;
}

pid_t runner_of(
  const local_node& node, const std::vector<actors::running_process>& running) {
  if (const auto holder = holder_of(node))
    return holder->number();
  const auto started = std::ranges::find_if(
    running, [&node](const actors::running_process& x) { return runs(x, node); });
  if (started != running.end())
    return started->number;
  // The lock's holder belongs to another user: only the number in the lock file is known.
  const auto locked = data_directory_locked(node.data_dir);
  return locked ? actors::last_holder(lock_file_of(node.data_dir)).value_or(0) : 0;
}

/// Whether the process has received SIGKILL. It keeps its locks until the system has ended it.
bool is_killed(pid_t number) {
  constexpr auto label = std::string_view{"ShdPnd:"};
  auto status = std::ifstream{"/proc/" + std::to_string(number) + "/status"};
  for (auto line = std::string{}; std::getline(status, line);)
    if (line.starts_with(label))
      return (std::stoull(line.substr(label.size()), nullptr, 16) >> (SIGKILL - 1) & 1)
             != 0;
  return false;
}

} // namespace

std::vector<pid_t> runners_of(const std::vector<local_node>& nodes) {
  using namespace std::chrono_literals;
  const auto deadline = std::chrono::steady_clock::now() + 10s; // It may wait for a disk.
  for (;;) {
    const auto running = actors::running_processes();
    auto result = std::vector<pid_t>{};
    for (const auto& node : nodes)
      result.push_back(runner_of(node, running));
    if (
      std::ranges::none_of(result, is_killed)
      || std::chrono::steady_clock::now() >= deadline)
      return result;
    std::this_thread::sleep_for(10ms);
  }
}

std::vector<node_process> processes_of(const std::vector<local_node>& nodes) {
  auto result = std::vector<node_process>{};
  auto add = [&result](std::size_t node, std::optional<actors::process> found) {
    const auto known
      = [&found](const node_process& x) { return x.what.number() == found->number(); };
    if (found && std::ranges::none_of(result, known))
      result.push_back({node, std::move(*found)});
  };
  const auto running = actors::running_processes();
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    add(i, holder_of(nodes[i]));
    for (const auto& x : running)
      if (runs(x, nodes[i]))
        add(i, pin(x));
  }
  return result;
}

} // namespace troupe::apps
