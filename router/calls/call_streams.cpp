#include "router/calls/call_streams.hpp"

#include "actors/base/text.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/stream_window.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

stream_kind stream_kind_of(const call_request& x) {
  return !x.each                                        ? stream_kind::none
         : x.deadline || x.time_left != duration::max() ? stream_kind::limited
                                                        : stream_kind::unlimited;
}

call_streams::verdict call_streams::answered(
  pending_call& call, const call_id& id, std::string_view service, invocation_result x,
  time_point now, call_output& out) {
  // The provider of an earlier attempt ends its stream when it gets no credit.
  if (x.attempt != call.attempt || call.waiting)
    return goes_on{};
  auto why = take_error(x);
  call.metadata = std::move(x.metadata);
  if (x.outcome == outcome::not_executed || x.outcome == outcome::abandoned) {
    const auto may_have_run = x.outcome == outcome::abandoned;
    if (call.stream)
      return broken(call, id, why, may_have_run, now, out);
    return attempt_failed{std::move(why), may_have_run};
  }
  const auto is_message = x.outcome == outcome::stream_message;
  const auto is_open = is_message || x.outcome == outcome::stream_open;
  if (is_open && !call.stream)
    open(call, now);
  const auto received = call.stream ? call.stream->received : 0;
  if (x.sent != received + (is_message ? 1 : 0))
    return ended{fail(ec::link_lost, "messages of the stream were lost")};
  if (is_open) {
    call.stream->silent_beats = 0;
    call.stream->received = x.sent;
    if (is_message)
      out.messages.push_back({call.request.each, std::move(x.content)});
    else
      report_progress(call, {x.attempt, x.uploaded, std::move(call.metadata)}, out);
    return goes_on{};
  }
  if (!call.stream && x.outcome == outcome::answered)
    return ended{fail(
      ec::invalid_argument,
      fmt::format(
        "{}.{} returns no stream at this provider", service, call.request.method))};
  if (call.stream)
    call.stream->has_ended = true;
  return ended{
    x.outcome == outcome::answered ? expected<std::string>{""} : std::move(why)};
}

// Balancers see the time until a stream is open, because its length says nothing of the provider.
void call_streams::open(pending_call& call, time_point now) {
  call.stream = std::make_unique<open_stream_state>(open_stream_state{
    .at = call.request_at.target(), .opened_after = now - call.started});
  call.request_at.end(request_result::answered, now, hash_of(call.request.method));
  ++open_count_;
  if (stream_kind_of(call.request) == stream_kind::unlimited)
    call.deadline = time_point::max();
  next_beat_ = std::min(next_beat_, now + stream_beat);
}

void call_streams::credit(
  pending_call& call, const call_id& id, std::uint64_t consumed, call_output& out) {
  auto& stream = *call.stream;
  stream.consumed = std::clamp(consumed, stream.consumed, stream.received);
  out.credits.push_back({stream.at, {id, call.attempt, stream.consumed}});
}

call_streams::verdict call_streams::beat(
  pending_call& call, const call_id& id, time_point now, call_output& out) {
  auto& stream = *call.stream;
  if (++stream.silent_beats > provider_silent_beats_max)
    return broken(
      call, id, fail(ec::link_lost, "the provider is silent"), true, now, out);
  out.credits.push_back({stream.at, {id, call.attempt, stream.consumed, true}});
  return goes_on{};
}

void call_streams::plan_beat(time_point now) {
  next_beat_ = open_count_ > 0 ? now + stream_beat : time_point::max();
}

// Another provider would send the first messages again, so only a stream without any is repeated.
call_streams::verdict call_streams::broken(
  pending_call& call, const call_id& id, const error& why, bool may_have_run,
  time_point now, call_output& out) {
  if (const auto count = call.stream->received; count > 0)
    return ended{with_metadata(
      fail(
        ec::link_lost, fmt::format(
                         "the stream broke after message {}: {}; open it again", count,
                         sentence_of(why))),
      metadata_of(why))};
  const auto stream = std::exchange(call.stream, nullptr);
  --open_count_;
  out.withdrawals.push_back({stream->at, {id}});
  call.request_at = active_request{stream->at, now, false};
  return attempt_failed{
    may_have_run && why != ec::link_lost ? fail(ec::link_lost, sentence_of(why)) : why,
    may_have_run, stream_kind_of(call.request) == stream_kind::unlimited};
}

// An unlimited stream can only end by being cancelled or cut off, so the statistics do not count
// such an end as a failure.
void call_streams::close(
  pending_call& call, const call_id& id, const expected<std::string>& result,
  time_point now, call_output& out) {
  const auto stream = std::exchange(call.stream, nullptr);
  if (!stream) {
    if (!result && result.error() == ec::deadline_exceeded && call.request_at.target())
      out.withdrawals.push_back({call.request_at.target(), {id}});
    return;
  }
  --open_count_;
  call.tried.push_back(stream->at);
  call.started = now - stream->opened_after;
  if (stream->has_ended)
    return;
  out.withdrawals.push_back({stream->at, {id}});
  call.counted.end({}, stream->opened_after);
}

// -- calls that pass from a gRPC client to a gRPC server

// The caller cannot take back the fields of a head, and forgets the bytes that are uploaded.
void report_progress(pending_call& x, call_progress what, call_output& out) {
  if (!x.request.passed || !x.request.passed->progressed)
    return;
  const auto has_fields = has_substring(what.metadata, ":");
  x.is_committed = x.is_committed || has_fields || what.uploaded > 0;
  out.progress.push_back({x.request.passed, std::move(what)});
}

void prepare_upload(pending_call& x, const choice_table& routes) {
  for (const auto& each : routes.providers())
    if (!each.takes_metadata)
      x.avoid(each.load);
}

error upload_obstacle(
  const pending_call& x, const choice_table& routes, std::size_t provider) {
  const auto& chosen = routes.providers()[provider];
  if (!x.request.passed || !x.request.passed->uploads || chosen.takes_metadata)
    return {};
  return fail(
    ec::unreachable,
    fmt::format(
      "{} takes no stream of requests; if it is a gRPC server, upgrade its node {}",
      chosen.name, chosen.who.node));
}

} // namespace troupe::router
