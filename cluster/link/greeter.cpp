#include "cluster/link/greeter.hpp"

#include "cluster/keys/keys.hpp"

#include <utility>

namespace troupe::cluster {

namespace {

// To forget a node only costs another probe.
constexpr auto releases_remembered_max = std::size_t{4'096};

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
  // The bulk lane is dialled when the control lane is accepted, so the release is known.
  const auto asks_release = dial.lane == actors::lane::control && !dial.falls_back;
  auto first = hello{
    .cluster_name = self_.cluster_name,
    .cluster = self_.cluster,
    .from = self_.self,
    .link_address = self_.link_address,
    .version_min = asks_release ? distinct_link_version : link_version_min,
    .version_max = link_version_max,
    .association = dial.association,
    .lane = dial.lane,
    .window_bytes = config_.window_bytes(dial.lane),
    .process = self_.process};
  greetings_.emplace(connection, greeting{now, dial, first});
  out.frames.push_back({connection, std::move(first)});
  return out;
}

expected<link_offer>
greeter::judge_frame(const greeting& state, const link_frame& frame) const {
  if (const auto* refusal = std::get_if<refuse>(&frame))
    return fail(refusal->code, "refused by the peer: " + refusal->why);
  if (state.waiting)
    return fail(ec::malformed, "a hello must wait for its answer");
  if (!state.dial) {
    if (const auto* theirs = std::get_if<hello>(&frame))
      return judge(self_, *theirs);
    return fail(ec::malformed, "a connection must begin with a hello");
  }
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
  if (found == greetings_.end() || take_version_answer(out, connection, frame))
    return out;
  auto offer = judge_frame(found->second, frame);
  if (offer && invalid)
    offer = invalid;
  if (offer)
    if (auto why = identify(*offer, who))
      offer = std::move(why);
  if (offer)
    if (auto why = judge_addresses(self_, *offer, who.address))
      offer = std::move(why);
  if (offer) {
    admit(out, connection, std::move(*offer));
  } else {
    if (!std::holds_alternative<refuse>(frame))
      refuse_with(out, connection, offer.error());
    out.closes.push_back(connection);
    give_up(out, connection, offer.error());
  }
  return out;
}

bool greeter::take_version_answer(
  output& out, connection_id connection, const link_frame& frame) {
  const auto& state = greetings_.at(connection);
  if (!state.dial)
    return false;
  auto dial = *state.dial;
  const auto* refusal = std::get_if<refuse>(&frame);
  const auto is_old = refusal != nullptr && is_of_7d9aa6a(*refusal);
  const auto may_fall_back = refusal != nullptr && refusal->code == ec::version_mismatch
                             && state.sent.version_min > link_version_min;
  if (!dial.probes && !may_fall_back)
    return false;
  out.closes.push_back(connection);
  if (dial.probes) {
    greetings_.erase(connection);
    end_probe(out, *dial.probes, is_old);
  } else if (is_old) {
    give_up(out, connection, node_of_7d9aa6a());
  } else {
    greetings_.erase(connection);
    dial.falls_back = true;
    out.dials.push_back(std::move(dial));
  }
  return true;
}

void greeter::admit(output& out, connection_id connection, link_offer offer) {
  // 7d9aa6a has no keys, and only nodes have an address.
  const auto is_in_doubt = !offer.ours && offer.version < distinct_link_version
                           && offer.lane == actors::lane::control
                           && offer.who.role == key_role::none && !offer.address.empty();
  const auto known = releases_.find(offer.peer.id);
  const auto is_known
    = known != releases_.end() && known->second.incarnation == offer.peer.incarnation;
  if (is_in_doubt && !is_known) {
    out.dials.push_back(
      {offer.association, offer.lane, std::nullopt, offer.address, false, offer.peer});
    greetings_.at(connection).waiting = std::move(offer);
  } else if (is_in_doubt && known->second.is_refused) {
    refuse_with(out, connection, node_of_7d9aa6a());
    out.closes.push_back(connection);
    give_up(out, connection, node_of_7d9aa6a());
  } else {
    greetings_.erase(connection);
    out.offers.push_back({connection, std::move(offer)});
  }
}

void greeter::end_probe(output& out, const peer_identity& of, bool is_refused) {
  if (releases_.size() >= releases_remembered_max)
    releases_.clear();
  auto& known = releases_[of.id];
  // A probe that fails says nothing against an earlier one that was answered.
  known = {
    of.incarnation,
    is_refused || (known.incarnation == of.incarnation && known.is_refused)};
  auto waiting = std::vector<ready>{};
  for (const auto& [connection, state] : greetings_)
    if (state.waiting && state.waiting->peer == of)
      waiting.push_back({connection, *state.waiting});
  for (auto& x : waiting)
    admit(out, x.connection, std::move(x.offer));
}

// A node of 0c2b9207 that can only dial out must still get its link.
greeter::output greeter::not_reached(const greeting_dial& dial) {
  auto out = output{};
  if (dial.probes)
    end_probe(out, *dial.probes, false);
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
    if (!greetings_.contains(connection))
      continue; // The end of its probe has decided it.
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
  const auto dial = std::move(found->second.dial);
  greetings_.erase(found);
  if (dial && dial->probes)
    end_probe(out, *dial->probes, false);
  else if (dial)
    out.failures.push_back({*dial, why});
}

} // namespace troupe::cluster
