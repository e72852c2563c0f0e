/// Checks session consistency in simulations. From `start` to `stop`, a client writes and reads
/// through random nodes, passing on the last log position that it has seen. Whichever replica
/// answers, the client must see its own writes and never an older state, or the run fails.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/world/machine.hpp"
#include "router/data/data_client_actor.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace troupe::lab {

class session_probe {
public:
  session_probe(probe_environment in, random_source random)
      : in_{std::move(in)}, random_{random} {}

  void start() { act_later(); }
  void stop() { stopped_ = true; }

  /// The number of reads, by consistency level.
  [[nodiscard]] const std::map<std::string, std::uint64_t>& read_counts() const {
    return read_counts_;
  }

private:
  void act_later();
  void act();
  void write(const router::data_client_actor& through);
  void read(const router::data_client_actor& through);
  void
  take(storage::read_level level, std::uint64_t key, const router::data_reply& reply);
  void saw(const router::data_reply& reply);

  probe_environment in_;
  random_source random_;
  std::uint64_t number_ = 1; ///< The next one to write.
  std::uint64_t newest_ = 0; ///< The newest one that the user has seen.
  std::optional<router::seen_record> seen_;
  std::map<std::string, std::uint64_t> read_counts_;
  bool stopped_ = false;
};

} // namespace troupe::lab
