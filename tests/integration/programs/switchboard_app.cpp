/// A service that passes numbers through threads and actors, for actors_test.py.
#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <thread>

#include <switchboard.troupe.h>

namespace {

using switchboard::Number;

Number number_of(std::int64_t x) {
  auto result = Number{};
  result.set_value(x);
  return result;
}

class adder final : public troupe::actor {
public:
  void add(std::int64_t x) { total_ += x; }
  [[nodiscard]] std::int64_t total() const { return total_; }
  void break_down() { throw std::runtime_error{"as ordered"}; }

private:
  std::int64_t total_ = 0;
};

class board final : public switchboard::Board {
  /// Adds 1 so many times, and replies with the total.
  troupe::result<Number> call(const Number& x) override {
    for (auto i = 0; i < x.value(); ++i)
      if (const auto told = adder_.tell(&adder::add, 1); !told)
        co_return told.why();
    const auto total = co_await adder_.ask(&adder::total);
    co_return number_of(total);
  }

  troupe::result<Number> delete_(const Number& x) override {
    co_await adder_.ask(&adder::break_down);
    co_return x;
  }

  troupe::result<Number> now(const Number&) override {
    return number_of(std::chrono::system_clock::to_time_t(service::now()));
  }

  /// A thread replies after so many milliseconds. A negative number holds up the loop instead.
  troupe::result<Number> sleep(const Number& x) override {
    std::this_thread::sleep_for(std::chrono::milliseconds{-x.value()});
    auto reply = troupe::future<Number>{*this};
    std::thread{[x, done = reply.promise()] {
      std::this_thread::sleep_for(std::chrono::milliseconds{x.value()});
      done.deliver(x);
    }}.detach();
    co_return co_await reply;
  }

  troupe::actor_ref<adder> adder_{*this};
};

} // namespace

int main(int argc, char** argv) {
  return troupe::app{"switchboard"}
    .spawn<adder>({.own_thread = true})
    .serve<board>(troupe::instances(2))
    .run(argc, argv);
}
