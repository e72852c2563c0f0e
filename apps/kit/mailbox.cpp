#include "apps/kit/mailbox.hpp"

#include <fmt/format.h>

namespace troupe::apps {

outcome<void> mailbox::put(message x) {
  const auto lock = std::lock_guard{mutex_};
  if (refusal_)
    return *refusal_;
  if (waiting_.size() + running_ >= count_max_)
    return fail(
      code::busy,
      fmt::format(
        "the actor {} has {} messages already; send fewer, or raise its mailbox_max",
        label_, count_max_));
  waiting_.push_back(std::move(x));
  if (wake_ && !std::exchange(awake_, true))
    wake_();
  return {};
}

void mailbox::seal(std::function<void()> done) {
  auto lock = std::unique_lock{mutex_};
  refusal_ = fail(code::not_found, fmt::format("the actor {} was stopped", label_));
  emptied_ = std::move(done);
  end_if_empty(std::move(lock));
}

void mailbox::close(const failure& why) {
  auto lock = std::unique_lock{mutex_};
  refusal_ = why;
  const auto left = std::exchange(waiting_, {});
  lock.unlock();
  for (const auto& x : left)
    if (x.what.refuse)
      x.what.refuse(why);
}

void mailbox::attach(std::function<void()> wake) {
  const auto lock = std::lock_guard{mutex_};
  wake_ = std::move(wake);
  awake_ = !waiting_.empty();
  if (awake_)
    wake_();
}

void mailbox::detach() {
  const auto lock = std::lock_guard{mutex_};
  wake_ = nullptr;
}

std::optional<mailbox::message> mailbox::take() {
  const auto lock = std::lock_guard{mutex_};
  awake_ = !waiting_.empty();
  if (!awake_)
    return std::nullopt;
  auto next = std::move(waiting_.front());
  waiting_.pop_front();
  ++running_;
  return next;
}

void mailbox::finished() {
  auto lock = std::unique_lock{mutex_};
  --running_;
  end_if_empty(std::move(lock));
}

void mailbox::end_if_empty(std::unique_lock<std::mutex> lock) {
  if (!emptied_ || running_ > 0 || !waiting_.empty())
    return;
  const auto done = std::exchange(emptied_, nullptr);
  lock.unlock();
  done();
}

} // namespace troupe::apps
