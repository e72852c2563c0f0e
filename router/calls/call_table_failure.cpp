// What a `call_table` does about a call that has failed, by its cluster mode.
#include "router/calls/call_errors.hpp"
#include "router/calls/call_table.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

// What the mode says, without regard to whether the call may be executed twice.
next_step call_table::step_after(const pending& x, const error& why) const {
  const auto& settings = settings_of(x.request.method);
  const auto mode = mode_of(x);
  if (mode == cluster_mode::failover)
    return x.attempt <= settings.retry_count ? next_step::retry : next_step::fail;
  if (mode == cluster_mode::failsafe)
    return result_of(why) != request_result::answered ? next_step::reply_empty
                                                      : next_step::fail;
  const auto decide
    = mode == cluster_mode::of_app ? find_app_mode(settings.app_mode) : nullptr;
  if (!decide)
    return next_step::fail;
  const auto result = (*decide)({why, x.attempt, x.may_have_run, x.request.idempotent});
  return result == next_step::retry && x.attempt >= app_attempts_max ? next_step::fail
                                                                     : result;
}

bool call_table::is_to_store(const pending& x, const error& why) const {
  return mode_of(x) == cluster_mode::failback && !x.failure
         && result_of(why) != request_result::answered;
}

// The call gets as much time again, since its failure may have taken all that it had.
void call_table::store(std::uint64_t number, error why, time_point now, output& out) {
  auto& x = *calls_.find(number);
  if (const auto at = x.request_at.target())
    x.tried.push_back(at);
  x.request_at.end(result_of(why), now);
  x.failure = std::move(why);
  x.waiting = false;
  x.deadline = now + settings_of(x.request.method).deadline;
  next_deadline_ = std::min(next_deadline_, x.deadline);
  out.stores.push_back(invocation_of(number, x, now));
}

// Gives `result` the form that the caller gets. Returns the error of which it says nothing.
error call_table::hide_failure(pending& x, expected<std::string>& result) const {
  auto hidden = error{};
  if (result) {
    hidden = std::move(x.failure); // The call is stored.
  } else if (x.failure) {
    result = fail(
      code_of(x.failure), sentence_of(x.failure) + "; it could not be stored, either: "
                            + sentence_of(result.error()));
  } else if ( // Who repeats a call with a key must learn whether it has succeeded.
    !x.request.id && step_after(x, result.error()) == next_step::reply_empty) {
    hidden = std::move(result.error());
  }
  if (hidden)
    result = x.request.form == content_form::json ? "{}" : "";
  return hidden;
}

} // namespace troupe::router
