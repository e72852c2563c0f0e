#include "router/actors/outbox/delivery_turns.hpp"

#include "router/calls/message_calls.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::router {

delivery_turns::receiver_state& delivery_turns::touch(const receiver_name& x) {
  auto& service = services_[x.service];
  const auto found = service.receivers.try_emplace(x.entity).first;
  if (!std::exchange(found->second.is_candidate, true))
    service.candidates.push_back(found);
  return found->second;
}

std::uint64_t delivery_turns::enqueue(const receiver_name& to, bool got_no_answer) {
  auto& state = touch(to);
  (got_no_answer ? state.unanswered : state.tickets).insert(++last_ticket_);
  return last_ticket_;
}

void delivery_turns::withdraw(const receiver_name& to, std::uint64_t ticket) {
  auto& state = touch(to);
  state.tickets.erase(ticket);
  state.unanswered.erase(ticket);
}

void delivery_turns::end_pause(const receiver_name& x, receiver_state& state) {
  if (const auto until = std::exchange(state.paused_until, std::nullopt))
    pauses_.erase({*until, x});
}

std::optional<delivery_turns::turn> delivery_turns::next(time_point now) {
  while (wake_at() <= now) {
    const auto name = pauses_.begin()->second;
    auto& state = touch(name);
    end_pause(name, state);
    if (std::exchange(state.probing, false))
      state.silences = 0;
  }
  for (auto x = services_.begin(); x != services_.end();) {
    if (const auto found = next_of(x->second))
      return found;
    x = x->second.receivers.empty() ? services_.erase(x) : std::next(x);
  }
  return std::nullopt;
}

std::optional<delivery_turns::turn> delivery_turns::next_of(service_state& service) {
  const auto limit = std::size_t{std::min(config_->under_way_max, config_->messages_max)};
  while (!service.candidates.empty() && service.under_way < limit
         && service.bytes < config_->bytes_max.bytes / 2) {
    const auto found = service.candidates.front();
    service.candidates.pop_front();
    auto& x = found->second;
    const auto unused = limit - service.under_way;
    const auto room
      = found->first ? (unused - std::min(unused, x.under_way) + 1) / 2 : unused;
    const auto repeats
      = !x.unanswered.empty() && !x.paused_until && !x.probing
        && (x.tickets.empty() || *x.unanswered.begin() < *x.tickets.begin());
    if (auto& from = repeats ? x.unanswered : x.tickets; room > 0 && !from.empty()) {
      service.candidates.push_back(found);
      const auto probes = repeats && x.silences > 0;
      return turn{from.extract(from.begin()).value(), probes ? 1 : room, probes};
    }
    x.is_candidate = false; // Until one of its messages or its pause ends.
    if (x.tickets.empty() && x.unanswered.empty() && x.under_way == 0 && !x.paused_until)
      service.receivers.erase(found);
  }
  return std::nullopt;
}

void delivery_turns::began(
  const receiver_name& to, std::size_t bytes, bool probes, time_point now) {
  auto& state = touch(to);
  ++state.under_way;
  if (probes) {
    state.probing = true;
    end_pause(to, state);
    state.paused_until = now + std::min<duration>(config_->deadline, provider_wait_max)
                         + 2 * server_report_delay_max;
    pauses_.emplace(*state.paused_until, to);
  }
  auto& service = services_.at(to.service);
  ++service.under_way;
  service.bytes += bytes;
}

void delivery_turns::ended(
  const receiver_name& to, std::size_t bytes, bool probes, bool answered,
  time_point now) {
  auto& state = touch(to);
  --state.under_way;
  auto& service = services_.at(to.service);
  --service.under_way;
  service.bytes -= bytes;
  if (answered || probes)
    state.probing = false;
  if (answered) {
    state.silences = 0;
    end_pause(to, state);
  } else if (probes || state.silences == 0) {
    end_pause(to, state);
    state.paused_until = now + config_->pause_after(++state.silences);
    pauses_.emplace(*state.paused_until, to);
  }
}

} // namespace troupe::router
