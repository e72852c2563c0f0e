#include "apps/kit/stream_inboxes.hpp"

#include "router/calls/stream_window.hpp"

#include <deque>
#include <optional>

namespace troupe::apps {

struct stream_inboxes::inbox {
  using message = std::optional<std::string>;

  stream_inboxes* owner = nullptr; // Null after the end.
  std::uint64_t number = 0;
  way_back provider{};
  std::deque<std::string> messages{};
  outcome<void> end{};
  router::stream_meter meter{};
  std::shared_ptr<detail::delivery<message>> wanted{};
  std::function<void(const std::function<void()>&)> on_behalf{};

  /// @pre there is a message, or an end.
  [[nodiscard]] outcome<message> take() {
    if (messages.empty())
      return end ? outcome<message>{message{}} : outcome<message>{end.why()};
    auto first = std::move(messages.front());
    messages.pop_front();
    if (meter.consumed(first.size()) && owner != nullptr && provider.credit)
      provider.credit(meter.count());
    return message{std::move(first)};
  }

  void offer() {
    const auto to = std::exchange(wanted, nullptr);
    if (!to)
      return;
    if (const auto within = std::exchange(on_behalf, nullptr))
      within([&] { to->deliver(take()); });
    else
      to->deliver(take());
  }
};

class stream_inboxes::reader final : public detail::stream_source<std::string> {
public:
  explicit reader(std::shared_ptr<inbox> from) : from_{std::move(from)} {}

  ~reader() override {
    if (from_->owner == nullptr)
      return;
    std::exchange(from_->owner, nullptr)->open_.erase(from_->number);
    from_->end = detail::stream_closed();
    if (from_->provider.cancel)
      from_->provider.cancel();
    from_->offer();
  }

  [[nodiscard]] result<inbox::message> next() override {
    auto& from = *from_;
    if (from.wanted)
      return detail::stream_read_twice();
    if (!from.messages.empty() || from.owner == nullptr)
      return from.take();
    from.wanted = std::make_shared<detail::delivery<inbox::message>>();
    if (from.owner->host_ != nullptr)
      from.on_behalf = from.owner->host_->answering();
    return result<inbox::message>{from.wanted};
  }

private:
  std::shared_ptr<inbox> from_;
};

// A coroutine that waits may own further streams, so all must have ended before the first one is
// destroyed.
stream_inboxes::~stream_inboxes() {
  for (const auto& [number, x] : open_) {
    x->owner = nullptr;
    x->end = fail(code::cancelled, "what the stream was opened through has ended");
  }
  for (const auto& [number, x] : open_)
    x->wanted = nullptr;
}

std::pair<std::uint64_t, stream<std::string>> stream_inboxes::add() {
  const auto made = std::make_shared<inbox>(inbox{this, ++last_});
  open_.emplace(last_, made);
  return {last_, stream<std::string>{std::make_unique<reader>(made)}};
}

void stream_inboxes::connect(std::uint64_t number, way_back to) {
  if (const auto found = open_.find(number); found != open_.end())
    found->second->provider = std::move(to);
}

void stream_inboxes::arrived(std::uint64_t number, std::string message) {
  const auto found = open_.find(number);
  if (found == open_.end())
    return;
  const auto to = found->second; // The reader may close the stream.
  to->messages.push_back(std::move(message));
  to->offer();
}

void stream_inboxes::ended(std::uint64_t number, const outcome<void>& how) {
  const auto found = open_.extract(number);
  if (found.empty())
    return;
  auto& x = *found.mapped();
  x.owner = nullptr;
  x.end = how;
  x.offer();
}

} // namespace troupe::apps
