#include "apps/kit/workload_run.hpp"
#include "apps/mall/services.hpp"

#include <chrono>
#include <cstdint>
#include <string>

#include <mall.troupe.h>

namespace troupe::mall {

namespace {

using ::mall::Balance;
using ::mall::Gift;
using std::chrono::milliseconds;

constexpr auto wallet_count = 8;
constexpr auto gift_cents_max = 75'000U;

class wallet final : public ::mall::Wallet {
  result<Balance> Give(const Gift& x) override {
    if (x.to().empty())
      return troupe::fail(code::invalid_argument, "the gift lacks the field 'to'");
    auto sent = x;
    sent.set_owner(x.to());
    if (x.delay_ms() == 0)
      later(wallets_.Receive(sent), on_failure(wallets_.TakeBack(x)));
    else
      later(
        wallets_.Receive(sent), troupe::in(milliseconds{x.delay_ms()}),
        on_failure(wallets_.TakeBack(x)));
    return add(-std::int64_t{x.cents()});
  }

  result<Balance> Receive(const Gift& x) override {
    if (x.cents() > gift_cents_max)
      return troupe::fail("too_generous", "the gift is too large");
    return add(x.cents());
  }

  result<Balance> TakeBack(const Gift& x) override { return add(x.cents()); }
  result<Balance> Read(const Gift& /*x*/) override { return *balance_; }

  const Balance& add(std::int64_t cents) {
    balance_.change().set_cents(balance_->cents() + cents);
    return *balance_;
  }

  state<Balance> balance_{*this};
  ::mall::Wallet::client wallets_{*this};
};

class giving final : public troupe::workload {
  result<void> step(int /*client*/) override {
    co_await sleep(random(milliseconds{0}, milliseconds{200}));
    auto gift = of_wallet(random(1, wallet_count));
    gift.set_to(of_wallet(random(1, wallet_count)).owner());
    gift.set_cents(random(1U, gift_cents_max * 4 / 3));
    if (random(1, 3) == 1)
      gift.set_delay_ms(random(1U, 2'000U));
    co_await wallets_.Give(gift);
  }

  result<void> check() override {
    auto sum = std::int64_t{0};
    for (auto i = 1; i <= wallet_count; ++i) {
      const auto which = of_wallet(i);
      sum += (co_await wallets_.Read(which)).cents();
    }
    expect(sum == 0, "the wallets have ", sum, " cents too many");
  }

  static Gift of_wallet(int number) {
    auto x = Gift{};
    x.set_owner("wallet " + std::to_string(number));
    return x;
  }

  ::mall::Wallet::client wallets_{*this};
};

} // namespace

void serve_wallets(app& to) { to.serve<wallet>(); }

lab::workload_maker gifts() {
  return apps::workload_of({troupe::detail::workload_entry_of<giving>(
    {.clients = 4, .settle_within = std::chrono::minutes{1}})});
}

} // namespace troupe::mall
