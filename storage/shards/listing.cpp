// Lists the replicas of the node. Part of `shards_state`.
#include "storage/shards/shards_actor.hpp"

#include <memory>
#include <utility>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

// For answers of actors on this node. One that is stuck must not delay the list.
constexpr auto listing_deadline = 1s;

/// Collects the answers to one question.
struct gathering {
  caf::typed_response_promise<node_replicas> promise;
  node_replicas what;
  std::size_t missing = 0;

  void one_less() {
    if (--missing == 0)
      promise.deliver(std::move(what));
  }
};

} // namespace

caf::result<node_replicas> shards_state::list() {
  if (replicas_.empty())
    return node_replicas{};
  auto all = std::make_shared<gathering>();
  all->promise = self_->make_response_promise<node_replicas>();
  all->missing = replicas_.size();
  for (const auto& [shard, replica] : replicas_)
    self_->request(replica.actor, listing_deadline, atom::status_v)
      .then(
        [all](const replica_status& x) {
          all->what.replicas.push_back(x);
          all->one_less();
        },
        [all](const error&) { all->one_less(); }); // The actor is stuck: list the others.
  return all->promise;
}

} // namespace troupe::storage
