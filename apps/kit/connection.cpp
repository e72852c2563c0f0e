#include "apps/base/connection.hpp"

#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "apps/kit/service_object.hpp"
#include "apps/kit/stream_inboxes.hpp"
#include "cluster/model/uuid_wire.hpp"
#include "router/calls/admin.pb.h"
#include "router/calls/outside_attachments.hpp"
#include "router/calls/stream_admin.pb.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include <troupe/connection.hpp>

namespace troupe::apps {

/// The streams that a program reads through a `troupe::connection`.
///
/// The threads of the connection keep a request open at the node for each stream
/// (router/calls/stream_relay_actor.hpp). So a stream stays alive while the program does other
/// things. The program's own thread calls all functions.
class connection_streams : public noncopyable {
public:
  /// Lets the program's thread run a function when it waits next. Must be thread-safe.
  using poster = std::function<void(std::function<void()>)>;

  /// @pre `node` outlives this object.
  connection_streams(connection& node, poster post);
  ~connection_streams();

  [[nodiscard]] stream<std::string> open(detail::outgoing_call what);
  [[nodiscard]] bool empty() const { return inboxes_.empty(); }

private:
  class poller;

  random_source tickets_{entropy_seed()};
  stream_inboxes inboxes_;
  std::shared_ptr<poller> poller_;
};

namespace {

// A node answers each request about a stream within a second.
constexpr auto stream_poll_deadline = duration{std::chrono::seconds{10}};

} // namespace

/// Thread-safe.
class connection_streams::poller : public std::enable_shared_from_this<poller> {
public:
  using open_command = router::v1::OpenStreamCommand;
  using read_command = router::v1::ReadStreamCommand;

  poller(connection& node, poster post, stream_inboxes& to)
      : node_{node}, post_{std::move(post)}, inboxes_{to} {}

  void open(std::uint64_t number, const open_command& x) {
    const auto guard = std::scoped_lock{mutex_};
    open_[number].set_ticket(x.ticket());
    node_.ask_later(
      x, stream_poll_deadline,
      [self = shared_from_this(), number](const expected<open_command::Reply>& got) {
        self->answered(
          number,
          got ? read_command::Reply{} : expected<read_command::Reply>{got.error()});
      });
  }

  // Each later request repeats the number, so this one may fail.
  void credit(std::uint64_t number, std::uint64_t consumed) {
    const auto guard = std::scoped_lock{mutex_};
    const auto found = open_.find(number);
    if (found == open_.end())
      return;
    found->second.set_consumed(consumed);
    auto report = found->second;
    report.set_only_credit(true);
    node_.ask_later(
      report, stream_poll_deadline, [](const expected<read_command::Reply>&) {});
  }

  void cancel(std::uint64_t number) {
    const auto guard = std::scoped_lock{mutex_};
    const auto found = open_.extract(number);
    if (found.empty())
      return;
    auto command = router::v1::CancelCommand{};
    command.set_ticket(found.mapped().ticket());
    node_.ask_later(
      command, stream_poll_deadline,
      [](const expected<router::v1::CancelCommand::Reply>&) {});
  }

  /// After this, no member but the mutex is used.
  void forget_all() {
    const auto guard = std::scoped_lock{mutex_};
    open_.clear();
  }

private:
  void answered(std::uint64_t number, expected<read_command::Reply> x) {
    const auto guard = std::scoped_lock{mutex_};
    const auto found = open_.find(number);
    if (found == open_.end())
      return;
    const auto goes_on = x && !x->ended();
    if (!goes_on || !x->messages().empty())
      post_([&to = inboxes_, number, goes_on, got = std::move(x)] {
        if (got)
          for (const auto& message : got->messages())
            to.arrived(number, message);
        if (!goes_on)
          to.ended(
            number, got ? outcome<void>{} : outcome<void>{to_failure(got.error())});
      });
    if (goes_on)
      node_.ask_later(
        found->second, stream_poll_deadline,
        [self = shared_from_this(), number](expected<read_command::Reply> got) {
          self->answered(number, std::move(got));
        });
    else
      open_.erase(found);
  }

  std::mutex mutex_;
  connection& node_;
  poster post_;
  stream_inboxes& inboxes_;
  std::map<std::uint64_t, read_command> open_; // The next request of each stream.
};

connection_streams::connection_streams(connection& node, poster post)
    : poller_{std::make_shared<poller>(node, std::move(post), inboxes_)} {}

// The node ends the streams when nobody asks for them any more.
connection_streams::~connection_streams() { poller_->forget_all(); }

stream<std::string> connection_streams::open(detail::outgoing_call what) {
  auto command = poller::open_command{};
  command.set_ticket(cluster::uuid_to_wire(tickets_.draw_uuid()));
  command.set_service(std::move(what.service));
  command.set_method(what.what->name);
  command.set_request(std::move(what.request));
  command.set_idempotent(what.what->idempotent);
  command.mutable_attachments()->insert(what.attachments.begin(), what.attachments.end());
  if (what.deadline)
    command.set_deadline_ns(duration{*what.deadline}.count());
  auto made = inboxes_.add();
  const auto number = made.first;
  inboxes_.connect(
    number,
    {[this, number](std::uint64_t consumed) { poller_->credit(number, consumed); },
     [this, number] { poller_->cancel(number); }});
  poller_->open(number, command);
  return std::move(made.second);
}

} // namespace troupe::apps

