/// The actor that tracks which nodes are in the cluster. It drives `membership`, the SWIM state
/// machine (`core`), sends its messages over `links` (node connections), and notifies subscribers.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "cluster/link/messages.hpp"
#include "cluster/membership/membership.hpp"
#include "cluster/membership/messages.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::cluster {

class membership_state {
public:
  static inline constexpr const char* name = "membership";
  using pointer = membership_actor::stateful_pointer<membership_state>;

  explicit membership_state(pointer self) : self_{self} {}

  void start(const actors::actor_context* context, links_actor links, membership core);

  void on(const peer_identity& from, const membership_message& x);
  void on(const link_news& x); ///< A connection to a peer came up or broke.
  void on(const subscribe_members& x);
  [[nodiscard]] std::vector<member> list() const;
  caf::result<caf::ok_atom> depart(); ///< Leaves the cluster gracefully.
  void tick(std::uint64_t number); ///< `number` identifies the timer, to skip stale ones.

private:
  void perform(membership::output out);
  void tell(const member_news& x);
  void log(const member_news& x);
  void ask_why_silent(const node_id& id);
  void note_refusal(const error& why);
  void redial(const membership::contact& x);
  [[nodiscard]] time_point now() const { return context_->clock->now(); }

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  links_actor links_;
  std::optional<membership> core_;
  std::map<caf::actor_addr, member_listener> listeners_;
  std::vector<caf::typed_response_promise<caf::ok_atom>> departing_;
  actors::wake_timer alarm_;
};

/// Pass this to `spawn` to create the actor. The protocol starts immediately.
/// @pre `context` outlives the actor.
membership_actor::behavior_type make_membership(
  membership_actor::stateful_pointer<membership_state> self,
  const actors::actor_context* context, links_actor links, membership core);

} // namespace troupe::cluster
