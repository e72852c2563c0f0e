#include "router/redis/pubsub/blocked_command.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::router {

namespace {

/// A longer timeout counts as none. The sum with the time could overflow.
constexpr auto block_ms_max = std::int64_t{100} * 365 * 24 * 60 * 60 * 1'000;

constexpr auto pause_after_failure = duration{std::chrono::milliseconds{100}};

} // namespace

blocked_command::blocked_command(
  const data_command& x, slot in, duration poll_interval, time_point now)
    : in_{in}, terms_{waiting_terms_of(x)},
      poll_interval_{poll_interval}, poll_at_{now + poll_interval} {
  const auto line = terms_.line.empty() ? std::string{line_of_readers} : terms_.line;
  for (auto& key : terms_.keys)
    lines_.push_back({topic_kind::key, x.origin.database.id, std::move(key), line});
  x.for_each_key([this](std::string_view key) { keys_.emplace_back(key); });
  if (is_write(x.spec->id))
    write_ = encode(x);
  look_ = write_ ? encode_probe(x) : encode(x);
  wants_write_ = write_ && !terms_.probes_first;
  wants_look_ = !wants_write_;
  if (x.number > 0 && x.number <= block_ms_max)
    timeout_at_ = now + std::chrono::milliseconds{x.number};
}

void blocked_command::found_nothing(const retry_advice& advice, time_point now) {
  is_first_ = false;
  if (!advice.again.empty() && !write_)
    look_.bytes = advice.again;
  poll_at_ = now + poll_interval_;
  if (advice.within_ms > 0)
    poll_at_ = std::min(poll_at_, now + std::chrono::milliseconds{advice.within_ms});
}

void blocked_command::attempt_ended(
  data_status status, std::string reply, time_point now) {
  const auto was_write = std::exchange(under_way_, request::none) == request::write;
  const auto may_repeat = status == data_status::no_quorum || status == data_status::busy
                          || (status == data_status::unknown && !was_write);
  has_failed_ = may_repeat;
  if (may_repeat && !is_first_) {
    poll_at_ = now + std::min(poll_interval_, pause_after_failure);
  } else if (const auto advice = read_nothing_yet(reply)) {
    found_nothing(*advice, now);
  } else if (reply == probe_says_try) {
    wants_write_ = true;
  } else if (
    !is_first_ && terms_.ignores_other_types && reply.starts_with("-WRONGTYPE")) {
    found_nothing({}, now);
  } else {
    // A pop that leaves elements wakes the next client by its own change of the key.
    is_served_ = was_write && lines_.size() == 1 && !reply.starts_with('-');
    ending_ = std::move(reply);
  }
}

void blocked_command::confirmed() { wants_look_ = wants_look_ || !has_failed_; }

void blocked_command::woken() {
  is_in_lines_ = false;
  (terms_.trusts_wakeups ? wants_write_ : wants_look_) = true;
}

void blocked_command::unblock(std::string_view error) {
  if (!ending_)
    ending_ = error.empty() ? terms_.timeout_reply : error_reply(error);
}

blocked_command::output blocked_command::next(time_point now) {
  // However short the timeout is, the command gets one whole attempt.
  if (now >= timeout_at_ && !is_first_)
    unblock({});
  if (now >= poll_at_) {
    wants_look_ = wants_look_ || under_way_ == request::none;
    poll_at_ = now + poll_interval_;
  }
  auto result = output{};
  if (under_way_ != request::none)
    return result;
  if (ending_)
    return {.reply = std::move(ending_), .has_used_wakeups = is_served_};
  if (std::exchange(wants_write_, false)) {
    // Meanwhile, further elements must wake other clients.
    result.leaves_lines = std::exchange(is_in_lines_, false);
    wants_look_ = false;
    under_way_ = request::write;
    result.attempt = blocked_attempt{in_, true, *write_};
  } else if (std::exchange(wants_look_, false)) {
    under_way_ = request::look;
    result.attempt = blocked_attempt{in_, false, look_, keys_};
  } else {
    result.joins_lines = !std::exchange(is_in_lines_, true);
  }
  return result;
}

time_point blocked_command::wake_at() const {
  return under_way_ == request::none ? std::min(poll_at_, timeout_at_) : poll_at_;
}

} // namespace troupe::router
