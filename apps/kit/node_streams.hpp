/// The streams that a test reads through a node of a simulated cluster.
#pragma once

#include "apps/kit/stream_inboxes.hpp"
#include "router/calls/external_calls_actor.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace troupe::apps {

class node_streams {
public:
  struct simulated_node {
    std::function<std::uint64_t()> life; ///< Counts its starts. 0: it is not running.
    std::function<router::external_calls_actor()> calls;
    std::function<void(duration, std::function<void()>)> after;
  };

  /// @pre this object outlives the last step of the simulation.
  explicit node_streams(simulated_node node) : node_{std::move(node)} {}

  [[nodiscard]] stream<std::string> open(detail::outgoing_call what);

private:
  [[nodiscard]] bool lives(std::uint64_t life) const { return node_.life() == life; }
  void watch_node(std::uint64_t number, std::uint64_t life);

  simulated_node node_;
  stream_inboxes inboxes_;
};

} // namespace troupe::apps
