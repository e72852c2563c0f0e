// The calls of a `call_table` whose provider sends a stream, or reports its progress.
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/call_table.hpp"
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

void call_table::stream_answered(
  std::uint64_t number, invocation_result x, time_point now, output& out) {
  auto& call = *calls_.find(number);
  if (x.attempt != call.attempt || call.waiting)
    return; // The provider of an earlier attempt ends its stream when it gets no credit.
  auto why = take_error(x);
  call.metadata = std::move(x.metadata);
  if (x.outcome == outcome::not_executed || x.outcome == outcome::abandoned) {
    if (call.stream)
      break_stream(number, why, now, out, x.outcome == outcome::abandoned);
    else
      retry_or_end(number, x.outcome == outcome::abandoned, why, now, out);
    return;
  }
  const auto is_message = x.outcome == outcome::stream_message;
  const auto goes_on = is_message || x.outcome == outcome::stream_open;
  if (goes_on && !call.stream)
    open_stream(call, now);
  const auto received = call.stream ? call.stream->received : 0;
  if (x.sent != received + (is_message ? 1 : 0)) {
    end(number, fail(ec::link_lost, "messages of the stream were lost"), now, out);
  } else if (goes_on) {
    call.stream->silent_beats = 0;
    call.stream->received = x.sent;
    if (is_message)
      out.messages.push_back({call.request.each, std::move(x.content)});
    else
      report_progress(call, {x.attempt, x.uploaded, std::move(call.metadata)}, out);
  } else if (!call.stream && x.outcome == outcome::answered) {
    end(
      number,
      fail(
        ec::invalid_argument,
        fmt::format(
          "{}.{} returns no stream at this provider", service_, call.request.method)),
      now, out);
  } else {
    if (call.stream)
      call.stream->has_ended = true;
    end(
      number, x.outcome == outcome::answered ? expected<std::string>{""} : std::move(why),
      now, out);
  }
}

// The caller cannot take back the fields of a head, and forgets the bytes that are uploaded.
void call_table::report_progress(pending& x, call_progress what, output& out) {
  if (!x.request.passed || !x.request.passed->progressed)
    return;
  const auto has_fields = has_substring(what.metadata, ":");
  x.is_committed = x.is_committed || has_fields || what.uploaded > 0;
  out.progress.push_back({x.request.passed, std::move(what)});
}

// The balancer avoids the providers that were tried. The last one stays the last.
void call_table::prepare_upload(pending& x) const {
  for (const auto& each : routes_->providers())
    if (!each.takes_metadata && !has_element(x.tried, each.load))
      x.tried.insert(x.tried.begin(), each.load);
}

error call_table::upload_obstacle(const pending& x, std::size_t provider) const {
  const auto& chosen = routes_->providers()[provider];
  if (!x.request.passed || !x.request.passed->uploads || chosen.takes_metadata)
    return {};
  return fail(
    ec::unreachable,
    fmt::format(
      "{} takes no stream of requests; if it is a gRPC server, upgrade its node {}",
      chosen.name, chosen.who.node));
}

const target_load*
call_table::provider_of_stream(std::uint64_t number, std::uint32_t attempt) {
  const auto* call = calls_.find(number);
  return call != nullptr && call->stream && call->attempt == attempt
           ? call->stream->at.get()
           : nullptr;
}

// Balancers see the time until a stream is open, because its length says nothing of the provider.
void call_table::open_stream(pending& x, time_point now) {
  x.stream = std::make_unique<open_stream_state>(
    open_stream_state{.at = x.request_at.target(), .opened_after = now - x.started});
  x.request_at.end(request_result::answered, now, hash_of(x.request.method));
  ++open_streams_;
  if (stream_kind_of(x.request) == stream_kind::unlimited)
    x.deadline = time_point::max();
  next_beat_ = std::min(next_beat_, now + stream_beat);
  next_deadline_ = std::min(next_deadline_, next_beat_);
}

void call_table::credit(std::uint64_t number, std::uint64_t consumed, output& out) {
  auto* call = calls_.find(number);
  if (call == nullptr || !call->stream)
    return;
  auto& stream = *call->stream;
  stream.consumed = std::clamp(consumed, stream.consumed, stream.received);
  out.credits.push_back({stream.at, {id_of(number), call->attempt, stream.consumed}});
}

void call_table::beat_streams(time_point now, output& out) {
  for (const auto number : calls_.numbers()) {
    auto* call = calls_.find(number);
    if (call == nullptr || !call->stream)
      continue;
    auto& stream = *call->stream;
    if (++stream.silent_beats > provider_silent_beats_max)
      break_stream(number, fail(ec::link_lost, "the provider is silent"), now, out);
    else
      out.credits.push_back(
        {stream.at, {id_of(number), call->attempt, stream.consumed, true}});
  }
  next_beat_ = open_streams_ > 0 ? now + stream_beat : time_point::max();
}

// Another provider would send the first messages again, so only a stream without any is repeated.
void call_table::break_stream(
  std::uint64_t number, const error& why, time_point now, output& out,
  bool may_have_run) {
  auto& call = *calls_.find(number);
  if (const auto count = call.stream->received; count > 0) {
    end(
      number,
      with_metadata(
        fail(
          ec::link_lost, fmt::format(
                           "the stream broke after message {}: {}; open it again", count,
                           sentence_of(why))),
        metadata_of(why)),
      now, out);
    return;
  }
  const auto stream = std::exchange(call.stream, nullptr);
  --open_streams_;
  out.withdrawals.push_back({stream->at, {id_of(number)}});
  call.request_at = active_request{stream->at, now, false};
  if (stream_kind_of(call.request) == stream_kind::unlimited) {
    call.started = now;
    set_deadline(call);
  }
  retry_or_end(
    number, may_have_run,
    may_have_run && why != ec::link_lost ? fail(ec::link_lost, sentence_of(why)) : why,
    now, out);
}

// Every stream without an end of its own is cancelled or cut at last. That is no failure.
void call_table::close_stream(
  std::uint64_t number, const expected<std::string>& result, time_point now,
  output& out) {
  auto& call = *calls_.find(number);
  const auto stream = std::exchange(call.stream, nullptr);
  if (!stream) {
    if (!result && result.error() == ec::deadline_exceeded && call.request_at.target())
      out.withdrawals.push_back({call.request_at.target(), {id_of(number)}});
    return;
  }
  --open_streams_;
  call.tried.push_back(stream->at);
  call.started = now - stream->opened_after;
  if (stream->has_ended)
    return;
  out.withdrawals.push_back({stream->at, {id_of(number)}});
  call.counted.end({}, stream->opened_after);
}

} // namespace troupe::router
