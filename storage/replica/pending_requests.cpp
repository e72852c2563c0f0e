#include "storage/replica/pending_requests.hpp"

#include <algorithm>
#include <cstring>
#include <iterator>

namespace troupe::storage {

// The end of a node's id is random. Connections are numbered in order: without the scattering,
// each node would fill a run of buckets, and a search would walk the overlap of two runs.
std::size_t pending_requests::client_hash::operator()(const client_id& x) const {
  const auto& node = x.node.value().value();
  auto end = std::uint64_t{0};
  std::memcpy(&end, node.data() + node.size() - sizeof(end), sizeof(end));
  constexpr auto golden_ratio = std::uint64_t{0x9e37'79b9'7f4a'7c15};
  return static_cast<std::size_t>((end + x.connection) * golden_ratio >> 32U);
}

void pending_requests::add(const request_id& request, slot in, lsn seq) {
  auto& [highest, all] = clients_[request.client];
  if (all.empty()) {
    constexpr auto usual_count = std::size_t{16};
    all.reserve(usual_count);
  }
  if (highest < request.number)
    all.push_back({request.number, seq, in});
  else
    all.insert(
      std::ranges::lower_bound(all, request.number, {}, &entry::number),
      {request.number, seq, in});
  highest = std::max(highest, request.number);
}

lsn pending_requests::find(const request_id& request) const {
  const auto client = clients_.find(request.client);
  if (client == clients_.end() || client->second.highest < request.number)
    return lsn{0};
  const auto& all = client->second.entries;
  const auto found = std::ranges::lower_bound(all, request.number, {}, &entry::number);
  return found != all.end() && found->number == request.number ? found->seq : lsn{0};
}

bool pending_requests::has_later(const request_id& request, slot in) const {
  const auto client = clients_.find(request.client);
  if (client == clients_.end() || client->second.highest <= request.number)
    return false;
  return std::ranges::any_of(client->second.entries, [&](const entry& x) {
    return x.number > request.number && x.in == in;
  });
}

void pending_requests::stored(lsn last) {
  for (auto i = clients_.begin(); i != clients_.end();) {
    std::erase_if(i.value().entries, [last](const entry& x) { return x.seq <= last; });
    i = i->second.entries.empty() ? clients_.erase(i) : std::next(i);
  }
  // This loop visits all buckets, also those that a burst of clients has left.
  constexpr auto buckets_kept = std::size_t{1'024};
  if (clients_.bucket_count() > buckets_kept + 8 * clients_.size())
    clients_.rehash(0);
}

} // namespace troupe::storage
