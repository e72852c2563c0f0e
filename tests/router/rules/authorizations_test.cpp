#include "router/rules/authorizations.hpp"

#include <chrono>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace std::chrono_literals;

namespace {

const auto start = time_point{1h};

struct answers_fixture {
  /// Lets one more call wait.
  authorizations::step hold(const authorizations::query& x, std::size_t bytes = 1) {
    return subject.hold(x, bytes, [this] { ++resumed; });
  }

  /// Returns how many calls have continued.
  int answer(
    const authorizations::query& x, std::optional<bool> admits, time_point now = start) {
    const auto before = resumed;
    for (const auto& resume : subject.answered(x, admits, now))
      resume();
    return resumed - before;
  }

  authorizer_config config{
    .deadline = 1s, .answer_life = 10s, .answers_max = 2, .held_bytes_max = {100}};
  authorizations subject{config};
  int resumed = 0;
  authorizations::query ann{"iam.Access", "ann", "Buy"};
  authorizations::query bob{"iam.Access", "bob", "Buy"};
  authorizations::query eve{"iam.Access", "eve", "Buy"};
};

} // namespace

TEST_CASE_FIXTURE(answers_fixture, "authorizations: one query serves all that wait") {
  using step = authorizations::step;
  CHECK_FALSE(subject.find(ann, start));
  CHECK(hold(ann) == step::ask);
  CHECK(hold(ann) == step::wait);
  CHECK(hold(bob) == step::ask);
  CHECK(answer(ann, true) == 2);
  CHECK(subject.find(ann, start)->admits);
  CHECK_FALSE(subject.find(bob, start));
  CHECK(answer(bob, false) == 1);
  CHECK_FALSE(subject.find(bob, start)->admits);
}

TEST_CASE_FIXTURE(answers_fixture, "authorizations: an answer is used for some time") {
  answer(ann, true);
  CHECK(subject.find(ann, start + 9s));
  CHECK_FALSE(subject.find(ann, start + 10s));
}

TEST_CASE_FIXTURE(answers_fixture, "authorizations: who does not answer admits nobody") {
  answer(ann, std::nullopt);
  REQUIRE(subject.find(ann, start));
  CHECK_FALSE(subject.find(ann, start)->admits);
  CHECK(subject.find(ann, start)->was_silent);
  CHECK_FALSE(subject.find(ann, start + 1s)); // It is asked again soon.
  config.admit_when_silent = true;
  subject = authorizations{config};
  answer(ann, std::nullopt);
  CHECK(subject.find(ann, start)->admits);
}

TEST_CASE_FIXTURE(
  answers_fixture, "authorizations: answers and waiting calls are bounded") {
  answer(ann, true);
  answer(bob, true);
  answer(eve, true);
  CHECK_FALSE(subject.find(ann, start));
  CHECK(subject.find(bob, start));
  CHECK(hold(ann, 90) == authorizations::step::ask);
  CHECK(hold(ann, 20) == authorizations::step::refuse);
  CHECK(answer(ann, true) == 1);
  CHECK(hold(ann, 200) == authorizations::step::ask); // Otherwise it could never run.
}
