#include "router/zookeeper/tree/follower.hpp"

namespace troupe::zookeeper {

namespace {

constexpr auto pending_bytes_max = std::size_t{1}
                                   << 20; // The last proposal may exceed it.
constexpr auto heartbeat_after = std::chrono::seconds{1};
constexpr auto leader_silence_max = std::chrono::seconds{4};

} // namespace

void follower::follow(const std::optional<node_id>& master) {
  if (std::exchange(master_, master) == master)
    return;
  reset();
  retry_at_ = time_point::min();
}

void follower::receive(const packet& x, time_point now) {
  if (link_ && x.from == 0 && x.to == link_->id())
    reset();
  if (!link_ || !link_->accepts(x))
    return;
  for (const auto& message : link_->receive(x, now)) {
    news_at_ = now;
    if (!take(message, now))
      return reset();
  }
}

std::vector<addressed_packet> follower::flush(time_point now) {
  if (link_ && now - news_at_ > leader_silence_max)
    reset();
  if (!link_ && master_ && now >= retry_at_) {
    link_.emplace(*master_, false, random_(), now);
    news_at_ = now;
    retry_at_ = now + tick_interval / 2;
    ask({proposal_kind::join}, [this](const proposal_result&, time_point) {
      tree_ = std::exchange(loader_, {}).finish();
    });
  }
  if (tree_ && pending_.empty() && now - news_at_ >= heartbeat_after)
    ask({proposal_kind::touch}, nullptr);
  auto result = std::vector<addressed_packet>{};
  if (link_)
    link_->flush(now, result);
  return result;
}

void follower::ask(const proposal& x, callback done) {
  link_->send(framed(jute_writer{}
                       .code(x.kind)
                       .int64(x.connection)
                       .int64(x.session)
                       .text(x.bytes)
                       .take()));
  pending_.push_back({entry_bytes + x.bytes.size(), std::move(done)});
  pending_bytes_ += pending_.back().bytes;
}

bool follower::has_room() const { return tree_ && pending_bytes_ < pending_bytes_max; }

void follower::reset() {
  link_.reset();
  loader_ = {};
  pending_.clear();
  pending_bytes_ = 0;
  if (std::exchange(tree_, std::nullopt))
    for (auto* x : observers_)
      x->lost();
}

bool follower::take(std::string_view message, time_point now) {
  auto in = jute_reader{message};
  switch (news_kind{in.int32()}) {
    case news_kind::row: {
      const auto key = in.text();
      return loader_.add(key, in.text());
    }
    case news_kind::transaction:
      return tree_ && take_transaction(in);
    case news_kind::answer: {
      const auto result = proposal_result{status{in.int32()}, std::string{in.text()}};
      if (pending_.empty() || !in.is_good())
        return false;
      const auto first = std::move(pending_.front());
      pending_.pop_front();
      pending_bytes_ -= first.bytes;
      if (first.done)
        first.done(result, now);
      return true;
    }
    case news_kind::eviction: {
      const auto connection = in.int64();
      for (auto* x : observers_)
        x->evicted(connection);
      return true;
    }
  }
  return false;
}

bool follower::take_transaction(jute_reader& in) {
  tree_->zxid = in.int64();
  const auto wall_ms = in.int64();
  for (auto left = in.count(); left > 0; --left) {
    const auto next = change{
      change_kind{in.int32()}, std::string{in.text()}, in.data(), in.int64(), in.int32()};
    if (!in.is_good() || !tree_->apply(next, wall_ms))
      return false;
    for (auto* x : observers_)
      x->changed(next);
  }
  return in.is_good();
}

} // namespace troupe::zookeeper
