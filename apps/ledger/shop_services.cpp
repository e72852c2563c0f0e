#include "apps/ledger/services.hpp"
#include "apps/ledger/shop.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <ledger_shop.troupe.h>
#include <troupe/flow.hpp>
#include <troupe/message_reply.hpp>

namespace troupe::ledger::shop {

namespace {

constexpr auto large_reply_bytes = std::size_t{257} << 10;
constexpr auto hasty_at_once = 2; // As ledger_shop.proto says.
constexpr auto approval = "approved";

/// What the shop of one node gets.
struct shop_tools {
  std::shared_ptr<audit> books;
  std::shared_ptr<const void> watched_clock;
};

Plan::Trouble trouble_of(const Plan& x, const witness& seen) {
  return seen.have_faults_ended || to_milliseconds(seen.now()) >= x.trouble_until_ms()
           ? Plan::NONE
           : x.trouble();
}

Receipt receipt_for(const Plan& x, const std::string& message_id) {
  auto result = Receipt{};
  result.set_message_id(message_id);
  if (x.has_large_reply())
    result.set_padding(std::string(large_reply_bytes, '.'));
  return result;
}

Ending ending_of(const outcome<Receipt>& x) {
  auto result = Ending{};
  if (x)
    result.set_message_id(x->message_id());
  else
    result.set_code(x.why().code);
  return result;
}

Plan with_item(Plan x, const char* item) {
  x.set_item(item);
  return x;
}

class order final : public v1::Order {
public:
  explicit order(const shop_tools& with) : books_{*with.books} {}

private:
  result<Receipt> Send(const Plan& x) override {
    if (log_->start_count() > 0)
      return Receipt{};
    note_start(x);
    auto call = x.kind() == Plan::MESSAGE_TO_STOCK ? stock_.Reserve(x) : charge(x);
    if (x.lacks_failure_method())
      later(std::move(call), on_reply(self_.Replied(x)));
    else
      later(std::move(call), on_reply(self_.Replied(x)), on_failure(self_.Failed(x)));
    return Receipt{};
  }

  result<Receipt> Replied(const Plan& x) override {
    const auto reply = co_await outcome_of(reply_of<Receipt>(*this));
    if (failed_message_of(*this))
      books_.violated(x, "has got a failure with its reply");
    note_end(x, ending_of(reply));
    co_return Receipt{};
  }

  result<Receipt> Failed(const Plan& x) override {
    const auto failed = failed_message_of(*this);
    auto end = Ending{};
    end.set_code(failed ? failed->why.code : "no_failed_message");
    end.set_may_have_run(failed && failed->may_have_run);
    end.set_is_refusal(failed && failed->is_refusal);
    note_end(x, end);
    return Receipt{};
  }

  result<Receipt> Checkout(flow& steps, const Plan& x) override {
    co_await steps.local("start", [&] { note_start(x); });
    const auto paid = co_await outcome_of(buy(steps, x));
    if (!paid)
      co_await compensate(steps, x, paid.why());
    co_await steps.local("end", [&] { note_end(x, ending_of(paid)); });
    if (x.pauses_at_end())
      co_await steps.local("bug", [&] { throw_while_paused(x); });
    if (!paid)
      co_return fail(compensated_code, paid.why().code);
    co_return *paid;
  }

  result<Receipt> buy(flow& steps, const Plan& x) {
    auto left = steps.step("reserve", stock_.Reserve(with_item(x, items[0])));
    auto right = steps.step("reserve", stock_.Reserve(with_item(x, items[1])));
    co_await steps.all(left, right);
    if (x.paused_until_ms() != 0 && !x.pauses_at_end())
      co_await steps.local("bug", [&] { throw_while_paused(x); });
    co_await wait(steps, x);
    const auto options = step_options{.accepts_unknown = x.accepts_unknown()};
    co_return co_await steps.step("charge", charge(x), options);
  }

  static result<void> wait(flow& steps, const Plan& x) {
    const auto length = std::chrono::milliseconds{x.wait_ms()};
    if (x.wait() == Plan::SLEEP) {
      co_await steps.sleep("pause", length);
    } else if (x.wait() == Plan::SIGNAL) {
      co_await steps.signal<Plan>(approval);
      const auto again = co_await outcome_of(steps.signal<Plan>(approval, length));
      if (again)
        co_await fail("second_signal", "one signal has ended two waits");
      else if (again.why().code != code::timed_out)
        co_await fail(again.why().code, again.why().why);
    } else if (x.wait() == Plan::SIGNAL_WITH_TIMEOUT) {
      co_await steps.signal<Plan>(approval, length);
    } else if (x.wait() == Plan::SIGNAL_OR_SLEEP) {
      auto approved = steps.signal<Plan>(approval);
      auto late = steps.sleep("limit", length);
      if (const auto position = co_await steps.first(approved, late); position == 0) {
        co_await approved;
      } else {
        co_await late;
        co_await fail(code::timed_out, "the sleep has ended first");
      }
    }
  }

  // It refunds only when it must, so that the audit sees a failure that hides a charge.
  result<void> compensate(flow& steps, const Plan& x, const failure& why) {
    auto all = std::vector<flow_step<Receipt>>{};
    for (const auto* item : items)
      all.push_back(steps.step("release", stock_.Release(with_item(x, item))));
    if (why.code == code::unknown_outcome || why.code == "dropped")
      all.push_back(steps.step("refund", bank_.Refund(x)));
    co_await steps.all(std::move(all));
  }

  result<Receipt> Approve(const Plan& x) override {
    if (log_->is_approved())
      co_return Receipt{};
    log_.change().set_is_approved(true);
    co_await send_signal(*this, &client::Checkout, approval, x);
    co_return Receipt{};
  }

