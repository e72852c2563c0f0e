/// Carries the requests of a simulated Redis connection to the shards as the port does it: through
/// a `call_order`. It also refuses and loses some of them, as a full or broken link would.
/// In a run with a focus, it also holds a write back until a later one is done. No master may
/// execute that write any more. Nor may it execute a later write while the client still waits.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/world/machine.hpp"
#include "router/data/call_order.hpp"
#include "router/redis/port/pipeline.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::lab {

class ordered_client final : public router::data_sink,
                             public std::enable_shared_from_this<ordered_client> {
public:
  using receiver = std::function<void(std::uint64_t ticket, router::data_outcome)>;

  /// Use it through a `shared_ptr`. @pre `data_connection::accepts(to)`.
  ordered_client(
    const probe_environment& in, machine& to, duration deadline, random_source random);

  /// Sends the requests in `out`. `done` gets all outcomes from now on, in later events.
  void send(
    router::redis::pipeline_output& out, const router::redis::resp_pipeline& from,
    receiver done);

  /// Whether the process that it was opened to still runs.
  [[nodiscard]] bool is_open() const {
    return !is_closed_ && to_->up() && to_->life_count() == life_;
  }
  void close();

  void take(shard_id from, std::vector<storage::data_answer> answers) override;
  void lost(const node_id& node) override;

private:
  /// Calls `event` after `delay` if the connection is still open, and performs its output.
  void later(duration delay, std::function<void()> event);
  void perform();
  void forward(router::data_calls::dispatch x);
  [[nodiscard]] bool holds_back(const storage::data_request& x);
  void release_if_overtaken(const router::data_calls::ending& x);
  void check_not_overtaken(const storage::data_answer& x) const;
  [[nodiscard]] time_point now() const;

  virtual_engine* engine_;
  std::function<void(const std::string&)> violated_;
  std::shared_ptr<router::data_sink> late_answers_;
  machine* to_;
  std::uint64_t life_;
  random_source random_;
  router::redis::resp_port_config config_;
  router::data_calls calls_;
  router::data_calls::output out_;
  router::call_order order_;
  receiver done_;
  std::set<std::uint64_t> sent_writes_; // Their numbers.
  // The request ids of all attempts of the writes that have not ended, by their numbers.
  std::map<std::uint64_t, std::set<std::uint64_t>> open_writes_;
  std::optional<storage::data_request> held_back_;
  bool is_ticking_ = false;
  bool is_closed_ = false;
};

} // namespace troupe::lab
