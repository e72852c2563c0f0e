#include "router/data/lost_witnesses.hpp"

#include <algorithm>

namespace troupe::router {

using namespace storage;

namespace {

auto voter_count_of(const replica_status& x) {
  return std::ranges::count(x.members, member_role::voter, &storage::member::role);
}

} // namespace

bool were_never_committed(
  const position& first, const replica_status& own,
  std::span<const loss_witness> witnesses) {
  const auto vouches = [&](const storage::member& x) {
    if (x.role != member_role::voter || x.replica == own.replica)
      return true;
    const auto found = std::ranges::find(witnesses, x.replica, &loss_witness::replica);
    // After a change of the members, the voter that has forgotten the records may be gone.
    return found != witnesses.end() && found->config_at < first.seq
           && found->running_since && *found->running_since <= first.at;
  };
  // `members` are those of the last commit, which may lag behind the log after a restart.
  return !own.quarantined && own.config_at <= own.commit && voter_count_of(own) > 1
         && std::ranges::all_of(own.members, vouches);
}

bool is_latest_loss(
  const position& last, const replica_status& own,
  std::span<const loss_witness> witnesses) {
  const auto has_answered = [&](const storage::member& x) {
    return std::ranges::count(witnesses, x.replica, &loss_witness::replica) > 0;
  };
  return !own.members.empty() && std::ranges::all_of(own.members, has_answered)
         && std::ranges::none_of(
           witnesses, [&](const auto& x) { return last < x.last_lost; });
}

bool has_awaited_commit(
  std::optional<slot> redis_slot, const replica_status& own,
  std::span<const loss_witness> witnesses) {
  const auto is_majority = [&own](ack_mode x) {
    return x == ack_mode::quorum || (x == ack_mode::semi && voter_count_of(own) <= 3);
  };
  for (const auto& witness : witnesses)
    for (const auto& x : witness.weak)
      if (redis_slot && (!x.home || x.home == redis_slot) && !is_majority(x.ack))
        return false;
  return is_majority(own.ack);
}

} // namespace troupe::router
