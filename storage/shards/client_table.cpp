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

void answer_batches::add(const std::shared_ptr<answer_sink>& to, data_answer x) {
  auto found = std::ranges::find(batches_, to, &batch::to);
  if (found == batches_.end()) {
    constexpr auto usual_count = std::size_t{8};
    found = batches_.insert(found, batch{to, {}});
    found->answers.reserve(usual_count);
  }
  found->answers.push_back(std::move(x));
}

void answer_batches::deliver(shard_id from) {
  for (auto& x : std::exchange(batches_, {}))
    x.to->take(from, std::move(x.answers));
}

} // namespace troupe::storage
