/// The actor that stores its node's metrics as time series in the shards, once a minute. What it
/// cannot write before shutdown goes to a local file, and is written after the next start.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/random.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "cluster/founding/identity_store.hpp"
#include "monitor/series/recorder.hpp"
#include "monitor/series/series_config.hpp"
#include "monitor/series/writer.hpp"
#include "router/data/data_client_actor.hpp"
#include "storage/shards/messages.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::monitor {

/// Sent at shutdown, after the node has finished its service calls.
struct finish_series {};

using series_actor = caf::typed_actor<
  // Writes the running minute, which is the last one. Answers when it is in the shards or in
  // the file, soon after `metrics.finish_max` at the latest. Only the lifecycle sends it.
  caf::replies_to<finish_series>::with<caf::ok_atom>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// State that survives a restart of the actor, which would otherwise count all events twice.
struct series_memory {
  std::optional<series_recorder> recorder;
  std::optional<series_writer> writer;
  bool has_file = false; ///< The file of unwritten minutes may exist.
};

/// The actor's dependencies.
struct series_environment {
  const actors::actor_context* context = nullptr;
  troupe::disk* disk = nullptr;
  cluster::stored_identity self;
  router::data_client_actor data; ///< Reads and writes rows in the shards.
  storage::shards_actor shards;   ///< Reports the replication lag.
  series_config config;
  process_usage (*usage)() = nullptr; ///< Null in simulations.
  mutable series_memory memory{};
};

class series_state {
public:
  static inline constexpr const char* name = "series";
  using pointer = series_actor::stateful_pointer<series_state>;

  explicit series_state(pointer self) : self_{self} {}
  void start(const series_environment* environment, random_source random);

  caf::result<caf::ok_atom> finish();
  void tick(std::uint64_t number); ///< Ends a minute and writes, if due.

private:
  void load();
  void count_dropped(std::uint64_t minutes);
  void record(const recorded_minute& x, bool last);
  void write_more();
  void answered(const expected<router::data_reply>& reply);
  void plan();
  void end();
  [[nodiscard]] time_point now() const { return environment_->context->clock->now(); }
  void measure_lags();
  [[nodiscard]] node_load load_of_node() const;

  pointer self_;
  const series_environment* environment_ = nullptr;
  std::optional<random_source> random_;
  series_recorder* recorder_ = nullptr;
  series_writer* writer_ = nullptr;
  std::array<counter*, 2> dropped_{};
  std::map<std::string, std::uint64_t> lags_; // As of the beginning of the minute.
  actors::wake_timer alarm_;
  time_point write_at_; // No request is sent earlier.
  bool writing_ = false;
  std::optional<time_point> end_by_; // Set when the node ends.
  std::optional<caf::typed_response_promise<caf::ok_atom>> ending_;
};

/// Starts the actor; pass it to `spawn`. It may block on the disk, at its start and end.
/// @pre `environment` outlives the actor.
series_actor::behavior_type make_series(
  series_actor::stateful_pointer<series_state> self,
  const series_environment* environment, random_source random);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::finish_series)
