#include "router/redis/pubsub/peer.hpp"

#include <chrono>
#include <utility>

namespace troupe::router::redis {

namespace {

// A node of an earlier release never answers.
constexpr auto reconnect_pause = duration{std::chrono::seconds{10}};

// A batch ends with the element that exceeds this. Other messages of the link wait behind it.
constexpr auto batch_bytes_goal = std::size_t{512} << 10U;

} // namespace

void pubsub_peer::connect(time_point now) {
  if (phase_ != phase::idle && (phase_ != phase::absent || now < reconnect_at_))
    return;
  is_silent_ = phase_ == phase::absent;
  phase_ = phase::connecting;
  ask(now);
}

void pubsub_peer::ask(time_point now) {
  silent_at_ = now + config_.confirm_deadline;
  repeat_at_ = now;
  pauses_.reset();
}

void pubsub_peer::clear_session() {
  const auto was_telling
    = under_way_
      && (!under_way_->messages.empty() || !under_way_->lost.empty() || under_way_->has_lost_any);
  has_lost_any_ = has_lost_any_ || was_telling || !queue_.empty() || !lost_.empty();
  changed_.clear();
  queue_.clear();
  lost_.clear();
  under_way_.reset();
  queue_bytes_ = 0;
  delivery_request_ = answer_ = 0;
  settled_ = sent_;
  confirmed_change_ = sent_count_ = received_count_ = 0;
  owes_answer_ = knows_interests_ = had_more_ = false;
}

void pubsub_peer::begin(session_mark theirs) {
  if (phase_ == phase::open)
    clear_session();
  phase_ = phase::open;
  theirs_ = theirs;
  is_silent_ = false;
  has_new_settings_ = true; // So there is a first batch, even without interests.
}

void pubsub_peer::give_up(session_mark next, time_point now) {
  clear_session();
  phase_ = phase::absent;
  own_ = next;
  theirs_ = {};
  reconnect_at_ = now + reconnect_pause;
}

void pubsub_peer::reachable(time_point now) {
  if (phase_ == phase::absent || (phase_ == phase::connecting && is_silent_))
    phase_ = phase::idle;
  repeat_at_ = std::min(repeat_at_, now);
}

pubsub_peer::arrival pubsub_peer::received(const pubsub_packet& x) {
  auto result = arrival{};
  if (x.from < theirs_)
    return result;
  if (x.from > theirs_) {
    result.has_begun = true;
    result.has_restarted = is_open() && x.from.incarnation > theirs_.incarnation;
    begin(x.from);
  }
  owes_answer_ = owes_answer_ || x.to != own_ || x.batch != nullptr;
  if (x.to != own_)
    return result;
  if (under_way_ && x.acked == under_way_->number) {
    settled_.messages += under_way_->messages.size();
    under_way_.reset();
    is_silent_ = false;
    result.has_confirmed = change_under_way_ > confirmed_change_;
    confirmed_change_ = std::max(confirmed_change_, change_under_way_);
  }
  if (x.batch && x.batch->number == received_count_ + 1) {
    ++received_count_;
    knows_interests_ = knows_interests_ || x.batch->is_complete;
    had_more_ = x.batch->has_more;
    settled_.delivery_requests
      = std::clamp(x.batch->answer, settled_.delivery_requests, sent_.delivery_requests);
    result.batch = x.batch.get();
  }
  return result;
}

void pubsub_peer::changed(const pubsub_topic& x) {
  if (is_open())
    changed_.insert(x);
}

bool pubsub_peer::add(message_ptr x) {
  if (
    (!is_open() && !is_awaited()) || queue_bytes_ >= config_.queue_max.bytes
    || x->bytes() > config_.message_bytes_max)
    return false;
  queue_bytes_ += x->bytes();
  queue_.push_back(std::move(x));
  ++sent_.messages;
  return true;
}

void pubsub_peer::ask_for_delivery() {
  if (is_awaited())
    delivery_request_ = ++sent_.delivery_requests;
}

bool pubsub_peer::has_news() const {
  return is_open() && !under_way_
         && (has_new_settings_ || has_lost_any_ || !changed_.empty() || !queue_.empty()
             || !lost_.empty() || delivery_request_ > 0 || answer_ > 0);
}

void pubsub_peer::make_batch(const pubsub_info& info) {
  auto made = pubsub_batch{.number = ++sent_count_};
  const auto goal = std::min(batch_bytes_goal, config_.message_bytes_max / 2);
  auto bytes = std::size_t{0};
  if (std::exchange(has_new_settings_, false))
    for (const auto& [set, setting] : info.settings)
      made.settings.push_back(setting);
  while (!lost_.empty() && bytes < goal) {
    made.lost.push_back(std::move(lost_.extract(lost_.begin()).value()));
    bytes += made.lost.back().bytes();
  }
  while (!changed_.empty() && bytes < goal) {
    auto topic = std::move(changed_.extract(changed_.begin()).value());
    bytes += topic.bytes();
    const auto interest = info.interests.of(info.self, topic);
    made.interests.push_back({std::move(topic), interest});
  }
  while (!queue_.empty() && (bytes < goal || made.messages.empty())) {
    bytes += queue_.front()->bytes();
    queue_bytes_ -= queue_.front()->bytes();
    made.messages.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  made.is_complete = changed_.empty();
  made.has_lost_any = std::exchange(has_lost_any_, false);
  made.has_more = !queue_.empty();
  made.delivery_request = std::exchange(delivery_request_, 0);
  made.answer = std::exchange(answer_, 0);
  change_under_way_ = made.is_complete ? info.change : 0;
  under_way_ = std::make_shared<const pubsub_batch>(std::move(made));
}

std::optional<pubsub_packet>
pubsub_peer::next_packet(const pubsub_info& info, time_point now) {
  if (phase_ == phase::connecting && now >= silent_at_)
    give_up(own_, now); // It has accepted no batch under this mark.
  if (has_news()) {
    make_batch(info);
    ask(now);
  }
  is_silent_ = is_silent_ || (under_way_ && now >= silent_at_);
  const auto is_due = is_asking() && now >= repeat_at_;
  if (!std::exchange(owes_answer_, false) && !is_due)
    return std::nullopt;
  if (is_due)
    repeat_at_ = now + pauses_.next();
  return pubsub_packet{own_, theirs_, received_count_, is_due ? under_way_ : nullptr};
}

time_point pubsub_peer::wake_at() const {
  if (owes_answer_ || has_news())
    return time_point::min();
  if (!is_asking())
    return time_point::max();
  return is_open() && is_silent_ ? repeat_at_ : std::min(repeat_at_, silent_at_);
}

} // namespace troupe::router::redis
