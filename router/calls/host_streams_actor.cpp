// The part of a service host that sends streams.
#include "actors/base/containers.hpp"
#include "actors/remote/remote.hpp"
#include "router/calls/service_host_actor.hpp"
#include "router/calls/stream_window.hpp"

#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/make_message.hpp>
#include <fmt/format.h>

namespace troupe::router {

error service_host_state::form_error(
  const invocation& x, const method_definition& method) const {
  if (x.uploads != method.uploads)
    return fail(
      ec::invalid_argument,
      fmt::format(
        "{}.{} takes {}", name_, x.method,
        x.uploads
          ? "a single request at this provider"
          : "a stream of requests; only gRPC clients can send one, through nodes newer than 0.3"));
  if (x.stream == stream_kind::none)
    return method.open ? fail(
             ec::invalid_argument,
             fmt::format(
               "{}.{} returns a stream, which this caller cannot read; use a client that "
               "is generated from the same .proto file",
               name_, x.method))
                       : error{};
  if (!method.open)
    return fail(
      ec::invalid_argument,
      fmt::format(
        "{}.{} returns no stream; use a client that is generated from the same .proto file",
        name_, x.method));
  if (x.keyed || x.form != content_form::protobuf)
    return fail(
      ec::invalid_argument, "a stream is opened in Protobuf, and without a key");
  return {};
}

void service_host_state::open_stream(std::uint64_t number, const invocation& x) {
  if (const auto* earlier = find_or_null(streams_, x.id))
    stop_stream(*earlier, "the stream is opened again");
  const auto to = running_.find(number)->first;
  auto source = running_.find(number)->method->open(x);
  if (!source) {
    answered(number, std::move(source.error()));
    return;
  }
  // Streams claim their room, so that many fast ones do not overflow the queue of a link.
  const auto send
    = [this, to, id = x.id](std::uint64_t count, std::string& content) -> expected<bool> {
    if (!to.who)
      return false;
    const auto self = caf::actor_cast<caf::strong_actor_ptr>(self_);
    const auto bytes = content.size() + stream_envelope_bytes;
    const auto room = actors::claim_room(to.who, bytes, self);
    if (room == actors::claim::never)
      return fail(
        ec::too_large, "a message of the stream is larger than link.frame_bytes_max");
    if (room == actors::claim::refused) {
      streams_without_room_.insert(id);
      return false;
    }
    sender_->flush();
    actors::send_claimed(
      to.who, self,
      caf::make_message(invocation_result{
        .id = id,
        .attempt = to.attempt,
        .outcome = outcome::stream_message,
        .content = std::move(content),
        .sent = count}),
      bytes);
    return true;
  };
  const auto ended = [this, number, notes = (*source)->notes()](const error& why) {
    answered(
      number, why ? expected<std::string>{why} : std::string{},
      notes ? *notes : answer_notes{});
  };
  const auto sender = std::make_shared<stream_sender>(
    std::move(*source), stream_sender::outlet{send, ended});
  auto& call = *running_.find(number);
  call.stream = sender;
  call.opened_after = now() - call.since;
  streams_.emplace(x.id, number);
  if (!std::exchange(streams_beat_, true))
    after(stream_beat, [this] { beat_streams(); });
  reply(to, {.id = x.id, .outcome = outcome::stream_open});
  sender->go_on();
}

void service_host_state::on(const stream_credit& x) {
  const auto* found = find_or_null(streams_, x.id);
  const auto* call = found != nullptr ? running_.find(*found) : nullptr;
  if (call == nullptr || call->first.attempt != x.attempt) {
    reply( // The reader ignores this if the end of the stream has reached it.
      asker{self_->current_sender(), x.attempt},
      {.id = x.id,
       .outcome = outcome::abandoned,
       .code = ec::link_lost,
       .why = "the provider does not have the stream any more"});
    return;
  }
  const auto sender = call->stream;
  if (x.is_beat)
    report_progress(x.id, {});
  sender->credit(x.consumed);
}

void service_host_state::on(const upload_part& x) {
  const auto* found = find_or_null(streams_, x.id);
  const auto* call = found != nullptr ? running_.find(*found) : nullptr;
  if (
    call != nullptr && call->first.attempt == x.attempt
    && !call->stream->source().take(x))
    stop_stream(*found, "requests of the stream were lost");
}

void service_host_state::report_progress(const call_id& x, const std::string& metadata) {
  const auto* found = find_or_null(streams_, x);
  const auto* call = running_.find(found != nullptr ? *found : number_of(x));
  if (call == nullptr)
    return;
  auto result
    = invocation_result{.id = x, .outcome = outcome::stream_open, .metadata = metadata};
  if (call->stream) {
    result.sent = call->stream->sent();
    result.uploaded = call->stream->source().uploaded();
  }
  reply(call->first, std::move(result));
}

void service_host_state::room_came() {
  for (const auto& id : std::exchange(streams_without_room_, {}))
    if (const auto* found = find_or_null(streams_, id))
      running_.find(*found)->stream->go_on();
}

void service_host_state::beat_streams() {
  auto silent = std::vector<std::uint64_t>{};
  for (const auto& [id, number] : streams_)
    if (!running_.find(number)->stream->beat())
      silent.push_back(number);
  for (const auto number : silent)
    stop_stream(number, "the reader of the stream was silent");
  streams_beat_ = !streams_.empty();
  if (streams_beat_)
    after(stream_beat, [this] { beat_streams(); });
}

void service_host_state::stop_streams() {
  while (!streams_.empty())
    stop_stream(
      streams_.begin()->second,
      service_.server ? "the server is withdrawn" : "the provider's node leaves");
}

// That is how a stream without an end of its own ends, so it counts as a success.
void service_host_state::stop_stream(std::uint64_t number, const std::string& why) {
  auto* running = running_.find(number);
  if (running == nullptr)
    return;
  auto call = std::move(*running);
  running_.erase(number);
  streams_.erase(call.id);
  streams_without_room_.erase(call.id);
  call.counted.end({}, call.opened_after);
  if (!why.empty())
    reply(call.first, {call.id, 0, outcome::abandoned, {}, ec::link_lost, why});
  call.stream->stop();
  if (call.method->cancel) // Ends what the method waits for.
    call.method->cancel(call.id);
}

} // namespace troupe::router
