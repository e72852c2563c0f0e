#include "router/actors/jobs/job.hpp"
#include "router/actors/jobs/job.pb.h"

#include <algorithm>
#include <chrono>

namespace troupe::jobs {

namespace {

using std::chrono::milliseconds;

std::uint64_t to_ms(duration x) { return static_cast<std::uint64_t>(to_milliseconds(x)); }
std::uint64_t to_ms(wall_point x) { return to_ms(x.time_since_epoch()); }

/// Damaged rows must not cause an overflow.
duration from_ms(std::uint64_t x) {
  constexpr auto high = to_milliseconds(duration::max());
  return milliseconds{
    static_cast<std::int64_t>(std::min(x, static_cast<std::uint64_t>(high)))};
}
wall_point wall_from_ms(std::uint64_t x) { return wall_point{from_ms(x)}; }

template <class T>
bool read_enum(std::uint32_t from, T last, T& to) {
  to = static_cast<T>(from);
  return from > 0 && from <= static_cast<std::uint32_t>(last);
}

void to_wire(const job_run& x, v1::StoredRun& out) {
  out.set_due_ms(to_ms(x.due));
  out.set_began_ms(to_ms(x.began));
  out.set_ended_ms(to_ms(x.ended));
  out.set_outcome(static_cast<std::uint32_t>(x.outcome));
  out.set_attempt(x.attempt);
  out.set_text(x.text);
  out.set_master(x.master);
  out.set_server(x.server);
}

bool from_wire(const v1::StoredRun& in, job_run& out) {
  out.due = wall_from_ms(in.due_ms());
  out.began = wall_from_ms(in.began_ms());
  out.ended = wall_from_ms(in.ended_ms());
  out.attempt = in.attempt();
  out.text = in.text();
  out.master = in.master();
  out.server = in.server();
  return read_enum(in.outcome(), run_outcome::skipped, out.outcome);
}

void to_wire(const job_spec& x, v1::StoredJob& out) {
  out.set_cron(x.cron);
  out.set_zone(x.zone);
  out.set_every_ms(to_ms(x.every));
  out.set_at_ms(to_ms(x.at));
  out.set_missed(static_cast<std::uint32_t>(x.missed));
  out.set_spread_ms(to_ms(x.spread));
  out.set_action(static_cast<std::uint32_t>(x.action));
  out.set_service(x.service);
  out.set_method(x.method);
  for (const auto& url : x.urls)
    out.add_urls(url);
  out.set_content(x.content);
  out.set_protobuf(x.is_protobuf);
  out.set_timeout_ms(to_ms(x.timeout));
  out.set_retries(x.retries);
  out.set_overlap(static_cast<std::uint32_t>(x.overlap));
  out.set_on_crash(static_cast<std::uint32_t>(x.on_crash));
  out.set_retention_ms(to_ms(x.retention));
}

bool from_wire(const v1::StoredJob& in, job_spec& out) {
  out.cron = in.cron();
  out.zone = in.zone();
  out.every = std::min<duration>(from_ms(in.every_ms()), duration_max);
  out.at = wall_from_ms(in.at_ms());
  out.spread = from_ms(in.spread_ms());
  out.service = in.service();
  out.method = in.method();
  out.urls = {in.urls().begin(), in.urls().end()};
  out.content = in.content();
  out.is_protobuf = in.protobuf();
  out.timeout = from_ms(in.timeout_ms());
  out.retries = in.retries();
  out.retention = from_ms(in.retention_ms());
  return read_enum(in.missed(), missed_runs::skip, out.missed)
         && read_enum(in.action(), job_action::post, out.action)
         && read_enum(in.overlap(), overlap_rule::allow, out.overlap)
         && read_enum(in.on_crash(), crash_rule::skip, out.on_crash);
}

template <class Runs>
bool runs_from_wire(const Runs& in, std::vector<job_run>& out) {
  return std::ranges::all_of(
    in, [&](const auto& x) { return from_wire(x, out.emplace_back()); });
}

} // namespace

std::string encode(const job& x) {
  auto result = v1::StoredJob{};
  to_wire(x.spec, result);
  result.set_next_ms(x.next ? to_ms(*x.next) : 0);
  result.set_last_ms(to_ms(x.last));
  result.set_paused(x.paused);
  result.set_removed(x.removed);
  result.set_started(x.started);
  result.set_queued_until_ms(to_ms(x.queued_until));
  for (const auto& each : x.asked)
    result.add_asked_ms(to_ms(each));
  for (const auto& each : x.running)
    to_wire(each, *result.add_running());
  for (const auto& each : x.history)
    to_wire(each, *result.add_history());
  return result.SerializeAsString();
}

std::optional<job> decode_job(std::string_view bytes) {
  auto from = v1::StoredJob{};
  auto result = job{};
  if (
    !from.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))
    || !from_wire(from, result.spec) || !runs_from_wire(from.running(), result.running)
    || !runs_from_wire(from.history(), result.history))
    return std::nullopt;
  if (from.next_ms() != 0)
    result.next = wall_from_ms(from.next_ms());
  result.last = wall_from_ms(from.last_ms());
  result.paused = from.paused();
  result.removed = from.removed();
  result.started = from.started();
  result.queued_until = wall_from_ms(from.queued_until_ms());
  for (const auto each : from.asked_ms())
    result.asked.push_back(wall_from_ms(each));
  return result;
}

} // namespace troupe::jobs
