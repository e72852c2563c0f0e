#include "router/grpc/entities/turn_stream_wire.hpp"

#include "router/calls/call_errors.hpp"
#include "router/grpc/entities/raw_answers.pb.h"
#include "router/grpc/protocol/status.hpp"

#include <chrono>
#include <iterator>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

// A larger message would only delay its first chains.
constexpr auto batch_bytes_max = std::size_t{256} << 10U;
// For the other answers in a message with the largest effects.
constexpr auto answers_bytes_max = std::size_t{4} << 20U;
constexpr auto exception_bytes_max = std::size_t{2'000};
constexpr auto turn_id_max = std::uint32_t{1} << 31U;

// A worker that has lost a chain would keep the window full for ever.
constexpr auto stream_stall_max = duration{std::chrono::seconds{10}};

turn_answer answer_in(v1::RawAnswers::Answer& x, std::size_t effects_bytes_max) {
  if (x.has_effects() && x.effects().size() > effects_bytes_max)
    return fail(
      ec::too_large,
      fmt::format(
        "effects have at most {} bytes, not {}", effects_bytes_max, x.effects().size()));
  if (x.has_effects())
    return std::optional{std::move(*x.mutable_effects())};
  if (x.has_skipped())
    return std::optional<std::string>{};
  if (!x.has_exception())
    return fail(ec::internal, "its answer has neither effects nor an exception");
  // Makes it valid UTF-8.
  return fail(
    ec::internal,
    decode_grpc_text(encode_grpc_text(x.exception().substr(0, exception_bytes_max))));
}

} // namespace

turn_stream::turn_stream(grpc::channel& over, tools with) : with_{std::move(with)} {
  call_->path = "/troupe.entities.v1.EntityStream/Run";
  call_->fields = with_.fields;
  call_->streams = true;
  call_->uploads = true;
  call_->extra_message_bytes = answers_bytes_max;
  call_->changed = [this](grpc::call&) { read(); };
  over.start(call_);
}

turn_stream::~turn_stream() {
  call_->cancel();
  for (const auto& [id, x] : chains_)
    x->cut(fail(ec::unreachable, "the server is no provider any more"), {});
}

bool turn_stream::takes_chains() const {
  return is_greeted_ && !ending_ && next_id_ < turn_id_max;
}

void turn_stream::send(
  code_v1::Batch& batch, std::shared_ptr<sent_chain> answers, time_point now) {
  batch.set_effects_bytes_max(
    next_id_ == 1 ? static_cast<std::uint32_t>(with_.effects_bytes_max) : 0);
  batch.SerializeToString(&bytes_);
  call_->upload_merged(bytes_, batch_bytes_max);
  window_.sent(next_id_, bytes_.size(), now);
  const auto count = static_cast<std::uint32_t>(answers->calls.size());
  chains_.emplace_hint(chains_.end(), next_id_, std::move(answers));
  next_id_ += count;
}

void turn_stream::read() {
  auto message = call_->next();
  if (!message && !call_->result())
    return;
  const auto now = with_.now();
  for (; message && !ending_; message = call_->next())
    if (const auto why = take(*message, now))
      end(sentence_of(why), now);
  if (const auto& result = call_->result(); result && !ending_)
    end(result->why ? sentence_of(result->why) : "the server has ended the stream", now);
  std::function{with_.changed}();
}

error turn_stream::take(const std::string& message, time_point now) {
  auto all = v1::RawAnswers{};
  if (!all.ParseFromString(message))
    return fail(ec::malformed, "a message is no troupe.entities.v1.Answers");
  is_greeted_ = true;
  window_.begun(all.begun(), now);
  for (auto& x : *all.mutable_answers()) {
    if (x.id() == 0 || x.id() >= next_id_)
      return fail(ec::malformed, fmt::format("the turn {} was never sent", x.id()));
    window_.begun(x.id(), now);
    const auto behind = chains_.upper_bound(x.id());
    if (behind == chains_.begin())
      continue;
    const auto found = std::prev(behind);
    auto& chain = *found->second;
    const auto index = x.id() - found->first;
    if (index >= chain.calls.size())
      continue; // Its time was over.
    if (index != chain.answer_count())
      return fail(
        ec::malformed, fmt::format("the turn {} is answered out of order", x.id()));
    with_.lost.forget(chain.calls[index]->id);
    chain.answered(answer_in(x, with_.effects_bytes_max), now);
    if (chain.is_complete())
      chains_.erase(found);
  }
  return {};
}

void turn_stream::tick(time_point now) {
  std::erase_if(chains_, [now](const auto& each) {
    auto& x = *each.second;
    if (deadline_of(*x.calls[x.answer_count()]) <= now)
      x.cut(fail(ec::deadline_exceeded, "the server has not answered in time"), now);
    return x.is_complete();
  });
  if (ending_ || !chains_.empty())
    return;
  if (next_id_ >= turn_id_max)
    end("the stream has used all its ids", now);
  else if (now - window_.waiting_since().value_or(now) >= stream_stall_max)
    end("the server does not begin its turns", now);
}

void turn_stream::end(const std::string& why, time_point now) {
  ending_ = fail(ec::link_lost, why);
  call_->cancel();
  for (const auto& [id, x] : std::exchange(chains_, {})) {
    for (auto i = x->answer_count(); i < x->calls.size(); ++i)
      with_.lost.add(x->calls[i]->id);
    x->cut(ending_, now);
  }
}

} // namespace troupe::router::grpc
