/// One call of `EntityStream.Run`: sends chains of turns to a worker, and gives each `sent_chain`
/// its answers. Chains that are sent in one round of the event loop share a message. Every turn
/// gets an answer, at the latest on a `tick` after its deadline. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/grpc/client/call.hpp"
#include "router/grpc/entities/entity_code.pb.h"
#include "router/grpc/entities/lost_turns.hpp"
#include "router/grpc/entities/sent_chain.hpp"
#include "router/grpc/entities/turn_window.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace troupe::router::grpc {

namespace code_v1 = troupe::entities::v1;

class turn_stream : public noncopyable {
public:
  struct tools {
    std::string fields;            ///< Metadata, as header lines.
    std::size_t effects_bytes_max; ///< Of one turn.
    lost_turns& lost;              ///< Outlives the stream.
    std::function<time_point()> now;
    /// Called when the worker has sent something, or the stream has ended. May destroy the stream.
    std::function<void()> changed;
  };

  turn_stream(grpc::channel& over, tools with);
  ~turn_stream();

  /// Whether the worker has greeted, and the stream has neither ended nor run out of ids.
  [[nodiscard]] bool takes_chains() const;
  [[nodiscard]] bool is_greeted() const { return is_greeted_; }
  /// Why the stream has ended; none while it is open.
  [[nodiscard]] const error& ending() const { return ending_; }
  [[nodiscard]] const turn_window& window() const { return window_; }
  [[nodiscard]] std::uint32_t next_id() const { return next_id_; }

  /// @pre `takes_chains()`, and `batch` has one chain, whose id is `next_id()`.
  void send(code_v1::Batch& batch, std::shared_ptr<sent_chain> answers, time_point now);

  /// Fails the turns whose time is over. May end the stream.
  void tick(time_point now);

private:
  void read();
  [[nodiscard]] error take(const std::string& message, time_point now);
  void end(const std::string& why, time_point now);

  tools with_;
  std::shared_ptr<grpc::call> call_ = std::make_shared<grpc::call>();
  bool is_greeted_ = false;
  error ending_;
  std::uint32_t next_id_ = 1;
  turn_window window_;
  std::map<std::uint32_t, std::shared_ptr<sent_chain>> chains_; // Not complete; by id.
  std::string bytes_;                                           // Keeps its memory.
};

} // namespace troupe::router::grpc
