#include "apps/base/connection.hpp"

#include "actors/base/random.hpp"
#include "apps/kit/connection_streams.hpp"
#include "apps/kit/service_object.hpp"
#include "cluster/model/uuid_wire.hpp"
#include "router/calls/admin.pb.h"
#include "router/calls/outside_attachments.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include <troupe/connection.hpp>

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
    std::chrono::steady_clock::time_point end; // Of the call, with all its attempts.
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
  auto order = router::v1::CancelCommand{};
  order.set_ticket(found->second.ticket);
  engine_->node.ask_later(
    order, connect_deadline, [](const expected<router::v1::CancelCommand::Reply>&) {});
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
