/// Does the I/O for `founding`, the state machine that bootstraps a cluster. Dials the founders
/// (the initial nodes) and seed addresses, stores the charter (the founders' agreement on the
/// cluster id), and sends the charter to new nodes while this node runs.
/// The actor blocks once, to store the charter, so spawn it detached in production.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/line_limit.hpp"
#include "actors/engine/behavior.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/founding/messages.hpp"
#include "cluster/link/messages.hpp"

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::cluster {

/// The name under which other nodes address this actor.
inline constexpr auto founding_name = "founding";

using founding_actor = caf::typed_actor<
  // From the same actor on another node.
  caf::reacts_to<peer_identity, founding_message>,
  // From `links_actor`, which manages the connections to other nodes: one has come up or changed.
  caf::reacts_to<link_news>,
  // Starts the founding if it has not started, and returns the charter when it is durable.
  caf::replies_to<atom::await_charter>::with<charter>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

/// The actor's state and message handlers. Only `make_founding` uses it.
class founding_state {
public:
  static inline constexpr const char* name = "founding";
  using pointer = founding_actor::stateful_pointer<founding_state>;

  explicit founding_state(pointer self) : self_{self} {}

  void start(
    const actors::actor_context* context, disk* disk, links_actor links, founding core,
    duration period);

  void on(const peer_identity& from, const founding_message& x);
  void on(const link_news& x);
  caf::result<charter> await_charter();
  void tick();

private:
  void begin_founding();
  void perform(founding::output out);
  void store(const charter& x);
  void dial(const std::string& address);

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  disk* disk_ = nullptr;
  links_actor links_;
  std::optional<founding> core_;
  duration period_{};
  bool begun_ = false;
  std::set<std::string> dialling_;
  line_limit dial_failures_{1, std::chrono::seconds{10}}; // Dials are repeated often.
  std::vector<caf::typed_response_promise<charter>> waiting_;
};

/// Pass this to `spawn`. The actor runs `core` from the first request for the charter, and retries
/// every `period`. It ends with ec::system if the charter cannot be stored.
/// @pre `context` and `disk` outlive the actor.
founding_actor::behavior_type make_founding(
  founding_actor::stateful_pointer<founding_state> self,
  const actors::actor_context* context, disk* disk, links_actor links, founding core,
  duration period);

} // namespace troupe::cluster
