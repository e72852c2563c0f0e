#include "router/calls/host_streams_actor.hpp"

#include "actors/base/containers.hpp"
#include "actors/remote/remote.hpp"
#include "router/calls/messages.hpp"
#include "router/calls/stream_window.hpp"

#include <utility>
#include <vector>

#include <caf/make_message.hpp>
#include <fmt/format.h>

namespace troupe::router {

// A loop, because a source that answers at once would otherwise nest its calls.
void stream_sender::go_on() {
  if (std::exchange(going_, true))
    return;
  const auto alive = shared_from_this();
  while (source_ && step()) {
  }
  going_ = false;
}

bool stream_sender::step() {
  if (next_) {
    const auto bytes = next_->size();
    const auto taken = to_.send(sent_ + 1, *next_);
    if (!taken)
      end(taken.error());
    if (!taken || !*taken)
      return false;
    next_.reset();
    ++sent_;
    unconsumed_.push_back(bytes);
    unconsumed_bytes_ += bytes;
    return true;
  }
  if (
    asked_ || unconsumed_.size() >= stream_window_messages
    || unconsumed_bytes_ >= stream_window_bytes)
    return false;
  asked_ = true;
  const auto source = source_; // Its answer may end the stream.
  source->next([itself = weak_from_this()](expected<std::optional<std::string>> x) {
    if (const auto self = itself.lock())
      self->got(std::move(x));
  });
  return true;
}

void stream_sender::got(expected<std::optional<std::string>> x) {
  asked_ = false;
  if (!x || !*x) {
    end(x ? error{} : x.error());
  } else if ((*x)->size() > stream_message_bytes_max) {
    end(fail(
      ec::too_large,
      fmt::format(
        "a message of the stream has {} bytes; split it into messages of at most {}",
        (*x)->size(), stream_message_bytes_max)));
  } else {
    next_ = std::move(*x);
    go_on();
  }
}

void stream_sender::credit(std::uint64_t consumed) {
  silent_beats_ = 0;
  while (!unconsumed_.empty() && sent_ - unconsumed_.size() < consumed) {
    unconsumed_bytes_ -= unconsumed_.front();
    unconsumed_.pop_front();
  }
  go_on();
}

bool stream_sender::beat() { return ++silent_beats_ <= reader_silent_beats_max; }

void stream_sender::stop() {
  next_.reset();
  const auto source = std::exchange(source_, nullptr);
}

void stream_sender::end(const error& why) {
  if (!source_)
    return;
  stop();
  to_.ended(why);
}

error stream_form_error(
  const std::string& service, const invocation& x, const method_definition& method) {
  if (x.uploads != method.uploads)
    return fail(
      ec::invalid_argument,
      fmt::format(
        "{}.{} takes {}", service, x.method,
        x.uploads
          ? "a single request at this provider"
          : "a stream of requests; only gRPC clients can send one, through nodes newer than 0.3"));
  if (x.stream == stream_kind::none)
    return method.open ? fail(
             ec::invalid_argument,
             fmt::format(
               "{}.{} returns a stream, which this caller cannot read; use a client that "
               "is generated from the same .proto file",
               service, x.method))
                       : error{};
  if (!method.open)
    return fail(
      ec::invalid_argument,
      fmt::format(
        "{}.{} returns no stream; use a client that is generated from the same .proto file",
        service, x.method));
  if (x.keyed || x.form != content_form::protobuf)
    return fail(
      ec::invalid_argument, "a stream is opened in Protobuf, and without a key");
  return {};
}

running_call* host_streams::find(const call_id& id) {
  const auto* number = find_or_null(streams_, id);
  return number != nullptr ? host_.running.find(*number) : nullptr;
}

void host_streams::open(std::uint64_t number, const invocation& x) {
  stop(x.id, "the stream is opened again");
  const auto to = host_.running.find(number)->first;
  auto source = host_.running.find(number)->method->open(x);
  if (!source)
    return host_.answered(number, std::move(source.error()), {});
  // Streams claim their room, so that many fast ones do not overflow the queue of a link.
  const auto send
    = [this, to, id = x.id](std::uint64_t count, std::string& content) -> expected<bool> {
    if (!to.who)
      return false;
    const auto self = caf::strong_actor_ptr{host_.self};
    const auto bytes = content.size() + stream_envelope_bytes;
    const auto room = actors::claim_room(to.who, bytes, self);
    if (room == actors::claim::never)
      return fail(
        ec::too_large, "a message of the stream is larger than link.frame_bytes_max");
    if (room == actors::claim::refused) {
      without_room_.insert(id);
      return false;
    }
    host_.sender.flush();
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
    host_.answered(
      number, why ? expected<std::string>{why} : std::string{},
      notes ? *notes : answer_notes{});
  };
  const auto sender = std::make_shared<stream_sender>(
    std::move(*source), stream_sender::outlet{send, ended});
  auto& call = *host_.running.find(number);
  call.stream = sender;
  call.opened_after = host_.runtime.now() - call.since;
  streams_.emplace(x.id, number);
  if (!std::exchange(has_timer_, true))
    host_.runtime.after(stream_beat, [this] { beat(); });
  host_.reply(to, {.id = x.id, .outcome = outcome::stream_open});
  sender->go_on();
}

void host_streams::on(const stream_credit& x, const caf::strong_actor_ptr& from) {
  const auto* call = find(x.id);
  if (call == nullptr || call->first.attempt != x.attempt) {
    host_.reply( // The reader ignores this if the end of the stream has reached it.
      reply_target{from, x.attempt},
      {.id = x.id,
       .outcome = outcome::abandoned,
       .code = ec::link_lost,
       .why = "the provider does not have the stream any more"});
    return;
  }
  const auto sender = call->stream;
  if (x.is_beat)
    host_.runtime.report_progress(x.id, {});
  sender->credit(x.consumed);
}

void host_streams::on(const upload_part& x) {
  const auto* call = find(x.id);
  if (
    call != nullptr && call->first.attempt == x.attempt
    && !call->stream->source().take(x))
    stop(x.id, "requests of the stream were lost");
}

void host_streams::room_came() {
  for (const auto& id : std::exchange(without_room_, {}))
    if (const auto* call = find(id))
      call->stream->go_on();
}

void host_streams::beat() {
  auto silent = std::vector<std::uint64_t>{};
  for (const auto& [id, number] : streams_)
    if (!host_.running.find(number)->stream->beat())
      silent.push_back(number);
  for (const auto number : silent)
    stop_call(number, "the reader of the stream was silent");
  has_timer_ = !streams_.empty();
  if (has_timer_)
    host_.runtime.after(stream_beat, [this] { beat(); });
}

bool host_streams::stop(const call_id& id, const std::string& why) {
  const auto* number = find_or_null(streams_, id);
  if (number == nullptr)
    return false;
  stop_call(*number, why);
  return true;
}

void host_streams::stop_all(const std::string& why) {
  while (!streams_.empty())
    stop_call(streams_.begin()->second, why);
}

// That is how a stream without an end of its own ends, so it counts as a success.
void host_streams::stop_call(std::uint64_t number, const std::string& why) {
  auto* running = host_.running.find(number);
  if (running == nullptr)
    return;
  auto call = std::move(*running);
  host_.running.erase(number);
  streams_.erase(call.id);
  without_room_.erase(call.id);
  call.counted.end({}, call.opened_after);
  if (!why.empty())
    host_.reply(call.first, {call.id, 0, outcome::abandoned, {}, ec::link_lost, why});
  call.stream->stop();
  if (call.method->cancel) // Ends what the method waits for.
    call.method->cancel(call.id);
}

} // namespace troupe::router
