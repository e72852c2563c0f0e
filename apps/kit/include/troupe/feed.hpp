/// Publish-subscribe for streaming RPCs: a service's `feed` sends each message to all its readers.
///
///     troupe::stream<News> Follow(const Request&) override { return news_.subscribe(); }
///
///     troupe::result<Reply> Announce(const News& x) override {
///       news_.send(x);
///       return Reply{};
///     }
///
///     troupe::feed<News> news_{*this};
///
/// `send` never waits. So the stream of a reader that is too far behind fails with `code::busy`.
/// A feed is in memory, and is not shared with the same service on other nodes.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <troupe/service.hpp>

namespace troupe {

/// Sends messages of type `T` to any number of streams. Declare it as a member of a service.
template <class T>
class feed {
public:
  /// At most `behind_max` messages may wait for one subscriber.
  explicit feed(service& owner, std::size_t behind_max = 1'000)
      : host_{detail::host_of(owner)}, behind_max_{behind_max} {}
  feed(const feed&) = delete;
  feed& operator=(const feed&) = delete;
  /// Ends all current streams, as `close` does.
  ~feed() { close(); }

  /// Returns a stream of what is sent from now on.
  [[nodiscard]] stream<T> subscribe() {
    if (all_.size() == all_.capacity())
      forget_ended();
    const auto waiting = std::make_shared<backlog>();
    all_.push_back(waiting);
    return stream<T>{std::make_unique<subscription>(host_, waiting)};
  }

  /// Queues the message for each current subscriber, and does not wait.
  void send(T message) {
    forget_ended();
    const auto shared = std::make_shared<const T>(std::move(message));
    for (const auto& x : all_) {
      if (x->messages.size() < behind_max_)
        x->messages.push_back(shared);
      else
        x->abort(
          fail(code::busy, "the reader is too slow for this feed; subscribe again"));
      x->notify();
    }
  }

  /// Ends all current streams. Their readers still receive the queued messages.
  void close() {
    forget_ended();
    for (const auto& x : std::exchange(all_, {})) {
      x->end.emplace();
      x->notify();
    }
  }

  /// Returns the number of streams that have not ended.
  [[nodiscard]] std::size_t subscribers() {
    forget_ended();
    return all_.size();
  }

private:
  struct backlog {
    std::deque<std::shared_ptr<const T>> messages;
    std::optional<outcome<void>> end;
    std::function<void()> wake;
    bool awaited = false;

    void abort(failure why) {
      messages.clear();
      end.emplace(std::move(why));
    }

    void notify() {
      if (const auto first = std::exchange(wake, nullptr))
        first();
    }

    /// @pre there is a message, or an end.
    [[nodiscard]] outcome<std::optional<T>> take() {
      if (messages.empty() && !*end)
        return end->why();
      if (messages.empty())
        return std::optional<T>{};
      auto first = std::optional<T>{*messages.front()};
      messages.pop_front();
      return first;
    }
  };

  class subscription final : public detail::stream_source<T> {
  public:
    subscription(detail::host& in, std::shared_ptr<backlog> from)
        : host_{in}, from_{std::move(from)} {}
    ~subscription() override {
      from_->abort(detail::stream_closed());
      from_->notify();
    }

    // The host resumes the reader on behalf of its own call, and ends the wait if that ends.
    [[nodiscard]] result<std::optional<T>> next() override {
      if (from_->awaited)
        return detail::stream_read_twice();
      if (!from_->messages.empty() || from_->end)
        return from_->take();
      auto to = std::make_shared<detail::delivery<std::optional<T>>>();
      from_->awaited = true;
      from_->wake = host_.expect(
        {std::chrono::milliseconds::max()}, [from = from_, to](const outcome<void>& x) {
          from->awaited = false;
          if (!x)
            from->abort(x.why());
          to->deliver(from->take());
        });
      return result<std::optional<T>>{to};
    }

  private:
    detail::host& host_;
    std::shared_ptr<backlog> from_;
  };

  void forget_ended() {
    std::erase_if(all_, [](const auto& x) { return x->end.has_value(); });
  }

  detail::host& host_;
  std::size_t behind_max_;
  std::vector<std::shared_ptr<backlog>> all_;
};

} // namespace troupe
