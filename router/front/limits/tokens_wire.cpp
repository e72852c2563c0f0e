#include "actors/remote/codec_wire.hpp"
#include "router/front/limits/messages.hpp"
#include "router/front/limits/tokens.pb.h"

#include <chrono>

namespace troupe::router::front {

namespace {

// A burst is worth at most a year. Sums of such times do not overflow.
constexpr auto first_in_max = duration{std::chrono::days{800}};

void to_wire(const token_request& x, v1::TokenQuestion& out) {
  out.set_limit(x.limit);
  out.set_key(x.key);
  out.set_number(x.number);
  out.set_wanted(x.wanted);
  out.set_used(x.used);
}

bool from_wire(const v1::TokenQuestion& in, token_request& out) {
  out = {in.limit(), in.key(), in.number(), in.wanted(), in.used()};
  return !out.limit.empty();
}

void to_wire(const token_answer& x, v1::TokenAnswer& out) {
  out.set_limit(x.limit);
  out.set_key(x.key);
  out.set_number(x.number);
  out.set_granted(x.granted);
  out.set_first_in_ns(x.first_in.count());
}

bool from_wire(const v1::TokenAnswer& in, token_answer& out) {
  out = {in.limit(), in.key(), in.number(), in.granted(), duration{in.first_in_ns()}};
  return !out.limit.empty() && out.first_in >= -first_in_max
         && out.first_in <= first_in_max;
}

} // namespace

// Clients decide how many of these there are, so they must not share a lane with votes.
void register_token_codecs(actors::message_codecs& codecs) {
  add_codec<token_request, v1::TokenQuestion>(
    codecs, actors::lane::bulk, to_wire, from_wire);
  add_codec<token_answer, v1::TokenAnswer>(
    codecs, actors::lane::bulk, to_wire, from_wire);
}

} // namespace troupe::router::front
