/// Runs one *turn* (a method execution of an entity) on a worker: sends it, sends it again with the
/// rows that it needs, and tells the host how it has ended. The calls that wait behind it are sent
/// ahead in its chain, so their turns may find their answers there. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/actors/entities/entity_host.hpp"
#include "router/grpc/entities/chain_wire.hpp"
#include "router/grpc/entities/schema_wire.hpp"
#include "router/grpc/entities/worker_client.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <vector>

namespace troupe::router::grpc {

/// What the turns of one service share. It lives in a `shared_ptr`, as long as the service's actor.
class remote_turns : public noncopyable,
                     public std::enable_shared_from_this<remote_turns> {
public:
  struct tools {
    const entity_schema& schema;
    entity_host& host;
    service_runtime& runtime;
    const actors::actor_context& context;
    std::shared_ptr<worker_client> worker;
    sip_key secret; ///< For the seeds of flows.
  };

  explicit remote_turns(tools with);

  /// A turn that does not come back fails with ec::unreachable. Wrong effects and an exception of
  /// the code count as an exception of the entity.
  /// @pre the call has an `origin` with `taken_at`.
  void run(entity_turn turn, const google::protobuf::Message& request);

  /// Whether the worker has ended or hung during a turn of this message. Ask once, at its end.
  [[nodiscard]] bool take_loss(const call_id& message) {
    return !lost_.empty() && lost_.erase(message) > 0;
  }

private:
  class remote_turn;

  /// Runs `what` in the service's actor. The answers of one message share one actor message.
  void post(std::function<void()> what);
  void keep_ticking();

  tools with_;
  std::vector<method_record> methods_;
  std::vector<std::function<void()>> posted_;
  std::set<call_id> lost_;
  std::size_t running_count_ = 0;
  bool ticks_ = false;
};

} // namespace troupe::router::grpc
