#include "router/entities/outbox_queue.hpp"

#include "actors/base/bytes.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string_view>
#include <utility>

namespace troupe::router {

namespace {

// Of the containers, for each message.
constexpr auto entry_bytes = std::size_t{500};

/// A short name for people: the bytes of a key cannot be typed.
std::string id_of(const std::string& key) {
  constexpr auto digits = std::string_view{"0123456789abcdef"};
  auto result = std::string{};
  for (auto x = crc32c(as_bytes(key)); result.size() < 8; x >>= 4)
    result += digits[x & 15];
  return result;
}

std::string receiver_of(const outgoing_message& x) {
  if (x.event.empty())
    return x.service + "." + x.method;
  return x.service.empty() ? x.event : x.event + " -> " + x.service;
}

} // namespace

std::size_t outbox_queue::bytes_of(const place& where, const entry& x) {
  return entry_bytes + where.key.size() + x.what.content.size();
}

// -- what is in the memory

void outbox_queue::add(stored_message&& x, time_point now) {
  if (messages_.contains(x.where))
    return;
  if (!make_room(entry_bytes + x.where.key.size() + x.bytes.size())) {
    missed_ = true;
    return;
  }
  auto what = decode_message(x.bytes);
  const auto readable = what.has_value();
  const auto added = messages_
                       .emplace(
                         std::move(x.where),
                         entry{
                           .what = std::move(what).value_or(outgoing_message{}),
                           .version = x.version,
                           .since = now})
                       .first;
  bytes_ += bytes_of(added->first, added->second);
  if (const auto expires = added->second.what.expires_at_ms; expires > 0)
    added->second.expires = midnight_ + std::chrono::milliseconds{expires};
  if (readable) {
    next_.push_back(added->first);
    return;
  }
  added->second.failures = 1;
  added->second.last_error = "a newer version of troupe has written it; update this node";
  wait_until(added, time_point::max()); // It stays until somebody drops it.
}

/// Drops messages that wait, the one with the longest pause first. They are read again later.
bool outbox_queue::make_room(std::size_t bytes) {
  const auto is_full = [&] {
    return messages_.size() >= config_->messages_max
           || bytes_ + bytes > config_->bytes_max.bytes;
  };
  while (is_full() && !later_.empty()) {
    missed_ = true;
    forget(messages_.find(later_.rbegin()->second));
  }
  return !is_full() || messages_.empty();
}

void outbox_queue::forget(entry_ref x) {
  stop_waiting(x);
  bytes_ -= bytes_of(x->first, x->second);
  messages_.erase(x);
}

void outbox_queue::wait_until(entry_ref x, time_point due) {
  x->second.due = due;
  later_.emplace(due, x->first);
  later_bytes_ += bytes_of(x->first, x->second);
}

/// Does nothing if the message does not wait.
void outbox_queue::stop_waiting(entry_ref x) {
  if (later_.erase({x->second.due, x->first}) == 0)
    return;
  later_bytes_ -= bytes_of(x->first, x->second);
  x->second.due = time_point::max();
}

duration outbox_queue::pause_after(std::uint32_t failures) const {
  auto result = duration{config_->retry_after};
  for (auto i = 1U; i < failures && result < config_->retry_after_max; ++i)
    result *= 2;
  return std::min(result, duration{config_->retry_after_max});
}

void outbox_queue::try_later(entry_ref x, time_point now, time_point earliest) {
  ++x->second.failures;
  wait_until(x, std::max(now + pause_after(x->second.failures), earliest));
}

// -- delivering

outbox_queue::output outbox_queue::go_on(time_point now) {
  auto out = output{};
  while (!later_.empty() && later_.begin()->first <= now) {
    const auto x = messages_.find(later_.begin()->second);
    stop_waiting(x);
    next_.push_back(x->first);
  }
  while (!next_.empty() && under_way_ < config_->under_way_max) {
    const auto x = messages_.find(next_.front());
    next_.pop_front();
    start(x, now, out);
  }
  if (!unaddressed_.empty() && !looking_up_) {
    looked_up_ = std::exchange(unaddressed_, {});
    looking_up_ = true;
    out.subscriptions = true;
  }
  start_reading(out, now);
  return out;
}

void outbox_queue::start(entry_ref x, time_point now, output& out) {
  auto& [where, message] = *x;
  if (now >= message.expires && !std::exchange(message.finished, true))
    out.expired.push_back(receiver_of(message.what));
  if (message.finished) {
    out.removals.push_back(where);
  } else if (message.what.method.empty()) {
    unaddressed_.push_back(where);
  } else if (!must_wait(x, now)) {
    ++under_way_;
    out.deliveries.push_back({where, &message.what});
  }
}

outbox_queue::output outbox_queue::subscriptions_read(
  const std::optional<subscriptions>& all, time_point now) {
  looking_up_ = false;
  auto splits = std::vector<split>{};
  for (const auto& where : std::exchange(looked_up_, {})) {
    const auto x = messages_.find(where);
    if (all) {
      address(x, *all, splits);
      continue;
    }
    x->second.last_error = "the subscriptions cannot be read from the catalog";
    try_later(x, now);
  }
  auto out = go_on(now);
  out.splits = std::move(splits);
  return out;
}

/// Finds the receivers of an event. An event begins as one message. If it has several
/// receivers, adds to `splits` that each of them needs a message of its own.
void outbox_queue::address(
  entry_ref x, const subscriptions& all, std::vector<split>& splits) {
  auto& [where, message] = *x;
  auto& what = message.what;
  const auto found = all.find(what.event);
  const auto receivers = found == all.end() ? std::vector<receiver>{} : found->second;
  if (what.service.empty()) {
    auto made = split{where, message.version, {}};
    for (const auto& each : receivers) {
      auto copy = what;
      copy.service = each.service;
      made.rows.emplace_back(where.key + '/' + each.service, encode(copy));
    }
    splits.push_back(std::move(made));
    return;
  }
  const auto to = std::ranges::find(receivers, what.service, &receiver::service);
  if (to == receivers.end())
    message.finished = true; // The service has unsubscribed.
  else
    what.method = to->method;
  next_.push_front(where);
}

outbox_queue::output outbox_queue::acknowledged(const place& what, time_point now) {
  const auto x = messages_.find(what);
  --under_way_;
  reachable(x->second.what.service);
  x->second.finished = true;
  next_.push_front(what);
  return go_on(now);
}

outbox_queue::output
outbox_queue::failed(const place& what, const error& why, time_point now) {
  const auto x = messages_.find(what);
  auto& message = x->second;
  --under_way_;
  message.last_error = sentence_of(why);
  auto earliest = time_point::min();
  if (why == ec::unreachable || why == ec::deadline_exceeded)
    earliest = unreachable(x, now);
  else
    reachable(message.what.service);
  if (message.finished)
    next_.push_front(what);
  else
    try_later(x, now, earliest);
  if (!message.what.event.empty())
    message.what.method.clear(); // Is looked up again.
  return go_on(now);
}

outbox_queue::output outbox_queue::removed(const place& what, bool done, time_point now) {
  const auto x = messages_.find(what);
  if (done)
    forget(x);
  else
    try_later(x, now);
  return go_on(now);
}

outbox_queue::output outbox_queue::added(std::vector<stored_message> xs, time_point now) {
  for (auto& x : xs)
    add(std::move(x), now);
  return go_on(now);
}

outbox_queue::output outbox_queue::tick(time_point now) { return go_on(now); }

time_point outbox_queue::wake_at() const {
  const auto retry = later_.empty() ? time_point::max() : later_.begin()->first;
  return read_from_ && !reading_ ? std::min(read_at_, retry) : retry;
}

// -- services that cannot be reached

/// Lets a message wait if its service cannot be reached, unless it is the next to try.
bool outbox_queue::must_wait(entry_ref x, time_point now) {
  const auto found = paused_.find(x->second.what.service);
  if (found == paused_.end())
    return false;
  auto& service = found->second;
  if (now < service.until || service.probe) {
    const auto due = service.probe ? now + config_->deadline : service.until;
    service.others = std::max(service.others, due);
    wait_until(x, due);
    return true;
  }
  service.probe = x->first;
  return false;
}

/// Returns when the message may be tried again.
time_point outbox_queue::unreachable(entry_ref x, time_point now) {
  const auto [found, is_new] = paused_.try_emplace(x->second.what.service);
  auto& service = found->second;
  if (is_new || service.probe == x->first) {
    service.until = now + pause_after(++service.failures);
    service.probe.reset();
  }
  // Another message is the next to try, in case that only this one gets no answer.
  return std::max(service.until, service.others) + config_->retry_after;
}

void outbox_queue::reachable(const std::string& service) {
  if (paused_.erase(service) == 0)
    return;
  for (auto x = messages_.begin(); x != messages_.end(); ++x)
    if (x->second.what.service == service && x->second.due != time_point::max()) {
      stop_waiting(x);
      next_.push_back(x->first);
    }
}

// -- reading what does not fit

void outbox_queue::start_reading(output& out, time_point now) {
  if (missed_ && !read_from_) {
    read_from_ = place{};
    read_at_ = now + config_->retry_after_max;
  }
  // Messages that wait make room for others.
  const auto busy_count = messages_.size() - later_.size();
  const auto busy_bytes = bytes_ - later_bytes_;
  if (
    !read_from_ || reading_ || now < read_at_
    || busy_count + std::min<std::size_t>(page_count, config_->messages_max / 2)
         > config_->messages_max
    || busy_bytes + page_bytes > std::max(config_->bytes_max.bytes, page_bytes))
    return;
  if (*read_from_ == place{})
    missed_ = false;
  reading_ = true;
  out.read = read_from_;
}

outbox_queue::output outbox_queue::page_read(
  std::vector<stored_message> xs, std::optional<place> next, time_point now) {
  reading_ = false;
  read_from_ = std::move(next);
  return added(std::move(xs), now);
}

outbox_queue::output outbox_queue::page_failed(time_point now) {
  reading_ = false;
  read_at_ = now + config_->retry_after;
  return go_on(now);
}

// -- people

std::optional<outbox_queue::output>
outbox_queue::drop(const std::string& id, time_point now) {
  for (auto x = messages_.begin(); x != messages_.end(); ++x) {
    if (id_of(x->first.key) != id)
      continue;
    x->second.finished = true; // An attempt that is under way ends first.
    if (later_.contains({x->second.due, x->first})) {
      stop_waiting(x);
      next_.push_front(x->first);
    }
    return go_on(now);
  }
  return std::nullopt;
}

std::vector<outbox_queue::status>
outbox_queue::list(std::size_t count_max, time_point now) const {
  auto result = std::vector<status>{};
  for (const auto failing : {true, false})
    for (const auto& [where, x] : messages_)
      if ((x.failures > 0) == failing && result.size() < count_max)
        result.push_back(
          {id_of(where.key), receiver_of(x.what), now - x.since, x.failures,
           x.last_error});
  return result;
}

} // namespace troupe::router
