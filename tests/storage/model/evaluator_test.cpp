#include "storage/model/evaluator.hpp"
#include "storage/model/row_fetch.hpp"
#include "storage/store/memory_store.hpp"
#include "tests/storage/model/records.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;

namespace {

const auto home_slot = slot{7}; // The slot that `make_write` uses.

struct evaluator_fixture {
  memory_store store;

  evaluator_fixture() {
    auto batch = apply_batch{};
    batch.records = {make_write(1, 1, "stored", "old")};
    REQUIRE(!store.apply(batch));
  }

  bool done_when(precondition when) {
    auto write = conditional_write{};
    write.when = {std::move(when)};
    write.reply = "yes";
    write.refusal = "no";
    write.effects = {{"x", row{1, 0, 0, "new"}}};
    auto result = evaluate(write, home_slot, store);
    CHECK(result.effects.size() == (result.reply == "yes" ? 1U : 0U));
    return result.reply == "yes";
  }
};

} // namespace

TEST_CASE_FIXTURE(
  evaluator_fixture, "conditional_write: each precondition holds or refuses") {
  CHECK(done_when({"none", is_absent{}}));
  CHECK(!done_when({"stored", is_absent{}}));
  CHECK(done_when({"stored", has_version{1}}));
  CHECK(!done_when({"stored", has_version{2}}));
  CHECK(!done_when({"none", has_version{0}}));
  CHECK(done_when({"stored", has_bytes{"old"}}));
  CHECK(!done_when({"stored", has_bytes{"new"}}));
  CHECK(done_when({"stored", is_absent{}, space::app}));
}

TEST_CASE_FIXTURE(
  evaluator_fixture, "row_fetch: rows come back in the order of the keys") {
  const auto keys = std::vector<std::string>{"none", "stored", "none", "stored"};
  auto what = row_fetch{space::keys, false};
  auto found = decode_rows(fetch_rows(what, home_slot, keys, store));
  REQUIRE(found);
  const auto stored = store.get(home_slot, "stored");
  CHECK(
    *found == std::vector{std::optional<row>{}, stored, std::optional<row>{}, stored});

  what.without_bytes = true;
  found = decode_rows(fetch_rows(what, home_slot, keys, store));
  REQUIRE(found);
  CHECK(found->at(1)->version == 1);
  CHECK(found->at(1)->bytes.empty());

  const auto reply = fetch_rows(what, home_slot, keys, store);
  CHECK(!decode_rows(reply.substr(0, reply.size() - 1)));
  CHECK(!decode_rows("abc"));
}

TEST_CASE_FIXTURE(
  evaluator_fixture, "memory_store: a crash takes it back to the last flush") {
  REQUIRE(store.flush());
  auto batch = apply_batch{};
  batch.records = {make_write(1, 2, "k", "v")};
  REQUIRE(!store.apply(batch));
  auto digest = store.digest();
  CHECK(store.get(home_slot, "k"));
  store.crash();
  CHECK(!store.get(home_slot, "k"));
  CHECK(store.load()->at.seq == lsn{1});
  REQUIRE(!store.apply(batch));
  CHECK(store.digest() == digest);
}
