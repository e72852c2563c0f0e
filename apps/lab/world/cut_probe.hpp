/// Simulation check: takes backups all the time, also two at once, and checks that each is one cut.
///
/// Several writers keep a *chain* each: they write one link after the previous one is acknowledged,
/// to one shard after the other. A cut must have a prefix of each chain, with at least the links that
/// were acknowledged before the cut began. Writers hurry when a cut begins, and are slow otherwise.
#pragma once

#include "apps/lab/world/backup_client.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace troupe::lab {

class cut_probe {
public:
  cut_probe(backup_environment in, random_source random)
      : client_{std::move(in), random} {}

  /// Starts writes and cuts, which continue until `stop`.
  void start();
  void stop() { stopped_ = true; }

  /// Whether all requests have ended.
  [[nodiscard]] bool idle() const;
  [[nodiscard]] std::uint64_t checked_count() const { return checked_count_; }

private:
  struct chain {
    std::size_t acknowledged = 0; // Also the number of the next link.
    std::size_t due = 0;          // The links to write without a pause.
    bool is_writing = false;
  };

  using chain_set = std::array<chain, 3>;

  void later(duration pause, std::function<void()> step) const;
  void write_slowly();
  void ask_for_links(std::size_t count);
  void extend(std::size_t writer);
  void cut_later(duration pause_max);
  void judge(const cluster_cut& x, const chain_set& before);

  backup_client client_;
  chain_set chains_{};
  std::size_t running_cut_count_ = 0;
  std::uint64_t checked_count_ = 0;
  bool stopped_ = false;
};

} // namespace troupe::lab
