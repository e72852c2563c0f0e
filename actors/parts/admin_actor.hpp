/// The admin actor serves a node's management rpcs to the operator's shell, programs and other
/// nodes. It finds the handler by the rpc's name, and checks the caller's permission. A restart of
/// the actor loses only the answers in progress.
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

  /// Registers the handlers `rpcs`. Call it before `on`, which answers one request.
  void start(const environment* node, const std::vector<rpc>& rpcs);
  caf::result<admin_reply> on(const admin_request& x);

private:
  [[nodiscard]] error refusal(const rpc& what, const admin_request& x);
  void answer(const admin_request& x, const receiver<std::string>& done);

  pointer self_;
  const environment* node_ = nullptr;
  std::map<std::string, rpc, std::less<>> rpcs_;
  line_limit refusals_{10, std::chrono::minutes{1}}; // Limits logging of refusals.
};

/// Pass this to `spawn` to create the admin actor, with the handlers `rpcs`.
/// @pre `node`, the node's shared services that handlers use, outlives the actor.
admin_actor::behavior_type make_admin(
  admin_actor::stateful_pointer<admin_state> self, const environment* node,
  const std::vector<rpc>& rpcs);

} // namespace troupe::parts
