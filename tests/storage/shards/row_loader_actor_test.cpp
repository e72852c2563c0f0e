/// The row loader and the bundler of loads.
#include "storage/shards/row_loader_actor.hpp"
#include "tests/storage/shards/wrapped_store.hpp"
#include "tests/support/test_context.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

/// Has every row, and returns at most three in one call.
class generous_store final : public wrapped_store {
public:
  [[nodiscard]] std::vector<std::optional<row>>
  get_many(std::span<const row_place> places, std::size_t /*bytes_max*/) const override {
    ++call_count;
    wait();
    auto result = std::vector<std::optional<row>>{};
    for (const auto& x : places.first(std::min<std::size_t>(places.size(), 3)))
      result.emplace_back(row{1, 1, 0, x.key});
    return result;
  }

  std::function<void()> wait = [] {};
  mutable int call_count = 0;
};

caf::behavior make_load_asker(caf::event_based_actor*, std::string* told) {
  return {[told](const rows_found& x) {
    for (const auto& load : x.loads) {
      *told += std::to_string(load.asked.number);
      for (const auto& each : load.rows)
        *told += each->bytes;
    }
    *told += ' ';
  }};
}

row_loader_actor::behavior_type
make_counting_loader(row_loader_actor::pointer, std::vector<std::size_t>* sizes) {
  return {
    [sizes](const load_job&) { sizes->push_back(1); },
    [sizes](const load_bundle& x) { sizes->push_back(x.jobs.size()); },
    [](const read_job&) {}};
}

struct loader_fixture {
  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  std::shared_ptr<generous_store> rows = std::make_shared<generous_store>();
  std::string told;
  std::vector<std::size_t> sizes; ///< Of what `other` has got.
  row_loader_actor loader = system.spawn(make_row_loader, &context, nullptr);
  row_loader_actor other = system.spawn(make_counting_loader, &sizes);
  replica_actor asker
    = caf::actor_cast<replica_actor>(system.spawn(make_load_asker, &told));

  /// Each text is a load, and each letter a key.
  [[nodiscard]] load_job job_of(const std::vector<std::string>& loads) const {
    auto result = load_job{rows, {}, asker};
    for (const auto& keys : loads) {
      result.asked.push_back({result.asked.size() + 1, slot{0}, {}});
      for (const auto key : keys)
        result.asked.back().rows.push_back({slot{0}, std::string{key}});
    }
    return result;
  }
};

} // namespace

TEST_CASE_FIXTURE(loader_fixture, "row_loader: loads share a read and an answer") {
  caf::anon_send(loader, job_of({"a", "b", "cd", "e", "fg"}));
  system.settle();
  CHECK(told == "1a2b3c 4e5fg ");
  CHECK(rows->call_count == 2);
}

TEST_CASE_FIXTURE(loader_fixture, "row_loader: others help only if the disk is slow") {
  const auto bundle = load_bundle{
    {job_of({"a"}), job_of({"b"}), job_of({"c"})},
    std::make_shared<const std::vector<load_taker>>(1, other)};
  caf::anon_send(loader, bundle);
  system.settle();
  CHECK(told == "1a 1b 1c ");
  CHECK(sizes.empty());

  told.clear();
  rows->wait = [this] {
    static_cast<caf::scheduler::test_coordinator&>(system.engine().scheduler())
      .clock()
      .current_time
      += std::chrono::microseconds{200};
  };
  caf::anon_send(loader, bundle);
  system.settle();
  CHECK(told == "1a ");
  CHECK(sizes == std::vector<std::size_t>{1, 1});
}

TEST_CASE_FIXTURE(loader_fixture, "load_bundler: a turn wakes one loader") {
  const auto bundler
    = system.spawn(make_load_bundler, &context, std::vector{other, loader});
  for (auto turn = 0; turn < 2; ++turn) {
    for (const auto* key : {"a", "b", "c"})
      caf::anon_send(bundler, job_of({key}));
    system.settle();
  }
  CHECK(sizes == std::vector<std::size_t>{3});
  CHECK(told == "1a 1b 1c ");
}

} // namespace troupe::storage::test
