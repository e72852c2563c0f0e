#include "apps/local/processes.hpp"

#include "actors/base/assert.hpp"
#include "actors/os/file_lock.hpp"
#include "actors/os/system_error.hpp"
#include "apps/node/data_directory.hpp"
#include "apps/node/load_config.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

/// Our environment without the variables for the keys in `settings`. With a
/// TROUPE_NODE_NAME from the caller, for example, all nodes would have the same name.
std::vector<std::string> environment_without(const config_settings& settings) {
  auto result = process_environment();
  std::erase_if(result, [&settings](const std::string& entry) {
    const auto name = std::string_view{entry}.substr(0, entry.find('='));
    return std::ranges::any_of(keys_and_aliases(), [&](const config_key& x) {
      return settings.find(x.main_name()) != nullptr && x.variable() == name;
    });
  });
  return result;
}

/// Returns 0 when the file does not exist.
std::uint64_t size_of(const std::string& path) {
  auto problem = std::error_code{};
  const auto result = std::filesystem::file_size(path, problem);
  return problem ? 0 : result;
}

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

sockaddr_in native(const actors::address& x) {
  auto result = sockaddr_in{};
  result.sin_family = AF_INET;
  result.sin_port = htons(x.port);
  const auto read = ::inet_pton(AF_INET, x.host.c_str(), &result.sin_addr);
  TROUPE_ASSERT(read == 1);
  return result;
}

/// Returns 0 or the value of errno. Sets SO_REUSEADDR as the node's listeners do, so old
/// connections in the state TIME_WAIT do not matter.
int try_bind(int descriptor, const actors::address& x) {
  const auto yes = 1;
  const auto place = native(x);
  if (::setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)) != 0)
    return errno;
  if (::bind(descriptor, reinterpret_cast<const sockaddr*>(&place), sizeof(place)) != 0)
    return errno;
  return ::listen(descriptor, 1) == 0 ? 0 : errno;
}

} // namespace

expected<started_node> start_node(
  const local_node& node, const config_settings& settings, const std::string& program,
  const std::vector<std::string>& wrapper) {
  auto command = wrapper;
  command.push_back(program);
  const auto own = arguments_of(node);
  command.insert(command.end(), own.begin(), own.end());
  auto result = started_node{node, 0, size_of(node.log_file)};
  auto environment = environment_without(settings);
  environment.push_back(
    std::string{standalone_port_variable} + "=" + std::to_string(node.standalone_port));
  const auto number = actors::start_detached(
    {command.front(),
     {command.begin() + 1, command.end()},
     std::move(environment),
     node.folder,
     node.log_file});
  if (!number)
    return number.error();
  result.process = *number;
  return result;
}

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

error check_port_free(const actors::address& x) {
  const auto descriptor = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0)
    return actors::system_error("socket", errno);
  const auto failure = try_bind(descriptor, x);
  static_cast<void>(::close(descriptor)); // No data was sent.
  return failure == 0 ? error{} : actors::system_error("bind " + to_string(x), failure);
}

error check_ports_free(const local_node& node) {
  const auto ports = std::array{
    std::pair{"link", node.link}, std::pair{"resp", node.resp},
    std::pair{"http", node.http}};
  for (const auto& [use, place] : ports)
    if (const auto failure = check_port_free(place))
      return fail(
        code_of(failure),
        node.name + " cannot have " + to_string(place) + " as its " + use
          + " port: " + sentence_of(failure)
          + "; end what uses it, or choose other ports with --base-port for a new --dir");
  return {};
}

} // namespace troupe::apps
