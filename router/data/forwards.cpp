#include "router/data/forwards.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/marks.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

const std::vector<config_key>& forwards_config::keys() {
  using c = forwards_config;
  constexpr auto key = config_section<c>{"data"};
  static const auto result = std::vector{
    key(
      "forwards_max", &c::requests_max, {1, 10'000'000},
      "Largest number of requests that this node has forwarded to one other node and that "
      "are not answered yet."),
    key(
      "transit_max", &c::transit_max, {kib(64), gib(4)},
      "Largest size of the forwarded requests that one other node has not received yet. A "
      "single request may exceed it. Larger fills fast networks with a high latency; "
      "smaller bounds memory.")};
  return result;
}

std::optional<forwards::batch_id> forwards::add(
  const node_id& node, shard_id shard, std::shared_ptr<data_sink> sink,
  std::vector<storage::data_request>& requests, time_point now) {
  TROUPE_ASSERT(!requests.empty());
  auto bytes = std::size_t{0};
  for (const auto& x : requests)
    bytes += bytes_of(x);
  auto& load = loads_[node];
  auto too_many = load.requests + requests.size() > config_.requests_max;
  auto too_large
    = load.transit_bytes > 0 && load.transit_bytes + bytes > config_.transit_max.bytes;
  // The requests that fill the limits may be waiting for this step of a slot move.
  const auto moves_slots
    = std::holds_alternative<storage::slot_request>(requests[0].what);
  if ((too_many || too_large) && !moves_slots)
    return std::nullopt;
  if (!moves_slots && buggify<"data: too many requests are forwarded">())
    return std::nullopt;
  auto id = last_ + 1;
  auto& made = batches_[id];
  made = {node, shard, std::move(sink), {}, {}, requests.size(), bytes, now};
  made.open.assign(requests.size(), true);
  made.callers_ids.reserve(requests.size());
  for (auto& x : requests) {
    made.callers_ids.push_back(std::exchange(x.id, ++last_));
    made.deadline = std::max(made.deadline, now + x.time_left);
  }
  load.requests += requests.size();
  load.transit_bytes += bytes;
  return id;
}

forwards::batches::iterator forwards::find(std::uint64_t request) {
  auto after = batches_.upper_bound(request);
  if (after == batches_.begin())
    return batches_.end();
  auto found = std::prev(after);
  return request - found->first < found->second.callers_ids.size() ? found
                                                                   : batches_.end();
}

forwards::batches::iterator forwards::erase(batches::iterator x) {
  auto load = loads_.find(x->second.node);
  load->second.requests -= x->second.open_count;
  load->second.transit_bytes -= x->second.transit_bytes;
  if (load->second.requests == 0)
    loads_.erase(load);
  return batches_.erase(x);
}

void forwards::taken(batch_id id) {
  auto found = batches_.find(id);
  if (found == batches_.end())
    return;
  auto bytes = std::exchange(found->second.transit_bytes, 0);
  loads_[found->second.node].transit_bytes -= bytes;
}

std::optional<forwards::reply>
forwards::refused(batch_id id, storage::answer_status why) {
  auto found = batches_.find(id);
  if (found == batches_.end())
    return std::nullopt;
  auto& x = found->second;
  auto result = reply{x.sink, x.shard, {}};
  for (auto i = std::size_t{0}; i < x.callers_ids.size(); ++i)
    if (x.open[i])
      result.answers.push_back({x.callers_ids[i], why, {}, {}, {}});
  erase(found);
  return result;
}

std::shared_ptr<data_sink> forwards::lost(batch_id id) {
  auto found = batches_.find(id);
  if (found == batches_.end())
    return nullptr;
  auto result = found->second.sink;
  erase(found);
  return result;
}

std::vector<forwards::reply>
forwards::answered(std::vector<storage::data_answer> answers) {
  auto result = std::vector<reply>{};
  for (auto& answer : answers) {
    // An answer with an id above `last_` could be taken for that of a later request. Only
    // simulations assert this, because a real peer may send anything.
    TROUPE_ASSERT(answer.id <= last_ || mark_observer::present() == nullptr);
    auto found = find(answer.id);
    if (found == batches_.end())
      continue;
    auto& x = found->second;
    auto i = answer.id - found->first;
    if (!x.open[i])
      continue;
    answer.id = x.callers_ids[i];
    if (result.empty() || result.back().to != x.sink || result.back().shard != x.shard)
      result.push_back({x.sink, x.shard, {}});
    result.back().answers.push_back(std::move(answer));
    x.open[i] = false;
    --loads_[x.node].requests;
    if (--x.open_count == 0)
      erase(found);
  }
  return result;
}

std::vector<std::shared_ptr<data_sink>> forwards::lost(const node_id& node) {
  auto result = std::vector<std::shared_ptr<data_sink>>{};
  for (auto i = batches_.begin(); i != batches_.end();) {
    if (i->second.node != node) {
      ++i;
      continue;
    }
    if (!has_element(result, i->second.sink))
      result.push_back(i->second.sink);
    i = erase(i);
  }
  return result;
}

void forwards::tick(time_point now) {
  for (auto i = batches_.begin(); i != batches_.end();)
    i = i->second.deadline <= now ? erase(i) : std::next(i);
}

std::size_t forwards::size() const {
  auto result = std::size_t{0};
  for (const auto& [node, load] : loads_)
    result += load.requests;
  return result;
}

} // namespace troupe::router
