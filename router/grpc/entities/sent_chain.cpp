#include "router/grpc/entities/sent_chain.hpp"

#include <utility>

namespace troupe::router::grpc {

namespace {

// Each answer can have a whole state.
constexpr auto held_answers_bytes_max = std::size_t{8} << 20U;

std::size_t effects_size(const turn_answer& x) { return x && *x ? (*x)->size() : 0; }

} // namespace

void sent_chain::await(std::size_t index, receiver to) {
  if (index < answers_.size()) {
    held_bytes_ -= effects_size(answers_[index]);
    return to(std::move(answers_[index]));
  }
  awaited_ = index;
  receiver_ = std::move(to);
}

void sent_chain::answered(turn_answer x, time_point now) {
  if (answers_.empty())
    first_at_ = now;
  last_at_ = now;
  has_overflowed_ = has_overflowed_ || held_bytes_ > held_answers_bytes_max;
  if (has_overflowed_) {
    x = std::optional<std::string>{};
    keeps_state = false; // The worker's state has the changes of this turn.
  }
  held_bytes_ += effects_size(x);
  answers_.push_back(std::move(x));
  if (receiver_ && awaited_ + 1 == answers_.size())
    await(awaited_, std::exchange(receiver_, nullptr));
}

void sent_chain::cut(const error& why, time_point now) {
  keeps_state = false;
  answered(why, now);
  while (!is_complete())
    answered(std::optional<std::string>{}, now);
}

} // namespace troupe::router::grpc
