#include "router/calls/stream_relay_actor.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::router {

namespace {

constexpr auto relay_tick = duration{std::chrono::seconds{1}};
constexpr auto relay_silent_ticks_max = 10U;
constexpr auto relayed_streams_max = std::size_t{10'000};

class stream_relay_state {
public:
  static inline constexpr const char* name = "stream-relay";
  using pointer = stream_relay_actor::stateful_pointer<stream_relay_state>;

  explicit stream_relay_state(pointer self) : self_{self} {}

  void start(const actors::actor_context* context) { context_ = context; }

  caf::result<caf::ok_atom> open(open_relayed& x) {
    const auto ticket = x.what.ticket;
    if (streams_.size() >= relayed_streams_max)
      return fail(
        ec::busy, "programs read too many streams through this node; use another one");
    if (!streams_.emplace(ticket, relayed{x.through}).second)
      return fail(ec::already_exists, "another stream has this ticket; draw a new one");
    const auto self = caf::actor_cast<stream_relay_actor>(self_);
    x.what.request.each = std::make_shared<const std::function<void(std::string)>>(
      [self, ticket](std::string message) {
        caf::anon_send(self, relayed_event{ticket, std::move(message), {}});
      });
    caf::anon_send(
      x.through,
      external_request{
        std::move(x.what), [self, ticket](const external_answer& answer) {
          caf::anon_send(self, relayed_event{ticket, std::nullopt, answer.why});
        }});
    if (!std::exchange(ticking_, true))
      context_->clock->after(self_, relay_tick, caf::tick_atom_v);
    return caf::ok_atom_v;
  }

  caf::result<relayed_messages> read(const read_relayed& x) {
    const auto found = streams_.find(x.ticket);
    if (found == streams_.end())
      return fail(
        ec::link_lost,
        "this node does not have the stream: the connection has moved, or was silent for too "
        "long; open the stream again");
    auto& of = found->second;
    of.silent_ticks = 0;
    // What a program has not fetched cannot be consumed, whatever it says.
    if (const auto consumed = std::min(x.consumed, of.fetched); consumed > of.consumed) {
      of.consumed = consumed;
      caf::anon_send(of.through, credit_external_stream{x.ticket, consumed});
    }
    if (x.only_credit)
      return relayed_messages{};
    answer_empty(of);
    const auto promise = self_->make_response_promise<relayed_messages>();
    of.asked = promise;
    offer(found);
    return promise;
  }

  void on(relayed_event& x) {
    const auto found = streams_.find(x.ticket);
    if (found == streams_.end())
      return;
    if (x.message)
      found->second.messages.push_back(std::move(*x.message));
    else
      found->second.end = std::move(x.why);
    offer(found);
  }

  void tick() {
    for (auto next = streams_.begin(); next != streams_.end();) {
      auto& x = next->second;
      answer_empty(x);
      if (++x.silent_ticks <= relay_silent_ticks_max) {
        ++next;
        continue;
      }
      caf::anon_send(x.through, cancel_external_call{next->first});
      next = streams_.erase(next);
    }
    ticking_ = !streams_.empty();
    if (ticking_)
      context_->clock->after(self_, relay_tick, caf::tick_atom_v);
  }

private:
  struct relayed {
    external_calls_actor through;
    std::vector<std::string> messages{};
    std::optional<error> end{};
    std::uint64_t fetched = 0;
    std::uint64_t consumed = 0;
    std::uint32_t silent_ticks = 0;
    std::optional<caf::typed_response_promise<relayed_messages>> asked{};
  };

  static void answer_empty(relayed& x) {
    if (auto asked = std::exchange(x.asked, std::nullopt))
      asked->deliver(relayed_messages{});
  }

  void offer(std::map<uuid, relayed>::iterator which) {
    auto& x = which->second;
    if (!x.asked || (x.messages.empty() && !x.end))
      return;
    auto asked = *std::exchange(x.asked, std::nullopt);
    const auto fails = x.messages.empty() && *x.end;
    const auto ended = x.end && !*x.end;
    x.fetched += x.messages.size();
    if (fails)
      asked.deliver(*x.end);
    else
      asked.deliver(relayed_messages{std::exchange(x.messages, {}), ended});
    if (fails || ended)
      streams_.erase(which);
  }

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  std::map<uuid, relayed> streams_;
  bool ticking_ = false;
};

stream_relay_actor::behavior_type make_stream_relay(
  stream_relay_state::pointer self, const actors::actor_context* context) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(context);
  return {
    [state](open_relayed& x) { return state->open(x); },
    [state](const read_relayed& x) { return state->read(x); },
    [state](relayed_event& x) { state->on(x); },
    [state](caf::tick_atom) { state->tick(); },
  };
}

} // namespace

stream_relay_actor
spawn_stream_relay(caf::actor_system& engine, const actors::actor_context* context) {
  return engine.spawn(make_stream_relay, context);
}

} // namespace troupe::router
