/// An app with its own functions `sleep`, `random` and `now`, which members of its service hide.
/// It is a program of its own, because these would be seen by all tests of a batch.
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <troupe/timing.hpp>
#include <unistd.h>

using namespace std::chrono_literals;

static int random(int /*low*/, int end) { return -end; }

namespace {

std::string sleep(int milliseconds) { return std::to_string(milliseconds) + " ms"; }
double random(double share) { return share / 2; }
int now(char zone) { return zone; }

std::chrono::milliseconds blocked{};
int failures = 0;

void expect(bool holds, const char* what) {
  if (!holds && ++failures > 0)
    std::printf("wrong: %s\n", what);
}

class app final : troupe::detail::timing, troupe::timed {
public:
  app() : timed{static_cast<timing&>(*this)} {}

  static void call_own() {
    expect(sleep(100) == "100 ms", "sleep(int) of the app");
    expect(sleep(0U) == 0, "sleep of the C library");
    expect(random(1, 6) == -6, "random(int, int) of the app");
    expect(random(3.0) > 1, "random(double) of the app");
    expect(now('z') == 'z', "now(char) of the app");
  }

  void drop_pauses() {
    static_cast<void>(sleep(100ms));
    static_cast<void>(sleep(1500us));
    expect(std::exchange(blocked, 0ms) == 102ms, "a dropped sleep blocks");
  }

  void keep_pauses() {
    auto ended = false;
    wait().then([&](const troupe::outcome<void>& x) { ended = static_cast<bool>(x); });
    while (!pauses_.empty())
      for (const auto& done : std::exchange(pauses_, {}))
        done({});
    expect(ended, "pauses end");
    wait().then([](const troupe::outcome<void>&) {});
    pauses_.clear(); // As when the service ends.
    expect(blocked == 0ms, "a sleep that is awaited, named or passed on does not block");
  }

private:
  troupe::result<void> wait() {
    const auto unused = sleep(1s);
    co_await sleep(2s);
    co_await troupe::outcome_of(sleep(3s));
    co_await ignore(sleep(4s));
    co_await pass_on();
  }
  static troupe::result<void> ignore(troupe::result<void> /*what*/) { return {}; }
  troupe::result<void> pass_on() { return sleep(5s); }

  [[nodiscard]] std::chrono::system_clock::time_point wall_time() const override {
    return {};
  }
  std::uint64_t random_bits() override { return 0; }
  void pause(
    std::chrono::milliseconds, std::function<void(troupe::outcome<void>)> done) override {
    pauses_.push_back(std::move(done));
  }

  std::vector<std::function<void(troupe::outcome<void>)>> pauses_;
};

} // namespace

// Instead of that of the library.
void troupe::detail::block_thread(std::chrono::milliseconds length) { blocked += length; }

int main() {
  app::call_own();
  app{}.drop_pauses();
  app{}.keep_pauses();
  return failures;
}
