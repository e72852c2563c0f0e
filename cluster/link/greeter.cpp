#include "cluster/link/greeter.hpp"

#include "cluster/keys/keys.hpp"

#include <algorithm>
#include <utility>

namespace troupe::cluster {

namespace {

/// Sets who the peer is. What it says of itself counts only as far as its key permits it.
error identify(link_offer& offer, const actors::peer_proof& who) {
  const auto is_client = offer.peer.role == link_role::client;
  if (is_client)
    offer.address
      .clear(); // Nobody dials a client, and it must not claim a node's address.
  offer.who = who;
  if (who.role == key_role::none || who.role == key_role::node)
    return {};
  const auto role = std::string{to_string(who.role)};
  if (!is_client)
    return fail(
      ec::unauthorized, "the key of " + who.name + " is that of a " + role
                          + "; a node needs the cluster key");
  offer.peer.id = client_id_for(role + "/" + who.name, offer.peer.id);
  return {};
}

} // namespace

greeter::output greeter::accepted(connection_id connection, time_point now) {
  auto out = output{};
  auto strangers = std::size_t{0};
  auto oldest = greetings_.end();
  for (auto i = greetings_.begin(); i != greetings_.end(); ++i)
    if (!i->second.dial && ++strangers > 0)
      if (oldest == greetings_.end() || i->second.since < oldest->second.since)
        oldest = i;
  // Somebody who opens many connections and says nothing must not keep others out.
  if (strangers >= config_.greeting_count_max) {
    out.closes.push_back(oldest->first);
    greetings_.erase(oldest);
  }
  greetings_.emplace(connection, greeting{now, std::nullopt, {}});
  return out;
}

greeter::output
greeter::dialled(connection_id connection, const greeting_dial& dial, time_point now) {
  auto out = output{};
  auto first = hello{
    .cluster_name = self_.cluster_name,
    .cluster = self_.cluster,
    .from = self_.self,
    .link_address = self_.link_address,
    .version_min = link_version_min,
    .version_max = link_version_max,
    .association = dial.association,
    .lane = dial.lane,
    .window_bytes = config_.window_bytes(dial.lane)};
  greetings_.emplace(connection, greeting{now, dial, first});
  out.frames.push_back({connection, std::move(first)});
  return out;
}

expected<link_offer>
greeter::judge_frame(const greeting& state, const link_frame& frame) const {
  if (!state.dial) {
    if (const auto* theirs = std::get_if<hello>(&frame))
      return judge(self_, *theirs);
    return fail(ec::malformed, "a connection must begin with a hello");
  }
  if (const auto* refusal = std::get_if<refuse>(&frame))
    return fail(refusal->code, "refused by the peer: " + refusal->why);
  const auto* theirs = std::get_if<welcome>(&frame);
  if (theirs == nullptr)
    return fail(ec::malformed, "a hello must be answered by a welcome");
  auto result = judge(self_, state.sent, *theirs);
  if (result && state.dial->expected && *state.dial->expected != result->peer.id)
    return fail(
      ec::unreachable,
      "another node, " + result->peer.name.value() + ", now uses that address");
  return result;
}

greeter::output greeter::arrived(
  connection_id connection, const link_frame& frame, const actors::peer_proof& who,
  const error& invalid) {
  auto out = output{};
  auto found = greetings_.find(connection);
  if (found == greetings_.end())
    return out;
  auto offer = judge_frame(found->second, frame);
  if (offer && invalid)
    offer = invalid;
  if (offer)
    if (auto why = identify(*offer, who))
      offer = std::move(why);
  if (offer) {
    greetings_.erase(found);
    out.offers.push_back({connection, std::move(*offer)});
  } else {
    if (!std::holds_alternative<refuse>(frame))
      refuse_with(out, connection, offer.error());
    out.closes.push_back(connection);
    give_up(out, connection, offer.error());
  }
  return out;
}

greeter::output greeter::broke(connection_id connection, const error& why) {
  auto out = output{};
  if (greetings_.contains(connection))
    give_up(out, connection, why);
  return out;
}

greeter::output greeter::tick(time_point now) {
  auto out = output{};
  auto late = std::vector<connection_id>{};
  for (const auto& [connection, state] : greetings_)
    if (now - state.since >= config_.handshake_deadline)
      late.push_back(connection);
  for (auto connection : late) {
    auto why = fail(ec::deadline_exceeded, "the handshake took too long");
    refuse_with(out, connection, why);
    out.closes.push_back(connection);
    give_up(out, connection, why);
  }
  return out;
}

void greeter::refuse_with(output& out, connection_id connection, const error& why) {
  out.frames.push_back({connection, refuse{code_of(why), sentence_of(why)}});
}

void greeter::give_up(output& out, connection_id connection, const error& why) {
  auto found = greetings_.find(connection);
  out.refusals.push_back({connection, why});
  if (found->second.dial)
    out.failures.push_back({*found->second.dial, why});
  greetings_.erase(found);
}

} // namespace troupe::cluster
