/// The streams that a test reads through a node of a simulated cluster.
#pragma once

#include "apps/kit/stream_inboxes.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace troupe::lab {
class node_cluster;
} // namespace troupe::lab

namespace troupe::apps {

class node_streams {
public:
  /// @pre this object outlives the last step of `nodes`.
  node_streams(lab::node_cluster& nodes, std::size_t index)
      : nodes_{nodes}, index_{index} {}

  [[nodiscard]] stream<std::string> open(detail::outgoing_call what);

private:
  [[nodiscard]] bool lives(std::uint64_t life) const;
  void watch_node(std::uint64_t number, std::uint64_t life);

  lab::node_cluster& nodes_;
  std::size_t index_;
  stream_inboxes inboxes_;
};

} // namespace troupe::apps
