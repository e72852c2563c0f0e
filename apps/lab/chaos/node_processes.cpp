#include "apps/lab/chaos/node_processes.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/os/posix_disk.hpp"
#include "apps/lab/plan/log_damage.hpp"
#include "apps/local/cluster_directory.hpp"
#include "apps/local/processes.hpp"
#include "storage/shards/messages.hpp"

#include <chrono>
#include <csignal>
#include <filesystem>
#include <limits>
#include <system_error>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto look_again = 5ms;
constexpr auto start_deadline = 5s; // Until then, a new process need not answer.
constexpr auto election_time = 3s;
constexpr auto stop_time = 100ms; // For all threads of a process to stand still.

/// From util-linux. The kernel kills the node when this thread ends, however it ends.
const auto until_we_end
  = std::vector<std::string>{"/usr/bin/setpriv", "--pdeathsig", "KILL"};

error check_ports(const std::vector<apps::local_node>& nodes) {
  for (const auto& node : nodes)
    if (auto failure = apps::check_ports_free(node))
      return failure;
  return {};
}

std::string copy_path_of(const apps::local_node& node) {
  return node.data_dir + ".earlier";
}

error data_failure(const apps::local_node& node, const std::error_code& reason) {
  return reason ? fail(ec::system, fmt::format("{}: {}", node.data_dir, reason.message()))
                : error{};
}

/// Moves `options.base_port` to the first free ports.
error find_ports(apps::cluster_options& options) {
  constexpr auto ports_of_a_cluster = std::uint32_t{300}; // Three kinds, a hundred apart.
  constexpr auto port_max = std::uint32_t{std::numeric_limits<std::uint16_t>::max()};
  auto failure = error{};
  for (auto base = std::uint32_t{options.base_port};
       base + ports_of_a_cluster <= port_max; base += ports_of_a_cluster) {
    options.base_port = static_cast<std::uint16_t>(base);
    failure = check_ports(apps::layout_of("", options));
    if (!failure)
      return {};
  }
  return fail(ec::in_use, "no ports are free for a cluster: " + sentence_of(failure));
}

} // namespace

starvation::~starvation() {
  thread_.request_stop();
  thread_.join();
}

void starvation::run(const std::stop_token& stop) {
  // Signals to a process that has ended have no effect.
  while (!stop.stop_requested()) {
    static_cast<void>(whom_.signal(SIGSTOP));
    std::this_thread::sleep_for(stopped_);
    static_cast<void>(whom_.signal(SIGCONT));
    std::this_thread::sleep_for(apps::starve_period - stopped_);
  }
}

expected<std::unique_ptr<node_processes>> node_processes::make(
  const std::string& directory, apps::cluster_options options, bool fixed_ports) {
  if (!fixed_ports)
    if (auto failure = find_ports(options))
      return failure;
  const auto held = apps::cluster_directory::make(directory);
  if (!held)
    return held.error();
  auto nodes = apps::layout_of(held->path(), options);
  if (auto failure = first_error({check_ports(nodes), held->remember(options)}))
    return failure;
  auto result = std::unique_ptr<node_processes>{
    new node_processes{std::move(options), std::move(nodes)}};
  for (const auto& node : result->nodes_)
    if (auto failure = held->prepare(node, result->settings_of(node)))
      return failure;
  return result;
}

node_processes::~node_processes() {
  while (!running_.empty())
    if (kill(running_.begin()->first))
      running_.erase(running_.begin()); // The kernel kills it when this process ends.
}

apps::config_settings node_processes::settings_of(const apps::local_node& node) const {
  auto result = apps::settings_of(node, nodes_, options_);
  const auto* longest = apps::find_key("node.inject_max");
  TROUPE_ASSERT(longest != nullptr);
  result.put(*longest, "24 h", "chaos"); // The scenario says when a fault ends.
  return result;
}

