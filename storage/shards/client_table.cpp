#include "storage/shards/client_table.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

/// Returns how many slaves have the record, as far as the master has heard in this epoch.
std::uint32_t holders(const replica_state& s, position x) {
  // The log only deletes records that all replicas have.
  auto ours = x.seq <= s.log.base().seq || s.log.has(x);
  if (!ours)
    return 0; // The record was lost in a failover.
  auto result = std::uint32_t{0};
  for (const auto& [id, peer] : s.master->peers)
    result += peer.match >= x.seq && peer.heard ? 1U : 0U;
  return result;
}

} // namespace

ticket client_table::add(waiting_client x) {
  auto [number, client] = clients_.add();
  client = std::move(x);
  return ticket{number};
}

std::optional<waiting_client> client_table::take(ticket x) {
  auto* found = clients_.find(x.value());
  if (found == nullptr)
    return std::nullopt;
  auto result = std::move(*found);
  clients_.erase(x.value());
  return result;
}

void answer_batches::add(const std::shared_ptr<answer_sink>& to, data_answer&& x) {
  auto found = std::ranges::find(batches_, to, &batch::to);
  if (found == batches_.end()) {
    found = batches_.insert(found, batch{to, {}});
    found->answers.reserve(std::exchange(expected_count_, 0));
  }
  found->answers.push_back(std::move(x));
}

void answer_batches::deliver(shard_id from) {
  for (auto& x : batches_)
    x.to->take(from, std::move(x.answers));
  batches_.clear();
  expected_count_ = 0;
}

std::vector<replication_waits::ended>
replication_waits::take_ended(const replica_state& s, time_point now) {
  auto result = std::vector<ended>{};
  for (auto i = waits_.begin(); i != waits_.end();) {
    const auto& [who, x] = *i;
    auto count = s.master ? holders(s, x.at) : 0;
    if (s.master && count < x.replica_count && now < x.deadline) {
      ++i;
      continue;
    }
    result.push_back({who, s.master.has_value(), count});
    i = waits_.erase(i);
  }
  return result;
}

time_point replication_waits::next_deadline() const {
  auto result = time_point::max();
  for (const auto& [who, x] : waits_)
    result = std::min(result, x.deadline);
  return result;
}

} // namespace troupe::storage
