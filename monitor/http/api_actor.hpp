/// The actor behind the HTTP path /api, one per node. Runs admin commands, such as `status`.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/directory.hpp"
#include "actors/parts/messages.hpp"
#include "monitor/http/api_wire.hpp"

#include <functional>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::monitor {

struct api_command {
  api_request what;
  actors::peer_proof who;               ///< The authenticated client and its address.
  std::function<void(api_answer)> done; ///< Called once. Must not block.
};

using api_actor = caf::typed_actor<caf::reacts_to<api_command>>;

/// Sends the command `x`. If the actor ends before it has answered, `x.done` gets an error.
void send_order(const api_actor& to, api_command x);

struct api_config {
  std::string node;    ///< The name of this node.
  duration deadline{}; ///< Time limit for read-only commands.
};

class api_state {
public:
  static inline constexpr const char* name = "api";
  using pointer = api_actor::stateful_pointer<api_state>;

  explicit api_state(pointer self) : self_{self} {}

  void start(const actors::directory* names, api_config config);
  void on(api_command x);

private:
  void run(const api_command& x);
  void
  ask(parts::admin_request x, duration wait, const parts::receiver<std::string>& done);

  pointer self_;
  const actors::directory* names_ = nullptr;
  api_config config_;
  command_descriptions commands_; // This node's commands. Empty: not known yet.
};

/// Pass this to `spawn`. `names` is used to find the admin actor, which executes the commands.
/// @pre `context` and `names` outlive the actor.
api_actor::behavior_type make_api(
  api_actor::stateful_pointer<api_state> self, const actors::actor_context* context,
  const actors::directory* names, const api_config& config);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::api_command)
