#include "apps/node/masterships.hpp"
#include "storage/replica/replica.hpp"
#include "storage/store/memory_store.hpp"
#include "tests/support/temporary_directory.hpp"

#include <fstream>

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

using namespace std::chrono_literals;

/// The core of a replica of a shard. Only its identity matters here.
struct recorded_replica {
  explicit recorded_replica(std::uint32_t shard) {
    auto config = storage::replica_config{};
    config.who.shard = shard_id{shard};
    config.who.replica = replica_id{3};
    core.emplace(config, *rows, nullptr);
  }

  void tell(mastership_recorder& recorder, storage::news what) {
    auto out = storage::replica_output{};
    out.told.push_back(std::move(what));
    recorder.handled(*core, out);
  }

  storage::memory_store stored;
  std::unique_ptr<storage::row_view> rows = stored.snapshot();
  std::optional<storage::replica> core;
};

TEST_CASE("masterships: what a node was master of survives it") {
  const auto directory = test::temporary_directory{};
  auto first = recorded_replica{1};
  auto second = recorded_replica{2};
  {
    auto recorder = mastership_recorder{directory.path()};
    first.tell(recorder, storage::became_master{epoch{4}});
    second.tell(recorder, storage::became_master{epoch{1}});
    first.tell(recorder, storage::became_slave{});
    first.tell(recorder, storage::became_master{epoch{6}});
  }
  const auto killed = read_masterships(directory.path());
  REQUIRE(killed);
  REQUIRE(killed->size() == 3);
  CHECK(killed->at(0).shard == shard_id{1});
  CHECK(killed->at(0).at == epoch{4});
  CHECK(killed->at(0).replica == replica_id{3});
  CHECK(killed->at(0).ended >= killed->at(0).begun);
  CHECK(killed->at(1).shard == shard_id{2});
  CHECK_FALSE(killed->at(1).ended);
  CHECK(killed->at(2).at == epoch{6});
  CHECK_FALSE(killed->at(2).ended);

  const auto again = mastership_recorder{directory.path()};
  const auto all = read_masterships(directory.path());
  REQUIRE(all);
  for (const auto& x : *all)
    CHECK(x.ended);
}

TEST_CASE("masterships: a file that is missing or has another form is an error") {
  const auto directory = test::temporary_directory{};
  CHECK(read_masterships(directory.path()).error() == ec::not_found);
  for (const auto* line :
       {"5 master 1 2", "5 became master", "master 1 2 3", "5 slave 1 2"}) {
    std::ofstream{directory.path() + "/masterships"} << "1 started\n" << line << '\n';
    CHECK(read_masterships(directory.path()).error() == ec::corrupt);
  }
}

} // namespace
} // namespace troupe::apps
