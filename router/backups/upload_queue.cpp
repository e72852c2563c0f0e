#include "router/backups/upload_queue.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

/// Much less than the time for which a source keeps a copy.
constexpr auto copy_keep_interval = duration{std::chrono::seconds{10}};

} // namespace

upload_queue::output upload_queue::ordered(const upload_order& x, time_point now) {
  auto out = output{};
  const auto is_new = x.number > latest_;
  if (is_new || (x.number == latest_ && x.is_withdrawn))
    give_up(out);
  latest_ = std::max(latest_, x.number);
  if (is_new && !x.is_withdrawn && !x.shards.empty()) {
    order_ = x;
    report_ = {};
    kept_at_ = now;
    out.start = x;
  }
  if (order_ && order_->number == x.number) {
    ordered_at_ = now;
    if (report_.has_ended)
      out.report = report_;
    return out;
  }
  for (const auto shard : x.shards)
    out.remove.push_back({shard, x.cut});
  if (x.number.run < latest_.run)
    out.report = {true, {}, "a later backup has begun", false};
  else
    out.report = {true, {}, "the node has given up its uploads", true};
  return out;
}

upload_queue::output upload_queue::run_began(std::uint64_t run) {
  auto out = output{};
  if (run > latest_.run) {
    latest_ = {run, 0};
    give_up(out);
  }
  return out;
}

upload_queue::output upload_queue::ended(const copy& of, upload_report result) {
  auto out = output{};
  if (!order_ || report_.has_ended || of != copy{order_->shards.front(), order_->cut})
    return out;
  if (!result.failure.empty()) {
    report_ = {true, {}, std::move(result.failure), result.needs_new_cut};
    remove_waiting_copies(out);
    return out;
  }
  report_.stored.insert(report_.stored.end(), result.stored.begin(), result.stored.end());
  out.remove.push_back(of);
  order_->shards.erase(order_->shards.begin());
  if (order_->shards.empty())
    report_.has_ended = true;
  else
    out.start = order_;
  return out;
}

upload_queue::output upload_queue::tick(time_point now) {
  auto out = output{};
  if (order_ && now >= ordered_at_ + order_lease)
    give_up(out);
  if (order_ && now >= kept_at_ + copy_keep_interval) {
    kept_at_ = now;
    for (const auto shard : order_->shards)
      out.keep.push_back({shard, order_->cut});
  }
  return out;
}

time_point upload_queue::wake_at() const {
  return order_ ? std::min(ordered_at_ + order_lease, kept_at_ + copy_keep_interval)
                : time_point::max();
}

void upload_queue::give_up(output& out) {
  if (!order_)
    return;
  out.cancels = !report_.has_ended;
  remove_waiting_copies(out);
  order_.reset();
}

void upload_queue::remove_waiting_copies(output& out) {
  auto& order = order_.value();
  for (const auto shard : std::exchange(order.shards, {}))
    out.remove.push_back({shard, order.cut});
}

} // namespace troupe::router
