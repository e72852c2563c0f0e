/// Receives the answers of replicas, and the loss of forwarded requests. Called from any
/// thread; must not block.
#pragma once

#include "actors/base/ids.hpp"
#include "storage/model/data.hpp"

namespace troupe::router {

class data_sink : public storage::answer_sink {
public:
  /// The fate of all requests that were forwarded to this node for this sink is unknown.
  virtual void lost(const node_id& node) = 0;
};

} // namespace troupe::router
