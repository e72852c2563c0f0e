#include "storage/shards/client_table.hpp"

#include <algorithm>

namespace troupe::storage {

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

} // namespace troupe::storage
