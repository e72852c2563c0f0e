#include "router/rules/authorizations.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

// Those that wait for an answer must find it when they come back.
constexpr auto answer_life_min = 100ms;

} // namespace

const std::vector<config_key>& authorizer_config::keys() {
  using c = authorizer_config;
  constexpr auto key = config_section<c>{"authorizer"};
  static const auto result = std::vector{
    key(
      "deadline", &c::deadline, {1ms, 1min},
      "How long a provider waits for a service that decides who may call (ask:SERVICE in a "
      "rule with callers). The call waits as long."),
    key(
      "answer_life", &c::answer_life, {answer_life_min, 1h},
      "How long a provider uses its answers. Larger asks less often, smaller notices sooner "
      "when somebody may not call any more."),
    key(
      "answers_max", &c::answers_max, {1, 10'000'000},
      "Answers that a provider remembers. Beyond that it asks again. Each takes some 400 "
      "bytes."),
    key(
      "held_bytes_max", &c::held_bytes_max, {kib(64), gib(1)},
      "Size of the calls that wait for answers at one provider. Further ones are refused, and "
      "go to another provider."),
    key(
      "admit_when_silent", &c::admit_when_silent,
      "Whether to execute a call if there is no answer. By default it is refused.")};
  return result;
}

std::optional<authorizations::verdict>
authorizations::find(const query& x, time_point now) const {
  const auto* found = find_or_null(answers_, x);
  return found != nullptr && now < found->until ? std::optional{found->what}
                                                : std::nullopt;
}

authorizations::step
authorizations::hold(const query& x, std::size_t bytes, continuation then) {
  if (held_bytes_ > 0 && held_bytes_ + bytes > config_.held_bytes_max.bytes)
    return step::refuse;
  held_bytes_ += bytes;
  const auto [place, is_new] = open_.try_emplace(x);
  place->second.waiting.push_back(std::move(then));
  place->second.bytes += bytes;
  return is_new ? step::ask : step::wait;
}

std::vector<authorizations::continuation>
authorizations::answered(const query& x, std::optional<bool> admits, time_point now) {
  // A silent authorizer is not asked for each call.
  const auto life
    = admits ? config_.answer_life : std::max(config_.deadline, answer_life_min);
  answers_[x] = {{admits.value_or(config_.admit_when_silent), !admits}, now + life};
  order_.push_back(x);
  while (order_.size() > config_.answers_max) {
    answers_.erase(order_.front());
    order_.pop_front();
  }
  auto ended = open_.extract(x);
  if (ended.empty())
    return {};
  held_bytes_ -= ended.mapped().bytes;
  return std::move(ended.mapped().waiting);
}

} // namespace troupe::router
