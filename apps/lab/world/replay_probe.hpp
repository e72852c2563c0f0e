/// A check in simulations: it replays lost records all the time, as an eager operator would, while
/// the other probes and the workload check their promises. To have records that can be replayed, it
/// writes keys with `ack = "async"`. Later it deletes or overwrites some of them, and no replay may
/// undo that. In the end, each of the others is stored, or saved in some `lost+found`.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/plan/fault_plan.hpp"
#include "apps/lab/world/machine.hpp"
#include "router/data/data_client_actor.hpp"
#include "storage/model/record.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::lab {

class replay_probe {
public:
  /// @param is_dense whether it is in the run's focus. It then writes more, and through masters.
  replay_probe(probe_environment in, random_source random, bool is_dense)
      : in_{std::move(in)}, random_{random}, is_dense_{is_dense} {}

  /// Starts writes and replays, which continue until `stop`. A dense probe also writes a burst
  /// when `plan` isolates a node.
  void start(const fault_plan& plan);
  void stop() { stopped_ = true; }

  /// Reads the keys once more, because the answer to a replay may have been lost.
  void check();
  [[nodiscard]] bool checked() const { return last_read_count_ == 0; }

  [[nodiscard]] std::uint64_t written_count() const { return written_count_; }
  [[nodiscard]] std::uint64_t judged_count() const { return judged_count_; }

private:
  using fetched_rows = std::vector<std::optional<storage::row>>;

  void later(duration pause, std::function<void()> step);
  [[nodiscard]] std::uint32_t set_count() const;
  void weaken_databases();
  [[nodiscard]] router::data_client_actor any_own_client(bool prefers_master);
  void put_regularly();
  void put();
  void replace(const storage::row_place& at);
  void write(
    const storage::row_place& at, std::optional<storage::row> value,
    storage::ack_mode mode, const std::function<void()>& acknowledged);
  void replay();
  void check_replaced();
  void check_kept();
  void fetch(
    const router::data_client_actor& through, const router::data_read_request& what,
    const std::function<void(const fetched_rows&)>& judge);

  probe_environment in_;
  random_source random_;
  bool is_dense_;
  /// By machine and life. The handles are weak, because they outlive the actors.
  std::map<std::pair<std::size_t, std::uint64_t>, caf::actor_addr> clients_;
  std::uint32_t put_count_ = 0;
  std::uint32_t database_turn_ = 0;
  /// By slot and key: what a majority has replaced the value with. None: it is deleted.
  std::map<slot, std::map<std::string, std::optional<std::string>>> replaced_;
  std::map<slot, std::vector<std::string>> kept_; // Acknowledged, and never replaced.
  std::uint64_t written_count_ = 0;
  std::uint64_t judged_count_ = 0;    // Of the keys in `kept_`.
  std::uint64_t last_read_count_ = 0; // Reads of `check` that are under way.
  bool keeps_replicas_ = false;
  bool is_weakened_ = false;
  bool stopped_ = false;
};

} // namespace troupe::lab
