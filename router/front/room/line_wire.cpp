#include "router/front/room/line.hpp"
#include "router/front/room/line.pb.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::router::front {

namespace {

/// Sums of two such times cannot overflow.
bool is_line_time(duration x) {
  constexpr auto limit = duration{std::int64_t{1} << 61};
  return -limit < x && x < limit;
}

bool has_valid_terms(const room_terms& x) {
  constexpr auto day = std::chrono::hours{24};
  return x.interval > duration{0} && x.interval <= day
         && x.stay >= std::chrono::seconds{1} && x.stay <= day
         && x.active_max <= std::uint64_t{1} << 32;
}

bool has_valid_absences(const room_line& x) {
  auto before = x.expired;
  for (const auto* places : {&x.revoked, &x.unseen})
    for (const auto place : *places)
      if (place <= std::exchange(before, place))
        return false;
  return before <= x.serving
         && x.revoked.size() + x.unseen.size() <= room_line::absent_max;
}

bool is_valid_line(const room_line& x) {
  auto before = room_batch{x.expired, duration{0}};
  for (const auto& batch : x.batches) {
    if (
      batch.last <= before.last || batch.ends < before.ends || !is_line_time(batch.ends))
      return false;
    before = batch;
  }
  const auto is_issued = [&](const room_draw& y) {
    return 0 < y.first && y.first < y.last && y.last <= x.issued;
  };
  return !x.secret.empty() && has_valid_terms(x.terms) && x.at >= duration{0}
         && is_line_time(x.at) && is_line_time(x.due) && x.written >= wall_point{}
         && before.last == x.serving && x.serving <= x.issued
         && x.issued < std::uint64_t{1} << 53
         && x.batches.size() <= room_line::batches_max
         && x.draws.size() <= room_line::draws_max
         && std::ranges::all_of(x.draws, is_issued) && has_valid_absences(x);
}

} // namespace

std::string encode_line(const room_line& x) {
  auto out = room::v1::RoomLine{};
  out.set_secret(x.secret);
  out.set_interval_ns(x.terms.interval.count());
  out.set_active_max(x.terms.active_max);
  out.set_stay_ns(x.terms.stay.count());
  out.set_at_ns(x.at.count());
  out.set_written_ns(x.written.time_since_epoch().count());
  out.set_issued(x.issued);
  out.set_serving(x.serving);
  out.set_expired(x.expired);
  out.set_due_ns(x.due.count());
  for (const auto& each : x.batches) {
    auto& batch = *out.add_batches();
    batch.set_last(each.last);
    batch.set_ends_ns(each.ends.count());
  }
  out.set_is_closed(x.is_closed);
  if (x.opened)
    out.set_opened_ns(x.opened->time_since_epoch().count());
  for (const auto& each : x.draws) {
    auto& draw = *out.add_draws();
    draw.set_first(each.first);
    draw.set_last(each.last);
  }
  auto before = x.expired;
  for (const auto place : x.revoked)
    out.add_revoked(place - std::exchange(before, place));
  for (const auto place : x.unseen)
    out.add_unseen(place - std::exchange(before, place));
  return out.SerializeAsString();
}

std::optional<room_line> decode_line(const std::string& bytes) {
  auto in = room::v1::RoomLine{};
  if (!in.ParseFromString(bytes))
    return std::nullopt;
  auto result = room_line{
    .secret = in.secret(),
    .terms = {duration{in.interval_ns()}, in.active_max(), duration{in.stay_ns()}},
    .at = duration{in.at_ns()},
    .written = wall_point{duration{in.written_ns()}},
    .issued = in.issued(),
    .serving = in.serving(),
    .expired = in.expired(),
    .due = duration{in.due_ns()},
    .is_closed = in.is_closed()};
  for (const auto& x : in.batches())
    result.batches.push_back({x.last(), duration{x.ends_ns()}});
  if (in.has_opened_ns())
    result.opened = wall_point{duration{in.opened_ns()}};
  for (const auto& x : in.draws())
    result.draws.push_back({x.first(), x.last()});
  auto place = result.expired;
  for (const auto distance : in.revoked())
    result.revoked.push_back(place += distance);
  for (const auto distance : in.unseen())
    result.unseen.push_back(place += distance);
  return is_valid_line(result) ? std::optional{result} : std::nullopt;
}

} // namespace troupe::router::front
