#include "actors/remote/codec_wire.hpp"
#include "storage/clocks/clocks.pb.h"
#include "storage/clocks/comparison_actor.hpp"

#include <cstdint>

namespace troupe::clocks {

namespace {

// The year 2200. Differences of times from 1970 to then do not overflow.
constexpr auto wall_ns_max = std::int64_t{7'258'118'400} * 1'000'000'000;

void to_wire(const clock_query& x, v1::ClockQuestion& out) {
  out.set_round(x.round);
  out.set_has_jumped(x.has_jumped);
}

bool from_wire(const v1::ClockQuestion& in, clock_query& out) {
  out = {in.round(), in.has_jumped()};
  return true;
}

void to_wire(const clock_answer& x, v1::ClockAnswer& out) {
  out.set_round(x.round);
  out.set_system_ns(x.system.time_since_epoch().count());
  out.set_used_ns(x.used.time_since_epoch().count());
  out.set_confirmed(x.confirmed);
}

bool from_wire(const v1::ClockAnswer& in, clock_answer& out) {
  const auto is_time = [](std::int64_t x) { return x >= 0 && x <= wall_ns_max; };
  out = {
    in.round(), wall_point{duration{in.system_ns()}}, wall_point{duration{in.used_ns()}},
    in.confirmed()};
  return is_time(in.system_ns()) && is_time(in.used_ns());
}

} // namespace

void register_codecs(actors::message_codecs& codecs) {
  add_codec<clock_query, v1::ClockQuestion>(
    codecs, actors::lane::control, to_wire, from_wire);
  add_codec<clock_answer, v1::ClockAnswer>(
    codecs, actors::lane::control, to_wire, from_wire);
}

} // namespace troupe::clocks
