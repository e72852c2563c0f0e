#include "router/actors/entities/entity_watches.hpp"

#include "actors/base/noncopyable.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/entity_key.hpp"

#include <chrono>
#include <functional>
#include <optional>
#include <utility>

namespace troupe::router {

namespace {

// This node does not hear of what other nodes write, as they do after a master has moved.
constexpr auto view_refresh_period = duration{std::chrono::seconds{1}};

constexpr auto view_deadline = duration{std::chrono::seconds{5}};

// A stream outlasts an election, but does not stay silent about a shard that is down.
constexpr auto view_timeout = duration{std::chrono::seconds{10}};

// No caller's own numbers get this high.
constexpr auto first_view_call = std::uint64_t{1} << 63;

} // namespace

/// Lives as long as its watchers do.
class entity_watches::view : public std::enable_shared_from_this<view>,
                             public noncopyable {
public:
  using handler = std::function<void(const invocation&, responder)>;

  view(
    std::shared_ptr<entity_watches> all, view_name name, invocation call, handler handle)
      : all_{std::move(all)}, name_{std::move(name)}, call_{std::move(call)},
        handle_{std::move(handle)}, succeeded_at_{all_->runtime_.now()} {
    call_.attempt = 1;
    call_.remaining = view_deadline;
    call_.stream = stream_kind::none;
  }
  ~view() {
    if (!failure)
      all_->views_.erase(name_);
  }

  /// Runs the method soon, or again after the present run.
  void refresh() {
    stale_ = true;
    if (!failure && !std::exchange(busy_, true))
      in(duration::zero(), &view::run);
  }

  void refresh_regularly() {
    refresh();
    if (!failure)
      in(view_refresh_period, &view::refresh_regularly);
  }

  std::uint64_t runs_begun = 0;
  std::uint64_t reply_run = 0; // Which one `reply` is from.
  std::shared_ptr<const std::string> reply;
  error failure;
  std::uint64_t last_watcher = 0;
  std::map<std::uint64_t, std::function<void()>> watchers;

private:
  void in(duration delay, void (view::*what)()) {
    all_->runtime_.after(delay, [itself = weak_from_this(), what] {
      if (const auto self = itself.lock())
        std::invoke(what, *self);
    });
  }

  void run() {
    stale_ = false;
    ++runs_begun;
    call_.id.number = first_view_call + ++all_->calls_count_;
    handle_(call_, responder{[itself = weak_from_this()](expected<std::string> x) {
              if (const auto self = itself.lock())
                self->ended(std::move(x));
            }});
  }

  void ended(expected<std::string> x) {
    busy_ = false;
    const auto now = all_->runtime_.now();
    if (x) {
      succeeded_at_ = now;
      reply_run = runs_begun;
      if (!reply || *reply != *x)
        reply = std::make_shared<const std::string>(std::move(*x));
    } else if (is_temporary(code_of(x.error())) && now - succeeded_at_ < view_timeout) {
      return;
    } else {
      failure = std::move(x.error());
      all_->views_.erase(name_);
    }
    if (stale_)
      refresh();
    // A watcher may end, and so leave the map.
    for (auto next = watchers.begin(); next != watchers.end();) {
      const auto [number, offer] = *next;
      offer();
      next = watchers.upper_bound(number);
    }
  }

  std::shared_ptr<entity_watches> all_;
  view_name name_;
  invocation call_;
  handler handle_;
  time_point succeeded_at_;
  bool busy_ = false;
  bool stale_ = false;
};

class entity_watches::watcher final : public message_source {
public:
  explicit watcher(std::shared_ptr<view> of)
      : of_{std::move(of)}, number_{++of_->last_watcher}, first_run_{
                                                            of_->runs_begun + 1} {
    of_->watchers.emplace(number_, [this] { offer(); });
    of_->refresh();
  }
  ~watcher() override { of_->watchers.erase(number_); }

  void next(receiver done) override {
    wanted_ = std::move(done);
    offer();
  }

private:
  void offer() {
    const auto& reply = of_->reply;
    const auto is_new
      = of_->reply_run >= first_run_ && reply != sent_ && (!sent_ || *reply != *sent_);
    if (!wanted_ || (!is_new && !of_->failure))
      return;
    const auto to = std::exchange(wanted_, nullptr);
    if (is_new) {
      sent_ = reply;
      to(std::optional{*reply});
    } else {
      to(of_->failure);
    }
  }

  std::shared_ptr<view> of_;
  std::uint64_t number_;
  std::uint64_t first_run_; // An earlier one may have missed a write of the reader.
  std::shared_ptr<const std::string> sent_;
  receiver wanted_;
};

void entity_watches::serve(method_definition& method, std::uint32_t key_field) {
  method.open = [self = shared_from_this(), handle = method.handle, key_field](
                  const invocation& x) -> expected<std::shared_ptr<message_source>> {
    auto name
      = view_name{entity_key(x.content, key_field), x.method, x.content, x.attachments};
    auto& known = self->views_[name];
    auto shared = known.lock();
    if (!shared) {
      shared = std::make_shared<view>(self, std::move(name), x, handle);
      known = shared;
      shared->refresh_regularly();
    }
    return std::shared_ptr<message_source>{std::make_shared<watcher>(shared)};
  };
}

void entity_watches::changed(const std::string& key) {
  if (views_.empty())
    return;
  for (auto x = views_.lower_bound({key, {}, {}, {}});
       x != views_.end() && std::get<0>(x->first) == key; ++x)
    x->second.lock()->refresh();
}

} // namespace troupe::router
