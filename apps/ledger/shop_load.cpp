#include "apps/ledger/services.hpp"
#include "apps/ledger/shop.hpp"
#include "apps/ledger/shop_operator.hpp"
#include "router/calls/call_errors.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include <fmt/format.h>
#include <troupe/flow.pb.h>

namespace troupe::ledger::shop {

namespace {

using namespace std::chrono_literals;

// A pause between two attempts may take `outbox.retry_after_max` (30 s).
constexpr auto next_step_within = duration{50s};

constexpr auto order_gap_max = duration{1s};
constexpr auto unstarted_max = 6;
constexpr auto tick_period = duration{20ms}; // A clock is wrong for at least 50 ms.
constexpr auto rest_before_look = duration{700ms};
constexpr auto look_gap = duration{3s};

constexpr auto order_service = "troupe.ledger.v1.Order";
constexpr auto stock_service = "troupe.ledger.v1.Stock";

template <class Enum>
Enum any_up_to(Enum last, random_source& random) {
  return static_cast<Enum>(random.below(static_cast<std::uint64_t>(last) + 1));
}

Plan draw_plan(std::string order, duration now, random_source& random) {
  const auto any_ms = [&](duration low, duration high) {
    return to_milliseconds(random.between(low, high));
  };
  auto x = Plan{};
  x.set_order(std::move(order));
  x.set_item(items.at(random.below(items.size())));
  x.set_kind(
    random.chance(0.5)   ? Plan::FLOW
    : random.chance(0.7) ? Plan::MESSAGE_TO_BANK
                         : Plan::MESSAGE_TO_STOCK);
  if (x.kind() == Plan::FLOW) {
    x.set_wait(any_up_to(Plan::Wait_MAX, random));
    x.set_wait_ms(any_ms(1ms, 3s));
    x.set_accepts_unknown(random.chance(0.4));
    if (random.chance(0.25)) {
      x.set_paused_until_ms(any_ms(now + 1s, now + 6s));
      x.set_pauses_at_end(random.chance(0.5));
    }
  }
  if (x.kind() != Plan::MESSAGE_TO_BANK && random.chance(0.12))
    x.set_sold_out_item(x.item());
  if (x.kind() != Plan::MESSAGE_TO_STOCK) {
    x.set_is_hasty(random.chance(0.5));
    x.set_is_declined(random.chance(0.12));
    x.set_lacks_failure_method(
      x.kind() != Plan::FLOW && !x.is_declined() && random.chance(0.2));
  }
  // In a flow, it is an unknown outcome.
  x.set_has_large_reply(
    (x.kind() != Plan::FLOW || x.accepts_unknown()) && random.chance(0.02));
  if (random.chance(0.6)) {
    x.set_trouble(any_up_to(Plan::Trouble_MAX, random));
    x.set_trouble_until_ms(any_ms(now, now + 8s));
    x.set_slow_ms(
      x.is_hasty() || random.chance(0.7) ? any_ms(1ms, 3s) : any_ms(10s, 12s));
  }
  return x;
}

Plan request_for(const Plan& x) {
  auto result = Plan{};
  result.set_order(x.order());
  return result;
}

class shop_load final : public lab::workload {
public:
  shop_load(lab::stage& on, audit& books)
      : on_{on}, books_{books}, random_{on.random().fork()}, operator_{on, books} {}

  void start() override {
    tick();
    order_some();
    operator_.start();
  }

  void await_progress(std::function<void()> done) override {
    stop();
    begin_wait(std::move(done));
  }

  void stop() override { books_.seen.have_faults_ended = true; }
  [[nodiscard]] bool idle() const override { return task_count_ == 0; }

  // Nodes may have restarted since the first look, and repeated something.
  void check() override {
    begin_wait([this] {
      is_checked_ = true;
      operator_.stop();
    });
    look();
  }

  [[nodiscard]] bool checked() const override { return is_checked_; }
  [[nodiscard]] bool failed() const override { return !books_.seen.violation.empty(); }
  [[nodiscard]] std::vector<std::string> violations() const override {
    return failed() ? std::vector{books_.seen.violation} : std::vector<std::string>{};
  }
  [[nodiscard]] std::uint64_t acked_count() const override { return acked_count_; }

private:
  using answer = expected<router::call_answer>;
  using task = std::function<void()>;

