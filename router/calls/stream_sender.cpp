#include "router/calls/stream_sender.hpp"

#include "router/calls/stream_window.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::router {

// A loop, because a source that answers at once would otherwise nest its calls.
void stream_sender::go_on() {
  if (std::exchange(going_, true))
    return;
  const auto alive = shared_from_this();
  while (source_ && step()) {
  }
  going_ = false;
}

bool stream_sender::step() {
  if (next_) {
    const auto bytes = next_->size();
    const auto taken = to_.send(sent_ + 1, *next_);
    if (!taken)
      end(taken.error());
    if (!taken || !*taken)
      return false;
    next_.reset();
    ++sent_;
    unconsumed_.push_back(bytes);
    unconsumed_bytes_ += bytes;
    return true;
  }
  if (
    asked_ || unconsumed_.size() >= stream_window_messages
    || unconsumed_bytes_ >= stream_window_bytes)
    return false;
  asked_ = true;
  const auto source = source_; // Its answer may end the stream.
  source->next([itself = weak_from_this()](expected<std::optional<std::string>> x) {
    if (const auto self = itself.lock())
      self->got(std::move(x));
  });
  return true;
}

void stream_sender::got(expected<std::optional<std::string>> x) {
  asked_ = false;
  if (!x || !*x) {
    end(x ? error{} : x.error());
  } else if ((*x)->size() > stream_message_bytes_max) {
    end(fail(
      ec::too_large,
      fmt::format(
        "a message of the stream has {} bytes; split it into messages of at most {}",
        (*x)->size(), stream_message_bytes_max)));
  } else {
    next_ = std::move(*x);
    go_on();
  }
}

void stream_sender::credit(std::uint64_t consumed) {
  silent_beats_ = 0;
  while (!unconsumed_.empty() && sent_ - unconsumed_.size() < consumed) {
    unconsumed_bytes_ -= unconsumed_.front();
    unconsumed_.pop_front();
  }
  go_on();
}

bool stream_sender::beat() { return ++silent_beats_ <= reader_silent_beats_max; }

void stream_sender::stop() {
  next_.reset();
  const auto source = std::exchange(source_, nullptr);
}

void stream_sender::end(const error& why) {
  if (!source_)
    return;
  stop();
  to_.ended(why);
}

} // namespace troupe::router