  result<OrderLog> Read(const Plan& /*x*/) override { return *log_; }

  result<Receipt> charge(const Plan& x) {
    return x.is_hasty() ? bank_.ChargeHastily(x) : bank_.Charge(x);
  }

  // If the clock is ahead, the timer that ends the pause would not be due within the run.
  void throw_while_paused(const Plan& x) {
    auto& seen = books_.seen;
    seen.read_clocks();
    if (
      !seen.have_faults_ended && to_milliseconds(seen.now()) < x.paused_until_ms()
      && !seen.is_ahead(seen.latest_time()))
      throw std::runtime_error{"the order asks for a pause"};
  }

  void note_start(const Plan& x) {
    books_.ran(x, "start");
    log_.change().set_start_count(log_->start_count() + 1);
  }

  void note_end(const Plan& x, const Ending& end) {
    books_.ran(x, "end " + end.code());
    books_.of(x.order()).has_ended = true;
    *log_.change().add_endings() = end;
  }

  audit& books_;
  state<OrderLog> log_{*this};
  v1::Order::client self_{*this};
  v1::Stock::client stock_{*this};
  v1::Bank::client bank_{*this};
};

class stock final : public v1::Stock {
public:
  explicit stock(const shop_tools& with) : books_{*with.books} {}

private:
  result<Receipt> Reserve(const Plan& x) override {
    books_.ran(x, "reserve " + x.item());
    const auto id = message_id_of(*this);
    if (x.kind() != Plan::FLOW)
      books_.attempted(x, id);
    if (trouble_of(x, books_.seen) == Plan::BUSY)
      return fail(code::busy, "the order asks for this");
    if (x.sold_out_item() == x.item())
      return fail(sold_out_code, "the order asks for this");
    held_.change().add_orders(x.order());
    return x.kind() != Plan::FLOW ? receipt_for(x, id) : Receipt{};
  }

  result<Receipt> Release(const Plan& x) override {
    books_.ran(x, "release " + x.item());
    auto& orders = *held_.change().mutable_orders();
    if (const auto at = std::find(orders.begin(), orders.end(), x.order());
        at != orders.end())
      orders.erase(at);
    return Receipt{};
  }

  result<v1::Reservations> Read(const Plan& /*x*/) override { return *held_; }

  audit& books_;
  state<v1::Reservations> held_{*this};
};

class bank final : public v1::Bank {
public:
  explicit bank(shop_tools with) : with_{std::move(with)}, books_{*with_.books} {}

private:
  result<Receipt> ChargeHastily(const Plan& x) override { return Charge(x); }

  result<Receipt> Charge(const Plan& x) override {
    const auto id = message_id_of(*this);
    const auto trouble = trouble_of(x, books_.seen);
    const auto delay = std::chrono::milliseconds{trouble == Plan::SLOW ? x.slow_ms() : 0};
    books_.ran(x, "charge", delay);
    books_.attempted(x, id);
    check_running(x);
    if (trouble == Plan::BUSY)
      return fail(code::busy, "the order asks for this");
    if (trouble == Plan::SLOW)
      return book_later(x, id, delay);
    auto answer = outcome<Receipt>{Receipt{}};
    if (trouble != Plan::THROWS_BEFORE)
      answer = book(x, id);
    if (trouble != Plan::NONE)
      throw std::runtime_error{"the order asks for an exception"};
    return answer;
  }

  result<Receipt> Refund(const Plan& x) override {
    books_.ran(x, "refund");
    books_.of(x.order()).is_refunded = true;
    return Receipt{};
  }

  void check_running(const Plan& x) {
    // A dead letter that is retried is a new call, although its last attempt may still run.
    const auto may_be_retried
      = books_.of(x.order()).is_retried_late || x.lacks_failure_method();
    if (running_.contains(x.order()) && !may_be_retried)
      books_.violated(x, "has two attempts at once on one provider");
    const auto hasty_count
      = std::ranges::count_if(running_, [](const auto& each) { return each.second; });
    if (x.is_hasty() && hasty_count >= hasty_at_once)
      books_.violated(x, "has an attempt beyond at_once");
  }

  // Unlike `sleep`, this goes on after the deadline, as a blocking library does.
  result<Receipt>
  book_later(const Plan& x, const std::string& id, std::chrono::milliseconds delay) {
    const auto attempt = running_.emplace(x.order(), x.is_hasty());
    const auto to = std::make_shared<detail::delivery<Receipt>>();
    after(delay, [this, x, id, to, attempt] {
      running_.erase(attempt);
      to->deliver(book(x, id));
    });
    return result<Receipt>{to};
  }

  outcome<Receipt> book(const Plan& x, const std::string& id) {
    if (x.is_declined())
      return fail(declined_code, "the order asks for this");
    books_.ran(x, "charged");
    books_.of(x.order()).is_charged = true;
    return receipt_for(x, id);
  }

  shop_tools with_;
  audit& books_;
  std::multimap<std::string, bool> running_; // Orders, and whether they are hasty.
};

} // namespace

service_adder services(std::shared_ptr<audit> books) {
  return [books = std::move(books)](app& all, const apps::service_environment& node) {
    const auto with = shop_tools{books, books->seen.watch(node.context->clock)};
    books->seen.has_few_calls = allows_few_calls(node);
    const auto twin = serve_options{.group = twin_group};
    all.serve<order>(with).serve<stock>(with).serve<bank>(with);
    all.serve<order>(twin, with).serve<stock>(twin, with);
  };
}

} // namespace troupe::ledger::shop