namespace troupe {

namespace {

using namespace std::chrono_literals;

constexpr auto connect_deadline = duration{2s};

// Nodes answer earlier, by the deadline of the call or their setting call.deadline.
constexpr auto answer_margin = duration{5s};
constexpr auto answer_deadline = duration{60s};

constexpr auto attempts_max = 3;

/// Whether another node may answer instead.
bool is_lost(const error& why) {
  const auto code = code_of(why);
  return code == ec::link_lost || code == ec::unreachable || code == ec::stopping;
}

} // namespace

struct connection::engine {
  using command = router::v1::InvokeCommand;

  struct pending {
    std::uint64_t number = 0;
    command what;
    std::chrono::steady_clock::time_point end; // The deadline for all attempts.
    int attempt = 1;
  };

  struct answer {
    std::shared_ptr<pending> call;
    expected<command::Reply> what;
  };

  /// Returns why the call cannot be sent.
  [[nodiscard]] error prepare(const detail::outgoing_call& what) {
    // The node checks them too, but a value that is not UTF-8 would not reach it.
    auto why = router::check_outside_attachments(what.attachments);
    if (!why && !connected) {
      why = node.connect(address, connect_deadline);
      connected = !why;
    }
    return why;
  }

  void ask(std::shared_ptr<pending> call) {
    auto& x = *call;
    const auto left = std::max<duration>(x.end - std::chrono::steady_clock::now(), 1ms);
    if (x.what.has_deadline_ns())
      x.what.set_deadline_ns(std::max(left - answer_margin, duration{1ms}).count());
    node.ask_later(
      x.what, left, [this, call = std::move(call)](expected<command::Reply> got) {
        auto guard = std::lock_guard{mutex};
        answers.push_back({call, std::move(got)});
        arrived.notify_one();
      });
  }

  void end(const pending& call, const outcome<std::string>& x) {
    auto ended = calls.extract(call.number);
    if (ended.mapped().done)
      ended.mapped().done(x);
  }

  struct unanswered {
    reply done; // Null: the call is cancelled.
    std::string ticket;
  };

  std::string address;
  bool connected = false;
  std::uint64_t last_call = 0;
  random_source tickets{entropy_seed()};
  std::map<std::uint64_t, unanswered> calls;
  std::mutex mutex; // Guards the answers, which arrive on other threads.
  std::condition_variable arrived;
  std::deque<answer> answers;
  std::deque<std::function<void()>> stream_events;
  apps::connection node; // After the others, because its threads use them.
  apps::connection_streams streams{node, [this](std::function<void()> event) {
                                     auto guard = std::lock_guard{mutex};
                                     stream_events.push_back(std::move(event));
                                     arrived.notify_one();
                                   }};
};

connection::connection(std::string address) : engine_{std::make_unique<engine>()} {
  engine_->address = std::move(address);
}

connection::~connection() = default;

std::uint64_t connection::call(detail::outgoing_call what, reply done) {
  auto& in = *engine_;
  if (const auto why = in.prepare(what)) {
    done(apps::to_failure(why));
    return 0;
  }
  const auto next = std::make_shared<engine::pending>();
  next->number = ++in.last_call;
  next->what.set_service(std::move(what.service));
  next->what.set_method(what.what->name);
  next->what.set_request(std::move(what.request));
  next->what.set_idempotent(what.what->idempotent);
  next->what.mutable_attachments()->insert(
    what.attachments.begin(), what.attachments.end());
  auto limit = answer_deadline;
  if (what.deadline) {
    next->what.set_deadline_ns(duration{*what.deadline}.count());
    limit = *what.deadline + answer_margin;
  }
  next->end = std::chrono::steady_clock::now() + limit;
  next->what.set_ticket(cluster::uuid_to_wire(in.tickets.draw_uuid()));
  in.calls.emplace(
    next->number, engine::unanswered{std::move(done), next->what.ticket()});
  in.ask(next);
  return next->number;
}

stream<std::string> connection::open(detail::outgoing_call what) {
  if (const auto why = engine_->prepare(what))
    return apps::to_failure(why);
  return engine_->streams.open(std::move(what));
}

void connection::cancel(std::uint64_t call) {
  const auto found = engine_->calls.find(call);
  if (found == engine_->calls.end())
    return;
  const auto done = std::exchange(found->second.done, nullptr);
  if (!done)
    return;
  auto command = router::v1::CancelCommand{};
  command.set_ticket(found->second.ticket);
  engine_->node.ask_later(
    command, connect_deadline, [](const expected<router::v1::CancelCommand::Reply>&) {});
  done(fail(code::cancelled, "the caller has withdrawn the call"));
}

bool connection::receive() {
  auto& in = *engine_;
  if (in.calls.empty() && in.streams.empty())
    return false;
  auto next = std::optional<engine::answer>{};
  {
    auto lock = std::unique_lock{in.mutex};
    in.arrived.wait(
      lock, [&] { return !in.answers.empty() || !in.stream_events.empty(); });
    if (in.answers.empty()) {
      const auto event = std::move(in.stream_events.front());
      in.stream_events.pop_front();
      lock.unlock();
      event();
      return true;
    }
    next.emplace(std::move(in.answers.front()));
    in.answers.pop_front();
  }
  auto& call = *next->call;
  if (next->what) {
    in.end(call, std::move(*next->what->mutable_reply()));
  } else if (
    call.what.idempotent() && is_lost(next->what.error()) && call.attempt < attempts_max
    && in.calls.at(call.number).done) {
    ++call.attempt;
    in.ask(next->call);
  } else {
    in.end(call, apps::to_failure(next->what.error()));
  }
  return true;
}

} // namespace troupe
