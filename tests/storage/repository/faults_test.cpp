// Each case tries each step of the store, until the work ends before that step.
#include "storage/repository/series.hpp"
#include "tests/storage/repository/small_repository.hpp"

#include <algorithm>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using test::numbered_rows;
using test::small_repository;
using test::text_map;

namespace {

/// Has two backups, of which the second builds on the first.
struct two_backups {
  two_backups() {
    auto maker = small_repository{start};
    second["key3"] = "second";
    third["key4"] = "third";
    REQUIRE(!maker.back_up(first));
    REQUIRE(!maker.back_up(second));
  }

  /// `body` gets a process whose step number `at` first calls `event`, and another process.
  template <class Event, class Body>
  void at_each_step(const Event& event, const Body& body) {
    for (auto at = 0;; ++at) {
      CAPTURE(at);
      auto objects = start;
      auto one = small_repository{objects};
      auto other = small_repository{objects};
      one.unique = 50;
      other.unique = 100;
      one.store->before_step = [&](int step) { return event(step - at, one, other); };
      body(one, other);
      if (one.store->step_count <= at) {
        CHECK(at > 10);
        return;
      }
    }
  }

  text_map start;
  text_map first = numbered_rows(20, "value");
  text_map second = first;
  text_map third = first;
  text_map fourth = numbered_rows(5, "other");
};

bool is_among(const text_map& rows, const std::vector<text_map>& all) {
  return std::ranges::find(all, rows) != all.end();
}

} // namespace

TEST_CASE_FIXTURE(
  two_backups, "repository: a store that fails at any step loses no backup") {
  auto lasts = false;
  auto has_effect = false;
  SUBCASE("one step") {}
  SUBCASE("only the reply to one step") { has_effect = true; }
  SUBCASE("all further steps") { lasts = true; }
  const auto event = [&](int since, auto&, auto&) {
    return since == 0 || (lasts && since > 0) ? fail(ec::unreachable, "down") : error{};
  };
  at_each_step(event, [&](small_repository& one, small_repository& other) {
    one.store->failed_steps_have_effect = has_effect;
    const auto why = one.back_up(third, 1, true);
    const auto kept = other.restore_all();
    if (!is_among(third, kept)) {
      CHECK(why);
      CHECK(kept == std::vector{first, second});
    }
    other.now += std::chrono::hours{25};
    REQUIRE(!other.back_up(fourth, 1));
    CHECK(other.restore_all() == std::vector{fourth});
  });
}

TEST_CASE_FIXTURE(
  two_backups, "repository: other backups and prunings at any step harm no backup") {
  auto was_listed = false;
  const auto event = [&](int since, auto&, small_repository& other) {
    if (since == 0)
      was_listed = other.found().size() == 3;
    // Full backups leave nothing but the mark to protect the parent of the first process.
    for (auto i = 0; since == 0 && i < 2; ++i)
      CHECK(!other.back_up(fourth, 1, true));
    return error{};
  };
  at_each_step(event, [&](small_repository& one, small_repository& other) {
    const auto run = one.begin();
    REQUIRE(run);
    // A commit whose list was pruned before it has ended does not claim a success.
    const auto why = one.finish(*run, third);
    REQUIRE((!why || was_listed));
    for (const auto& rows : other.restore_all())
      CHECK(is_among(rows, {first, second, third, fourth}));
    static_cast<void>(
      prune_backups(one.in, *run, 1)); // Fails if the other has pruned it.
    CHECK(!other.restore_all().empty());
  });
}

TEST_CASE_FIXTURE(
  two_backups, "repository: a pruning spares a backup that began at any step") {
  auto run = backup_run{};
  auto list = std::optional<backup_list>{};
  const auto event = [&](int since, auto&, small_repository& other) {
    if (since == 0) {
      run = *other.begin();
      list = *other.upload(run, third);
    }
    return error{};
  };
  at_each_step(event, [&](small_repository& one, small_repository& other) {
    list.reset();
    REQUIRE(!one.back_up(fourth, 1, true));
    if (list) {
      REQUIRE(!commit_backup(other.in, run, *list));
      CHECK(is_among(third, other.restore_all()));
    }
  });
}

TEST_CASE_FIXTURE(
  two_backups,
  "repository: a backup that is abandoned at any step is whole or not listed") {
  auto is_interrupted = false;
  SUBCASE("completely") {}
  SUBCASE("only its mark, before a pruning") { is_interrupted = true; }
  const auto event = [&](int since, small_repository& one, small_repository& other) {
    if (since != 0 || one.last.name.empty())
      return error{};
    if (!is_interrupted) {
      CHECK(!abandon_backup(other.in, one.last));
      return error{};
    }
    CHECK(!other.store->remove(
      series{other.in, other.cluster}.running_mark_of(one.last.name)));
    CHECK(prune_backups(other.in, {other.cluster, other.found().at(1).name}, 9));
    return error{};
  };
  at_each_step(event, [&](small_repository& one, small_repository& other) {
    const auto why = one.back_up(third);
    const auto kept = other.restore_all();
    CHECK(
      (kept == std::vector{first, second, third}
       || (why && kept == std::vector{first, second})));
  });
}
