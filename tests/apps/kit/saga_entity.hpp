/// The app for the conformance cases of flows. sdk/conformance/saga.proto describes it.
#pragma once

#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <saga.troupe.h>

namespace troupe::saga_test {

using saga::Op;
using saga::Words;
using op_list = google::protobuf::RepeatedPtrField<Op>;

/// Performs the ops of one run of the flow.
class script {
public:
  script(
    flow& context, state<Words>& stored, saga::Outside::client& outside,
    saga::Saga::client& sagas)
      : flow_{context}, state_{stored}, outside_{outside}, sagas_{sagas} {}

  // NOLINTBEGIN(misc-no-recursion): ops are nested.
  result<void> perform(const op_list& ops) {
    for (const auto& op : ops)
      co_await perform(op);
  }

  result<void> perform(const Op& op) {
    switch (op.kind()) {
      case Op::AWAIT:
        return await(static_cast<std::size_t>(op.number()));
      case Op::FIRST:
        return await_first();
      case Op::ALL:
        return perform_all(op);
      case Op::TRY:
      case Op::DOUBT:
        return attempt(op);
      case Op::PATCHED:
        return perform(flow_.patched(op.name()) ? op.ops() : op.others());
      case Op::REPEAT:
        return repeat(op);
      case Op::FAIL:
      case Op::CRASH:
        return end_badly(op);
      case Op::TOUCH:
        state_.change().add_words(op.name());
        return {};
      case Op::NOW:
        return tell(std::to_string(flow_.now().time_since_epoch() / milliseconds{1}));
      case Op::RANDOM:
        return tell(
          std::to_string(std::llround(std::ldexp(flow_.random(op.name()), 53))));
      case Op::UUID:
        return tell(flow_.uuid(op.name()));
      default:
        begin(op);
        return op.is_kept() ? result<void>{} : await(steps_.size() - 1);
    }
  }

  Words told;

private:
  using milliseconds = std::chrono::milliseconds;

  struct kept_step {
    std::variant<flow_step<Words>, flow_step<void>> step;
    std::optional<outcome<Words>> got{}; // A script may await a step twice.
  };

  result<void> perform_all(const Op& op) {
    auto parts = std::vector<result<void>>{};
    for (const auto& each : op.ops())
      parts.push_back(perform(each));
    auto joined = flow_.all(std::move(parts));
    co_await joined;
  }

  result<void> attempt(const Op& op) {
    const auto done = co_await outcome_of(perform(op.ops()));
    if (done)
      co_return;
    const auto is_unknown = done.why().code == code::unknown_outcome;
    if (is_unknown != (op.kind() == Op::DOUBT))
      co_await done.why();
    told.add_words(is_unknown ? "unknown" : done.why().code);
    if (!is_unknown)
      co_await perform(op.others());
  }

  result<void> repeat(const Op& op) {
    for (auto i = std::int64_t{0}; i < op.number(); ++i)
      co_await perform(op.ops());
  }
  // NOLINTEND(misc-no-recursion)

  result<void> tell(std::string word) {
    told.add_words(std::move(word));
    return {};
  }

  static failure end_badly(const Op& op) {
    if (op.kind() == Op::CRASH)
      throw std::runtime_error{op.name()};
    return fail(op.name(), "failed");
  }

  result<void> await(std::size_t position) {
    auto& x = steps_.at(position);
    if (!x.got && x.step.index() == 0) {
      auto got = co_await outcome_of(std::get<0>(x.step));
      x.got = std::move(got);
    } else if (!x.got) {
      const auto got = co_await outcome_of(std::get<1>(x.step));
      x.got = got ? outcome<Words>{Words{}} : outcome<Words>{got.why()};
    }
    if (!*x.got)
      co_await x.got->why();
    told.MergeFrom(**x.got);
  }

  result<void> await_first() {
    auto ids = std::vector<step_id>{};
    for (const auto& x : steps_)
      ids.push_back(std::visit([](const auto& step) { return step.id(); }, x.step));
    const auto position = co_await flow_.first(ids);
    told.add_words(std::to_string(position));
  }

  void begin(const Op& op) {
    const auto& name = op.name();
    const auto time = milliseconds{op.number()};
    const auto options = wait_options{!op.is_firm()};
    if (op.kind() == Op::SLEEP)
      steps_.push_back({flow_.sleep(name, time, options)});
    else if (op.kind() == Op::SLEEP_UNTIL)
      steps_.push_back(
        {flow_.sleep_until(name, std::chrono::system_clock::time_point{time}, options)});
    else if (op.kind() == Op::SIGNAL)
      steps_.push_back({flow_.signal<Words>(
        name, op.number() == 0 ? std::nullopt : std::optional{time}, options)});
    else if (op.kind() == Op::LOCAL)
      steps_.push_back({flow_.local(name, [this, &op] { return append(op); })});
    else
      steps_.push_back(
        {flow_.step(name, call(op), {!op.is_firm(), op.accepts_unknown()})});
  }

  result<Words> call(const Op& op) {
    auto request = Words{};
    request.add_words(op.name());
    if (op.number() > 0)
      request.add_words(std::string(static_cast<std::size_t>(op.number()), 'x'));
    if (op.kind() == Op::CALL_KEYLESS)
      return sagas_.Erase(saga::Plan{});
    if (op.kind() == Op::CALL)
      return outside_.Do(request);
    return outside_.Other(request, {.to = client_options{"eu", "2"}});
  }

  result<Words> append(const Op& op) {
    state_.change().add_words(op.name());
    if (!op.ops().empty())
      return end_badly(op.ops(0));
    auto reply = *state_;
    if (op.number() > 0)
      reply.add_words(std::string(static_cast<std::size_t>(op.number()), 'x'));
    return reply;
  }

  flow& flow_;
  state<Words>& state_;
  saga::Outside::client& outside_;
  saga::Saga::client& sagas_;
  std::deque<kept_step> steps_;
};

class saga_entity final : public saga::Saga {
  result<Words> Run(flow& context, const saga::Plan& plan) override {
    auto run = script{context, state_, outside_, sagas_};
    co_await run.perform(plan.ops());
    co_return run.told;
  }

  result<Words> Signal(const saga::Note& note) override {
    const auto is_taken
      = co_await send_signal(*this, &client::Run, note.name(), note.content());
    auto reply = Words{};
    reply.add_words(is_taken ? "true" : "false");
    co_return reply;
  }

  result<Words> Erase(const saga::Plan&) override {
    erase();
    return Words{};
  }

  state<Words> state_{*this};
  saga::Outside::client outside_{*this};
  saga::Saga::client sagas_{*this};
};

} // namespace troupe::saga_test
