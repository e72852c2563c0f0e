// Hands the masterships of a node to others before it leaves. Part of `shards_state`.
#include "storage/shards/shards_actor.hpp"

#include <memory>
#include <utility>

namespace troupe::storage {

namespace {

/// Counts the masterships that are being handed over. The last one completes the answer.
struct handovers {
  caf::typed_response_promise<caf::ok_atom> promise;
  error failure;
  std::size_t missing = 0;

  void one_less() {
    if (--missing > 0)
      return;
    if (failure)
      promise.deliver(std::move(failure));
    else
      promise.deliver(caf::ok_atom_v);
  }
};

} // namespace

caf::result<caf::ok_atom> shards_state::hand_over(duration deadline) {
  auto all = std::make_shared<handovers>();
  all->promise = self_->make_response_promise<caf::ok_atom>();
  all->missing = 1; // For this function itself.
  for (const auto& [shard, replica] : replicas_) {
    if (!replica.news || replica.news->status.role != replica_role::master)
      continue;
    ++all->missing;
    self_->request(replica.actor, deadline, transfer_mastership{})
      .then(
        [all](caf::ok_atom) { all->one_less(); },
        [all](error& why) {
          all->failure = std::move(why);
          all->one_less();
        });
  }
  all->one_less();
  return all->promise;
}

} // namespace troupe::storage
