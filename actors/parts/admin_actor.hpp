/// Answers the rpcs of shells, other programs and other nodes.
///
/// The actor finds the handler of an rpc by the name of the rpc. When the actor is
/// restarted, only the answers in progress are lost.
#pragma once

#include "actors/base/line_limit.hpp"
#include "actors/parts/messages.hpp"
#include "actors/parts/part.hpp"
#include "actors/parts/rpc.hpp"

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::parts {

class admin_state {
public:
  static inline constexpr const char* name = "admin";
  using pointer = admin_actor::stateful_pointer<admin_state>;

  explicit admin_state(pointer self) : self_{self} {}

  void start(const environment* node, const std::vector<rpc>& rpcs);
  caf::result<admin_reply> on(const admin_request& x);

private:
  [[nodiscard]] error refusal(const rpc& what, const admin_request& x);
  void answer(const admin_request& x, const receiver<std::string>& done);

  pointer self_;
  const environment* node_ = nullptr;
  std::map<std::string, rpc, std::less<>> rpcs_;
  line_limit refusals_{10, std::chrono::minutes{1}}; // Lines in the log.
};

/// Spawn function.
/// @pre `node` outlives the actor.
admin_actor::behavior_type make_admin(
  admin_actor::stateful_pointer<admin_state> self, const environment* node,
  const std::vector<rpc>& rpcs);

} // namespace troupe::parts
