/// An entity that uses timers, jobs, erasure and expiry.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include <shop.troupe.h>

namespace troupe::apps::test {

inline shop::Item seat_item(const std::string& name, std::int64_t count = 0) {
  auto result = shop::Item{};
  result.set_name(name);
  result.set_count(count);
  return result;
}

/// The method that gets it fails after it has done everything else.
inline shop::Item failing(shop::Item x) {
  x.add_parts()->set_name("fail");
  return x;
}

/// Times are in milliseconds, in the field `count`. The state has a part for each `Release`.
class seat final : public shop::Seat {
  result<shop::Item> Hold(const shop::Item& x) override {
    auto request = x;
    request.add_parts()->set_count(now_ms() + x.count());
    later(self_.Release(request), in(length_of(x)), "hold");
    notes_.put("0", x);
    return end(x);
  }
  result<shop::Item> Pay(const shop::Item& x) override {
    cancel_timer("hold");
    return end(x);
  }
  result<shop::Item> Release(const shop::Item& x) override {
    constexpr auto clock_error_ms = 500;
    const auto is_early
      = !x.parts().empty() && now_ms() + clock_error_ms < x.parts(0).count();
    *state_.change().add_parts() = seat_item(is_early ? "early" : "", x.count());
    return *state_;
  }
  /// Releases the seat of each part.
  result<shop::Item> Remind(const shop::Item& x) override {
    for (const auto& each : x.parts())
      later(self_.Release(each), at(now() + length_of(x)));
    return *state_;
  }
  result<shop::Item> Fill(const shop::Item& x) override {
    for (auto i = 0; i < x.count(); ++i)
      notes_.put(std::to_string(i), x);
    return *state_;
  }
  result<shop::Item> Forget(const shop::Item& x) override {
    erase();
    notes_.put("0", x);
    state_.change().add_parts();
    if (x.count() > 0)
      unschedule(*this, job());
    return end(x);
  }
  result<shop::Item> Lease(const shop::Item& x) override {
    if (x.count() > 0)
      set_expiry(in(length_of(x)));
    else
      cancel_expiry();
    return *state_;
  }
  result<shop::Item> Plan(const shop::Item& x) override {
    const auto request = seat_item(key(), x.count());
    co_await schedule(
      *this, job(), in(length_of(x)), &shop::Seat::client::Release, request);
    co_return co_await end(x);
  }
  /// The count of the reply is 1 if there was a job.
  result<shop::Item> Unplan(const shop::Item& x) override {
    const auto existed = co_await unschedule(*this, job());
    co_await end(x);
    co_return seat_item(key(), existed ? 1 : 0);
  }
  result<shop::Item> Misuse(const shop::Item& x) override {
    using namespace std::chrono_literals;
    if (x.count() == 1)
      after(1s, [] {});
    if (x.count() == 2)
      later(self_.Look(x), "no time");
    if (x.count() == 3)
      later(self_.Look(x), every(1s));
    if (x.count() == 4)
      later(self_.Look(shop::Item{}), in(1s));
    return x;
  }
  /// The count of the reply is 1 if the first row exists.
  result<shop::Item> Look(const shop::Item&) override {
    const auto first = co_await notes_.get("0");
    auto reply = *state_;
    reply.set_name(key());
    reply.set_count(first ? 1 : 0);
    co_return reply;
  }

  [[nodiscard]] result<shop::Item> end(const shop::Item& x) const {
    if (!x.parts().empty())
      return fail("refused", "the request says so");
    return *state_;
  }
  [[nodiscard]] std::string job() const { return "release " + key(); }
  [[nodiscard]] static std::chrono::milliseconds length_of(const shop::Item& x) {
    return std::chrono::milliseconds{x.count()};
  }
  [[nodiscard]] std::int64_t now_ms() const {
    return std::chrono::floor<std::chrono::milliseconds>(now().time_since_epoch())
      .count();
  }

  state<shop::Item> state_{*this};
  rows<shop::Item> notes_{*this, "note"};
  shop::Seat::client self_{*this};
};

} // namespace troupe::apps::test
