#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include <doctest/doctest.h>
#include <troupe/result.hpp>

namespace troupe {
namespace {

using number_delivery = std::shared_ptr<detail::delivery<int>>;

/// Notes that it was destroyed.
class witness {
public:
  explicit witness(bool& destroyed) : destroyed_{destroyed} {}
  witness(const witness&) = delete;
  witness& operator=(const witness&) = delete;
  ~witness() { destroyed_ = true; }

private:
  bool& destroyed_;
};

result<std::string> text_of(result<int> number, bool& ended) {
  const auto present = witness{ended};
  const auto value = co_await std::move(number);
  co_return std::to_string(value);
}

result<std::string> loud(result<std::string> text) {
  co_return co_await std::move(text) + "!";
}

result<std::string> forgiving(result<std::string> text) {
  const auto found = co_await outcome_of(std::move(text));
  co_return found ? *found : "no " + found.why().code;
}

struct result_fixture {
  result<std::string> waiting() { return loud(text_of(result<int>{from}, ended)); }

  void expect(result<std::string> x) {
    std::move(x).then(
      [this](const outcome<std::string>& got) { seen = got ? *got : got.why().code; });
  }

  number_delivery from = std::make_shared<detail::delivery<int>>();
  bool ended = false;
  std::string seen;
};

} // namespace

TEST_CASE_FIXTURE(result_fixture, "result: a reply that is known continues at once") {
  expect(loud(text_of(7, ended)));
  CHECK(seen == "7!");
}

TEST_CASE_FIXTURE(result_fixture, "result: a reply that comes later continues") {
  expect(waiting());
  CHECK(seen.empty());
  CHECK_FALSE(ended);
  from->deliver(7);
  CHECK(seen == "7!");
  CHECK(ended);
}

TEST_CASE_FIXTURE(result_fixture, "result: a failure ends all that wait for a reply") {
  SUBCASE("known") { expect(loud(text_of(fail("sold_out", ""), ended))); }
  SUBCASE("later") {
    expect(waiting());
    from->deliver(fail("sold_out", ""));
  }
  CHECK(seen == "sold_out");
  CHECK(ended);
}

TEST_CASE_FIXTURE(
  result_fixture, "result: who awaits the outcome goes on after a failure") {
  SUBCASE("known") { expect(forgiving(text_of(fail("sold_out", ""), ended))); }
  SUBCASE("later") {
    expect(forgiving(waiting()));
    from->deliver(fail("sold_out", ""));
  }
  CHECK(seen == "no sold_out");
}

TEST_CASE_FIXTURE(result_fixture, "result: what waits for a lost answer is destroyed") {
  expect(forgiving(waiting()));
  from.reset();
  CHECK(ended);
  CHECK(seen.empty());
}

TEST_CASE_FIXTURE(
  result_fixture, "result: a coroutine goes on though nobody wants its result") {
  { const auto unwanted = waiting(); }
  CHECK_FALSE(ended);
  from->deliver(7);
  CHECK(ended);
}

TEST_CASE_FIXTURE(result_fixture, "result: a helper without a reply succeeds or fails") {
  const auto check = [](result<int> x) -> result<void> {
    const auto number = co_await x;
    if (number < 0)
      co_await fail("negative", "");
  };
  const auto checked = [](result<void> x) -> result<std::string> {
    co_await x;
    co_return "good";
  };
  expect(checked(check(result<int>{from})));
  CHECK(seen.empty());
  from->deliver(7);
  CHECK(seen == "good");
  expect(checked(check(-1)));
  CHECK(seen == "negative");
  expect(checked({}));
  CHECK(seen == "good");
}

TEST_CASE_FIXTURE(result_fixture, "result: the second co_await of one result fails") {
  const auto twice = [](result<int> x) -> result<std::string> {
    const auto first = co_await outcome_of(x);
    const auto second = co_await outcome_of(x);
    co_return std::to_string(*first) + ", " + second.why().why;
  };
  expect(twice(7));
  CHECK(seen.starts_with("7, a result is awaited twice"));
}

TEST_CASE_FIXTURE(result_fixture, "result: an exception fails the call") {
  const auto throwing = [](result<int> x) -> result<std::string> {
    if (co_await std::move(x) > 0)
      throw std::runtime_error{"broken"};
    co_return "never";
  };
  expect(throwing(result<int>{from}));
  from->deliver(7);
  CHECK(seen == "internal");
}

} // namespace troupe