error node_processes::start(std::size_t node) {
  if (runs(node))
    return {};
  const auto& what = nodes_[node];
  auto started
    = apps::start_node(what, settings_of(what), options_.program, until_we_end);
  if (!started)
    return started.error();
  running_[node] = std::move(*started);
  return {};
}

error node_processes::wait_ready(duration timeout) const {
  auto started = std::vector<apps::started_node>{};
  for (const auto& [node, x] : running_)
    started.push_back(x);
  return apps::wait_ready(nodes_, started, options_.shard_count, timeout);
}

std::optional<actors::process> node_processes::process_of(std::size_t node) const {
  const auto* found = find_or_null(running_, node);
  return found == nullptr ? std::nullopt : actors::process::open(found->process);
}

bool node_processes::runs(std::size_t node) const { return process_of(node).has_value(); }

std::optional<std::string> node_processes::ended_by_itself(std::size_t node) {
  const auto found = running_.find(node);
  if (found == running_.end() || runs(node))
    return std::nullopt;
  auto result = actors::how_ended(found->second.process);
  running_.erase(found);
  return result;
}

error node_processes::kill(std::size_t node) {
  const auto found = running_.find(node);
  if (found == running_.end())
    return {};
  if (const auto running = process_of(node)) {
    if (auto failure = running->kill())
      return failure;
    while (running->alive())
      std::this_thread::sleep_for(look_again);
  }
  static_cast<void>(actors::how_ended(found->second.process)); // Reaps it; how is known.
  running_.erase(found);
  return {};
}

error node_processes::pause(std::size_t node) {
  const auto running = process_of(node);
  return running ? running->signal(SIGSTOP) : error{};
}

error node_processes::resume(std::size_t node) {
  const auto running = process_of(node);
  return running ? running->signal(SIGCONT) : error{};
}

void node_processes::starve(std::size_t node, duration stopped) {
  if (auto running = process_of(node))
    starving_[node] = std::make_unique<starvation>(std::move(*running), stopped);
}

error node_processes::cut_log(std::size_t node, random_source& random) {
  auto files = actors::posix_disk{nodes_[node].data_dir};
  return cut_log_end(files, storage::log_directory, log_cut::shorter, random)
           ? error{}
           : fail(
             ec::system, fmt::format("the log of {} cannot be cut", nodes_[node].name));
}

error node_processes::copy_data(std::size_t node) {
  if (auto failure = pause(node))
    return failure;
  std::this_thread::sleep_for(stop_time);
  auto reason = std::error_code{};
  std::filesystem::copy(
    nodes_[node].data_dir, copy_path_of(nodes_[node]),
    std::filesystem::copy_options::recursive, reason);
  return first_error({resume(node), data_failure(nodes_[node], reason)});
}

error node_processes::roll_back(std::size_t node) {
  if (auto failure = kill(node))
    return failure;
  const auto& what = nodes_[node];
  auto reason = std::error_code{};
  std::filesystem::remove_all(what.data_dir, reason);
  if (!reason)
    std::filesystem::rename(copy_path_of(what), what.data_dir, reason);
  std::this_thread::sleep_for(election_time);
  return data_failure(what, reason);
}

error node_processes::connect(std::size_t node) {
  const auto until = std::chrono::steady_clock::now() + start_deadline;
  for (;;) {
    auto failure = client_.connect(nodes_[node]);
    if (!failure || !runs(node) || std::chrono::steady_clock::now() >= until)
      return failure;
    std::this_thread::sleep_for(look_again);
  }
}

error node_processes::inject(std::size_t node, const apps::injected_fault& x) {
  auto failure = connect(node);
  return failure ? failure : client_.inject(x);
}

error node_processes::heal(std::size_t node) {
  auto failure = connect(node);
  return failure ? failure : client_.heal();
}

std::optional<node_usage> node_processes::usage(std::size_t node) const {
  const auto* found = find_or_null(running_, node);
  return found == nullptr ? std::nullopt : usage_of(found->process);
}

} // namespace troupe::lab
