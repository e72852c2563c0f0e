/// A check in simulations: it writes rows that expire long after the run, and reads them. One
/// wrong wall clock must not make any of them disappear.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/world/machine.hpp"
#include "router/data/data_client_actor.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::lab {

class expiry_probe {
public:
  struct environment : probe_environment {
    /// Whether a node may have used a wrong clock, because it could not compare clocks with others.
    /// Reads are then neither checked nor counted in `judged_count`.
    std::function<bool()> is_excused;
  };

  expiry_probe(environment in, random_source random)
      : in_{std::move(in)}, random_{random} {}

  /// Starts random writes and reads, which continue until `stop`. @pre no wall clock is wrong.
  void start();
  void stop() { stopped_ = true; }

  [[nodiscard]] std::uint64_t judged_count() const { return judged_count_; }

private:
  struct lasting_row {
    std::string key;
    slot in;
  };

  void act_later();
  void act();
  void write(const router::data_client_actor& through);
  void read(const router::data_client_actor& through);

  environment in_;
  random_source random_;
  std::uint64_t expire_at_ms_ = 0;
  std::uint64_t sent_count_ = 0;
  std::vector<lasting_row> acknowledged_;
  std::uint64_t judged_count_ = 0;
  bool stopped_ = false;
};

} // namespace troupe::lab