  void call(
    const std::string& service, const char* method, const Plan& x,
    std::function<void(const answer&)> done) {
    const auto name
      = random_.chance(0.2) ? fmt::format("{}/{}", twin_group, service) : service;
    const auto deadline = random_.chance(0.2) ? 300ms : 2'000ms;
    const auto what = fmt::format("{}.{} {}", name, method, x.order());
    on_.note("call", what);
    on_.call(
      name, {.method = method, .content = x.SerializeAsString(), .deadline = deadline},
      [this, what, done = std::move(done)](const answer& got) {
        on_.note("answer", got ? what : what + ": " + render(got.error()));
        done(got);
      });
  }

  void later(duration longest, task what) {
    ++task_count_;
    on_.after(random_.between(duration{1ms}, longest), [this, what = std::move(what)] {
      --task_count_;
      what();
    });
  }

  /// Repeats a call until it succeeds. No method of the shop minds that.
  template <class Reply>
  void insist(
    const char* service, const char* method, const Plan& x,
    std::function<void(const Reply&)> done) {
    ++task_count_;
    call(service, method, x, [=, this](const answer& got) {
      --task_count_;
      if (auto reply = Reply{}; got && reply.ParseFromString(got->content))
        done(reply);
      else if (got || got.error() == ec::app_failed || got.error() == ec::already_exists)
        books_.violated(x, fmt::format("has refused {}", method));
      else
        later(1s, [=, this] { insist<Reply>(service, method, x, done); });
    });
  }

  void ask_status(const char* method, const Plan& x, const task& done) {
    insist<flows::Status>(order_service, method, x, [this, x, done](const auto& status) {
      const auto may_pause = books_.of(x.order()).plan.paused_until_ms() != 0;
      if (status.state() == flows::Status::PAUSED && !may_pause)
        books_.violated(x, "has paused: " + status.error().message());
      else if (status.state() == flows::Status::NOT_STARTED)
        books_.violated(x, "has forgotten its start");
      done();
    });
  }

  // -- while faults strike

  void order_some() {
    if (books_.seen.have_faults_ended && !books_.orders().empty())
      return;
    if (unstarted_count_ < unstarted_max) {
      const auto name = fmt::format("o{}", books_.orders().size() + 1);
      place(books_.add(draw_plan(name, on_.now(), random_)));
    }
    on_.after(random_.between(duration{1ms}, order_gap_max), [this] { order_some(); });
  }

  void place(order_record& x) {
    on_.note("order", x.plan.ShortDebugString());
    ++unstarted_count_;
    if (x.plan.kind() != Plan::FLOW)
      insist<Receipt>(order_service, "Send", x.plan, [this](const auto&) { started(); });
    else if (x.plan.wait() >= Plan::SIGNAL && random_.chance(0.3))
      approve(x, [this, &x] {
        x.is_approved_early = true;
        start_flow(x);
      });
    else
      start_flow(x);
  }

  void started() {
    --unstarted_count_;
    ++acked_count_;
  }

