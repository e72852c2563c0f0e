#include "apps/ledger/shop_audit.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::ledger::shop {

namespace {

std::string about(const Plan& x, std::string_view what) {
  return fmt::format(
    "flows: order {} ({}) {}", x.order(), Plan::Kind_Name(x.kind()), what);
}

bool awaits_signal(const Plan& x) { return x.wait() >= Plan::SIGNAL; }

bool is_too_large(const Plan& x, const Ending& end) {
  return x.has_large_reply() && end.code() == "too_large";
}

std::string
flaw_of_stock(const Plan& x, bool has_succeeded, const audit::final_state& in) {
  for (const auto& [item, stock] : in.stock) {
    const auto is_due
      = has_succeeded
        && (x.kind() == Plan::FLOW || (x.kind() == Plan::MESSAGE_TO_STOCK && x.item() == item));
    const auto count
      = std::count(stock.orders().begin(), stock.orders().end(), x.order());
    if (count != (is_due ? 1 : 0))
      return fmt::format(
        "has {}, and holds the item {} {} times", has_succeeded ? "succeeded" : "failed",
        item, count);
  }
  return {};
}

std::string flaw_of_success(const order_record& x, const Ending& end) {
  const auto& plan = x.plan;
  if (!is_too_large(plan, end) && end.message_id() != x.message_id)
    return "has got the reply to another message";
  if (plan.has_large_reply() && !is_too_large(plan, end))
    return "has got a reply that is too large";
  if (plan.kind() != Plan::MESSAGE_TO_STOCK && (!x.is_charged || x.is_refunded))
    return "has succeeded, but is not paid";
  if (awaits_signal(plan) && !x.is_approved)
    return "has got a signal that nobody has sent";
  return {};
}

std::string flaw_of_failure(const order_record& x, const Ending& end) {
  if (!x.is_charged || x.is_refunded)
    return {};
  if (x.plan.kind() == Plan::FLOW)
    return fmt::format("has failed with {}, but is paid", end.code());
  if ((!end.may_have_run() || end.is_refusal()) && !x.is_retried_late)
    return fmt::format("is charged, but its failure {} rules that out", end.code());
  return {};
}

} // namespace

order_record& audit::add(Plan x) {
  auto& result = orders_[x.order()];
  result.plan = std::move(x);
  return result;
}

void audit::ran(const Plan& x, std::string_view what, duration lasting) {
  auto text = fmt::format("{} {}", x.order(), what);
  on_->note("runs", text);
  if (done_.insert(std::move(text)).second || lasting > duration{})
    last_progress_ = std::max(last_progress_, seen.now() + lasting);
}

void audit::attempted(const Plan& x, const std::string& message_id) {
  auto& known = of(x.order()).message_id;
  if (message_id.empty())
    violated(x, "has a message without an id");
  else if (!known.empty() && known != message_id)
    violated(x, "has got another message id in a later attempt");
  else if (orders_by_message_.emplace(message_id, x.order()).first->second != x.order())
    violated(x, "has the message id of another order");
  known = message_id;
}

void audit::answered(const Plan& x, const Ending& result) {
  auto& known = of(x.order()).result;
  if (known && known->SerializeAsString() != result.SerializeAsString())
    violated(x, "has two results");
  known = result;
}

void audit::violated(const Plan& x, std::string_view what) {
  if (seen.violation.empty())
    seen.violation = about(x, what);
}

std::string audit::judge(const final_state& x) const {
  // This comes first, because it explains most other findings.
  for (const auto& [name, order] : orders_)
    if (order.plan.kind() != Plan::FLOW && x.logs.at(name).endings_size() > 1)
      return about(order.plan, "has run more than one follow-up");
  for (const auto& [name, order] : orders_)
    if (const auto flaw = flaw_of(order, x); !flaw.empty())
      return about(order.plan, flaw);
  return {};
}

std::string audit::flaw_of(const order_record& x, const final_state& state) const {
  const auto& plan = x.plan;
  const auto& log = state.logs.at(plan.order());
  const auto is_flow = plan.kind() == Plan::FLOW;
  if (log.start_count() > 1 || log.endings_size() > 1)
    return "has run a local step twice";
  if (log.endings().empty())
    return plan.lacks_failure_method() && seen.may_have_lost_dead_letters()
             ? ""
             : "has not ended";
  const auto& end = log.endings(0);
  const auto has_succeeded = end.code().empty() || (!is_flow && is_too_large(plan, end));
  if (
    x.result
    && (x.result->code() != end.code() || x.result->message_id() != end.message_id()))
    return "has shown a client another result than it has";
  if (!has_succeeded && !has_reason(x, end))
    return fmt::format("has failed with {} for no reason", end.code());
  const auto flaw = has_succeeded ? flaw_of_success(x, end) : flaw_of_failure(x, end);
  return flaw.empty() ? flaw_of_stock(plan, has_succeeded, state) : flaw;
}

bool audit::has_reason(const order_record& x, const Ending& failure) const {
  const auto& plan = x.plan;
  const auto& code = failure.code();
  const auto is_flow = plan.kind() == Plan::FLOW;
  if (code == declined_code || code == sold_out_code)
    return (code == declined_code ? plan.is_declined() : !plan.sold_out_item().empty())
           && (is_flow || failure.is_refusal());
  if (code == "dropped")
    return x.is_dropped;
  if (code == "flow_cancelled")
    return x.is_cancelled;
  if (code == "timed_out")
    return plan.wait() > Plan::SIGNAL && !x.is_approved_early;
  // When the clocks jump, a few exceptions can look like minutes of them.
  const auto may_be_given_up = plan.kind() != Plan::MESSAGE_TO_STOCK
                               && (plan.is_hasty() || seen.has_had_wrong_clock());
  if (is_flow)
    return code == "unknown_outcome" && plan.accepts_unknown()
           && (may_be_given_up || plan.has_large_reply());
  return may_be_given_up && failure.may_have_run() && !failure.is_refusal();
}

} // namespace troupe::ledger::shop
