/// The actor that compares this node's wall clock with those of the others. If the machine's clock
/// is wrong, it corrects the node's `guarded_clock`, raises an alert and tells the replicas.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/remote/codec.hpp"
#include "cluster/link/messages.hpp"
#include "cluster/membership/messages.hpp"
#include "storage/clocks/comparison.hpp"
#include "storage/clocks/guarded_clock.hpp"
#include "storage/shards/reluctance.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::clocks {

/// The name under which other nodes address the actor.
inline constexpr auto comparison_name = "clocks";

using comparison_actor = caf::typed_actor<
  // From the same actor on another node.
  caf::reacts_to<cluster::peer_identity, clock_query>,
  caf::reacts_to<cluster::peer_identity, clock_answer>,
  // From membership.
  caf::reacts_to<cluster::member_news>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// Registers the wire formats of `clock_query` and `clock_answer`.
void register_codecs(actors::message_codecs& codecs);

/// `context` and `clock` must outlive the actor.
struct comparison_environment {
  const actors::actor_context* context = nullptr;
  guarded_clock* clock = nullptr; ///< The clock that the node's modules read.
  cluster::node_identity self;
  cluster::links_actor links; ///< Sends messages to other nodes.
  cluster::membership_actor membership;
  std::shared_ptr<parts::alerts> alerts;
  std::shared_ptr<storage::reluctance> replicas; ///< Makes them avoid the master role.
  comparison::settings settings;
};

class comparison_state {
public:
  static inline constexpr const char* name = "clocks";
  using pointer = comparison_actor::stateful_pointer<comparison_state>;

  explicit comparison_state(pointer self) : self_{self} {}

  void start(comparison_environment environment);
  void on(const cluster::member_news& x);
  void on(const cluster::peer_identity& from, const clock_query& x);
  void on(const cluster::peer_identity& from, const clock_answer& x);
  void tick(std::uint64_t number);

private:
  void perform(const comparison::output& out);
  void tell_result();
  [[nodiscard]] std::string failure_text() const;

  pointer self_;
  comparison_environment in_;
  std::optional<comparison> core_;
  gauge* offset_ = nullptr;
  counter* jumps_ = nullptr;
  verdict told_ = verdict::agrees;
  duration told_offset_{};
  actors::wake_timer alarm_;
};

/// Returns the actor's behavior; pass it to `spawn`.
comparison_actor::behavior_type make_comparison(
  comparison_actor::stateful_pointer<comparison_state> self,
  comparison_environment environment);

} // namespace troupe::clocks

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::clocks::clock_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::clocks::clock_answer)