  void start_flow(order_record& x) {
    ask_status("Checkout", x.plan, [this, &x] {
      started();
      running_.push_back(&x);
      const auto approves = x.plan.wait() >= Plan::SIGNAL && random_.chance(0.75);
      if (approves)
        later(3s, [this, &x] { approve(x, [] {}); });
      const auto would_hang
        = x.plan.wait() == Plan::SIGNAL && !approves && !x.is_approved;
      if (would_hang || random_.chance(0.2))
        later(random_.chance(0.5) ? 100ms : 3'000ms, [this, &x] { cancel(x); });
      if (random_.chance(0.15))
        later(5s, [this, &x] { ask_status("Checkout", x.plan, [] {}); });
      if (random_.chance(0.4))
        await_result(x.plan, false, [] {});
    });
  }

  void approve(order_record& x, const task& done) {
    x.is_approved = true;
    insist<Receipt>(
      order_service, "Approve", request_for(x.plan), [done](const auto&) { done(); });
  }

  void cancel(order_record& x) {
    x.is_cancelled = true;
    ask_status("Cancel", request_for(x.plan), [] {});
  }

  // It gives up when the faults end, because its calls could wake a flow that is stranded.
  void await_result(const Plan& x, bool insists, const task& done) {
    ++task_count_;
    call(order_service, "Result", request_for(x), [=, this](const answer& got) {
      --task_count_;
      auto result = Ending{};
      if (auto receipt = Receipt{}; got && receipt.ParseFromString(got->content))
        result.set_message_id(receipt.message_id());
      else if (!got && router::code_name_of(got.error()) == compensated_code)
        result.set_code(sentence_of(got.error()));
      else if (insists || !books_.seen.have_faults_ended)
        return later(2s, [=, this] { await_result(x, insists, done); });
      else
        return;
      books_.answered(x, result);
      done();
    });
  }

  // -- after the faults

  void begin_wait(task done) {
    done_ = std::move(done);
    waiting_since_ = on_.now();
    looked_at_ = duration::min();
  }

  // Each step of a flow may have to wait for a retry, so only the time without any is limited.
  [[nodiscard]] duration limit() const {
    return std::max(waiting_since_, books_.last_progress())
           + (books_.seen.has_few_calls ? 3 : 1) * next_step_within;
  }

  void tick() {
    auto& seen = books_.seen;
    seen.read_clocks();
    // A timer that was set by such a clock is not due within the run.
    if (seen.have_faults_ended && seen.is_ahead(seen.latest_time()))
      for (auto* x : std::exchange(running_, {}))
        if (x->plan.wait() != Plan::NO_WAIT)
          cancel(*x);
    if (done_ && idle() && !failed() && is_time_to_look())
      look();
    if (!is_checked_)
      on_.after(tick_period, [this] { tick(); });
  }

  // A read could wake stranded work, so it waits until all orders seem to have ended.
  [[nodiscard]] bool is_time_to_look() const {
    const auto now = on_.now();
    if (now < looked_at_ + look_gap || now < books_.last_progress() + rest_before_look)
      return false;
    return now >= limit() || std::ranges::all_of(books_.orders(), [](const auto& x) {
             return x.second.has_ended;
           });
  }

  // The stock is read last, because an order ends after its changes there.
  void look() {
    looked_at_ = on_.now();
    on_.note("check", "begins");
    found_ = {};
    for (const auto& [name, order] : books_.orders())
      read_order(order.plan);
  }

  void read_order(const Plan& x) {
    insist<OrderLog>(order_service, "Read", request_for(x), [this, &x](const auto& log) {
      const auto done = [this, &x, log] {
        found_.logs[x.order()] = log;
        if (found_.logs.size() == books_.orders().size())
          read_stock();
      };
      if (x.kind() != Plan::FLOW)
        done();
      else if (log.endings().empty())
        ask_status("Status", request_for(x), done);
      else
        await_result(x, true, done);
    });
  }

  void read_stock() {
    for (const auto* item : items) {
      auto x = Plan{};
      x.set_item(item);
      insist<v1::Reservations>(stock_service, "Read", x, [this, item](const auto& stock) {
        found_.stock[item] = stock;
        if (found_.stock.size() == items.size())
          end_look(books_.judge(found_));
      });
    }
  }

  void end_look(const std::string& violation) {
    on_.note("finding", violation.empty() ? "none" : violation);
    if (violation.empty())
      std::exchange(done_, {})();
    else if (looked_at_ >= limit() && !failed())
      books_.seen.violation = fmt::format(
        "{}, {} s after the faults have ended", violation,
        to_milliseconds(looked_at_ - waiting_since_) / 1'000);
  }

  lab::stage& on_;
  audit& books_;
  random_source random_;
  shop_operator operator_;
  int task_count_ = 0; // Calls, and pauses before calls.
  int unstarted_count_ = 0;
  std::uint64_t acked_count_ = 0;
  std::vector<order_record*> running_; // Flows whose start was acknowledged.

  task done_; // Set while the orders must end.
  duration waiting_since_{};
  duration looked_at_{};
  audit::final_state found_;
  bool is_checked_ = false;
};

} // namespace

std::unique_ptr<lab::workload> make_load(lab::stage& on, audit& books) {
  return std::make_unique<shop_load>(on, books);
}

} // namespace troupe::ledger::shop
