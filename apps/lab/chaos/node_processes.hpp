/// Starts, kills and disturbs the nodes of the fault test `troupe chaos`: local processes on the
/// loopback interface. Each `node` parameter is an index into `nodes()`.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "actors/os/process.hpp"
#include "apps/lab/chaos/chaos_world.hpp"
#include "apps/lab/chaos/node_client.hpp"
#include "apps/lab/plan/node_usage.hpp"
#include "apps/local/options.hpp"
#include "apps/local/wait_ready.hpp"

#include <map>
#include <memory>
#include <thread>
#include <utility>

namespace troupe::lab {

/// Leaves a process little CPU time, as a quota does: it is stopped for a part of each 100 ms.
class starvation : public noncopyable {
public:
  /// Starts throttling `whom`. The destructor lets the process run freely again.
  starvation(actors::process whom, duration stopped)
      : whom_{std::move(whom)}, stopped_{stopped}, thread_{
                                                     [this](const std::stop_token& x) {
                                                       run(x);
                                                     }} {}
  ~starvation();

private:
  void run(const std::stop_token& stop);

  actors::process whom_;
  duration stopped_;
  std::jthread thread_; // Last: it uses the others.
};

/// Used by the thread that started the nodes. The nodes die when that thread ends, for any reason.
class node_processes final : public chaos_world {
public:
  /// Prepares the cluster in `directory`, and starts nothing. Without `fixed_ports` it
  /// takes the first free ports from `options.base_port` on. Fails with ec::in_use when
  /// ports are not free, or as `apps::cluster_directory::make`.
  [[nodiscard]] static expected<std::unique_ptr<node_processes>>
  make(const std::string& directory, apps::cluster_options options, bool fixed_ports);

  /// Kills the nodes that run.
  ~node_processes() override;

  /// Returns when all nodes are one cluster whose shards have masters. Fails with
  /// ec::deadline_exceeded or ec::wrong_state.
  [[nodiscard]] error wait_ready(duration timeout) const;

  /// The descriptors and memory that the node's process uses; none when it does not run.
  [[nodiscard]] std::optional<node_usage> usage(std::size_t node) const;

  [[nodiscard]] const std::vector<apps::local_node>& nodes() const override {
    return nodes_;
  }
  [[nodiscard]] error start(std::size_t node) override;
  [[nodiscard]] bool runs(std::size_t node) const override;
  [[nodiscard]] std::optional<std::string> ended_by_itself(std::size_t node) override;
  [[nodiscard]] error kill(std::size_t node) override;
  [[nodiscard]] error pause(std::size_t node) override;
  [[nodiscard]] error resume(std::size_t node) override;
  void starve(std::size_t node, duration stopped) override;
  void feed(std::size_t node) override { starving_.erase(node); }
  /// Data loss: truncate the write-ahead log, copy the data directory, go back to that copy.
  [[nodiscard]] error cut_log(std::size_t node, random_source& random) override;
  [[nodiscard]] error copy_data(std::size_t node) override;
  [[nodiscard]] error roll_back(std::size_t node) override;
  [[nodiscard]] error inject(std::size_t node, const apps::injected_fault& x) override;
  [[nodiscard]] error heal(std::size_t node) override;

private:
  node_processes(apps::cluster_options options, std::vector<apps::local_node> nodes)
      : options_{std::move(options)}, nodes_{std::move(nodes)} {}

  [[nodiscard]] apps::config_settings settings_of(const apps::local_node& node) const;
  [[nodiscard]] std::optional<actors::process> process_of(std::size_t node) const;
  [[nodiscard]] error connect(std::size_t node);

  apps::cluster_options options_;
  std::vector<apps::local_node> nodes_;
  std::map<std::size_t, apps::started_node> running_;
  std::map<std::size_t, std::unique_ptr<starvation>> starving_;
  node_client client_;
};

} // namespace troupe::lab
