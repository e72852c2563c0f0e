// Calls of a `call_table` that go to several providers.
#include "router/calls/call_errors.hpp"
#include "router/calls/call_table.hpp"

#include <utility>

namespace troupe::router {

void call_table::send_to_several(
  std::uint64_t number, cluster_mode mode, choice first, time_point now, output& out) {
  const auto call = calls_.find(number)->request;
  if (mode == cluster_mode::mergeable && call.form == content_form::json) {
    end(number, fail(ec::invalid_argument, "replies in JSON cannot be merged"), now, out);
    return;
  }
  auto chosen = choose_several(*calls_.find(number), mode, std::move(first), now);
  auto parts = std::vector<std::uint64_t>{};
  for (auto& each : chosen) {
    const auto [part, x] = calls_.add();
    x.request = call;
    x.started = now;
    x.deadline = calls_.find(number)->deadline;
    x.waiting = false;
    x.part_of = number;
    parts.push_back(part);
    send_to(part, std::move(each), now, out);
  }
  auto& whole = *calls_.find(number);
  whole.attempt = static_cast<std::uint32_t>(parts.size());
  whole.parts = std::make_unique<joint_call>(mode, std::move(parts));
}

void call_table::end_part(
  std::uint64_t number, expected<std::string> result, time_point now, output& out) {
  auto& part = *calls_.find(number);
  const auto whole = part.part_of;
  if (!result) {
    const auto& why = result.error();
    const auto at
      = part.request_at.target() ? part.request_at.target() : part.tried.back();
    for (const auto& x : routes_->providers())
      if (x.load == at) {
        result = fail(code_of(why), x.name + ": " + sentence_of(why), subject_of(why));
        break;
      }
  }
  part.request_at.end(
    result ? request_result::answered : result_of(result.error()), now,
    hash_of(part.request.method));
  calls_.erase(number);
  if (auto of_all = calls_.find(whole)->parts->ended(number, std::move(result)))
    end(whole, std::move(*of_all), now, out);
}

} // namespace troupe::router
