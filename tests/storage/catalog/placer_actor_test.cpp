/// A placer with a catalog that consists of one evaluator and one store.
#include "storage/catalog/catalog_wire.hpp"
#include "storage/catalog/evaluator.hpp"
#include "storage/catalog/placer_actor.hpp"
#include "storage/catalog/rows.hpp"
#include "storage/store/memory_store.hpp"
#include "tests/storage/catalog/placement_events.hpp"
#include "tests/storage/model/records.hpp"
#include "tests/support/test_context.hpp"

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

/// Replaces the replica of shard 0. Executes requests, and answers as told.
struct catalog {
  catalog_evaluator commands;
  memory_store store;
  std::uint64_t last = 0;
  answer_status status
    = answer_status::ok; ///< Of all answers. Requests are only executed if it is ok.
  bool silent = false;
  std::size_t batch_count = 0;
  std::set<request_id> requests;
  std::shared_ptr<answer_sink> sink; ///< For the latest batch.

  void take(const local_requests& x) {
    ++batch_count;
    sink = x.to;
    auto answers = std::vector<data_answer>{};
    for (const auto& each : x.requests)
      answers.push_back(answer(each));
    if (!silent)
      x.to->take(catalog_shard, std::move(answers));
  }

  data_answer answer(const data_request& x) {
    CHECK(x.in == catalog_slot);
    auto result = data_answer{};
    result.id = x.id;
    result.status = status;
    if (status != answer_status::ok)
      return result;
    if (const auto* read = std::get_if<data_read>(&x.what)) {
      result.reply
        = *commands.query(std::get<command>(read->what), catalog_slot, store, 0);
      return result;
    }
    const auto& write = std::get<data_write>(x.what);
    CHECK(requests.insert(write.request).second);
    auto made = commands.evaluate(std::get<command>(write.what), catalog_slot, store, 0);
    for (auto& effect : made.effects)
      if (effect.value)
        effect.value->version = last + 1;
    auto record = write_record{};
    record.in = catalog_slot;
    record.effects = std::move(made.effects);
    auto batch = apply_batch{};
    batch.records = {test::make_record(1, ++last, std::move(record))};
    REQUIRE(!store.apply(batch));
    result.reply = made.reply;
    result.at = {epoch{1}, lsn{last}};
    return result;
  }

  [[nodiscard]] std::optional<std::string> value(const std::string& key) const {
    auto found = store.get(catalog_slot, entry_row(key));
    return found ? std::optional{found->bytes} : std::nullopt;
  }
};

caf::behavior make_catalog(caf::event_based_actor*, catalog* x) {
  return {[x](const local_requests& requests) { x->take(requests); }};
}

caf::behavior
make_membership(caf::event_based_actor*, cluster::member_listener* listener) {
  return {[listener](const cluster::subscribe_members& x) { *listener = x.listener; }};
}

caf::behavior make_registry(caf::event_based_actor*) {
  return {[](const registry::subscribe_entries&) { return caf::ok_atom_v; }};
}

data_answer accepted(std::uint64_t id) {
  auto result = data_answer{};
  result.id = id;
  result.reply = encode(catalog_reply{});
  return result;
}

/// Two shards with two replicas each. The only founder is node 1.
struct placer_actor_fixture {
  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  catalog there;
  cluster::member_listener listener;
  std::vector<mastership_move> handovers;
  std::vector<std::string> notes;
  placer_actor placing;

  placer_actor_fixture() {
    auto environment = placer_environment{};
    environment.context = &context;
    environment.self = test::node_of(1);
    environment.incarnation = incarnation{4};
    environment.membership = caf::actor_cast<cluster::membership_actor>(
      system.spawn(make_membership, &listener));
    environment.registry
      = caf::actor_cast<registry::registry_actor>(system.spawn(make_registry));
    environment.hand_over = [this](auto*, const mastership_move& what, const auto& done) {
      handovers.push_back(what);
      done({});
    };
    environment.note = [this](const std::string& x) { notes.push_back(x); };
    placing = system.spawn(
      make_placer, std::move(environment),
      placer{storage_genesis{2, 2, {}}, test::founding_on({1}), {}});
    auto replica = caf::actor_cast<replica_actor>(system.spawn(make_catalog, &there));
    caf::anon_send(placing, replica_opened{catalog_shard, std::move(replica)});
    system.settle();
    REQUIRE(listener);
  }

  ~placer_actor_fixture() {
    there.sink.reset();
    listener = cluster::member_listener{};
    placing = placer_actor{};
  }

  template <class News>
  void tell(News x) {
    caf::anon_send(placing, std::move(x));
    system.settle();
  }

  void join(std::uint64_t n) { tell(test::joined(n)); }

  void mastership(bool announced, shard_id shard = catalog_shard) {
    auto status = replica_status{};
    status.shard = shard;
    status.role = announced ? replica_role::master : replica_role::slave;
    status.announced = announced;
    tell(replica_news{status});
  }

  template <class Answer, class Query>
  std::optional<Answer> ask(Query query, duration timeout = 0s) {
    auto answer = system.self()->request(placing, caf::infinite, std::move(query));
    system.settle();
    system.advance(timeout);
    auto result = std::optional<Answer>{};
    answer.receive(
      [&](Answer& x) { result = std::move(x); },
      [](const error& why) { FAIL(render(why)); });
    return result;
  }
};

} // namespace

TEST_CASE_FIXTURE(
  placer_actor_fixture, "placer_actor: the catalog's master places shards and slots") {
  join(1);
  join(2);
  CHECK(there.batch_count == 0);
  mastership(true);
  system.advance(100ms);
  for (auto shard : {shard_id{0}, shard_id{1}, shard_id{2}}) {
    const auto value = there.value(placement_key(shard));
    REQUIRE(value);
    CHECK(decode_placement(as_bytes(*value))->shard == shard);
  }
  CHECK(there.value(slot_map_key));
  system.advance(100ms);
  CHECK(there.value(node_names_key));
  // Each request was a new one, of a client that no port uses.
  REQUIRE(there.requests.size() == 5);
  CHECK(there.requests.begin()->client.incarnation == incarnation{4});
  CHECK(there.requests.begin()->client.connection == std::uint64_t{1} << 63);
  CHECK(
    there.requests.begin()->number > 1'000'000'000'000'000); // Microseconds since 1970.
  const auto batches = there.batch_count;
  mastership(true);
  system.advance(1min);
  CHECK(there.batch_count == batches);
}

TEST_CASE_FIXTURE(
  placer_actor_fixture, "placer_actor: a slave, and other shards' masters, do nothing") {
  join(1);
  join(2);
  mastership(false);
  mastership(true, shard_id{1});
  system.advance(1min);
  CHECK(there.batch_count == 0);
}

TEST_CASE_FIXTURE(
  placer_actor_fixture, "placer_actor: it says why shards wait, until they need not") {
  join(1);
  mastership(true);
  const auto text = "shards wait for nodes: 1 of 2 alive";
  CHECK(ask<placing_report>(placing_query{})->waiting.starts_with(text));
  CHECK(context.logged(text));
  join(2);
  system.advance(100ms);
  CHECK(ask<placing_report>(placing_query{})->waiting.empty());
}

TEST_CASE_FIXTURE(
  placer_actor_fixture, "placer_actor: what the catalog does not take is tried again") {
  join(1);
  join(2);
  for (auto status :
       {answer_status::busy, answer_status::no_quorum, answer_status::unknown,
        answer_status::not_master}) {
    there.status = status;
    mastership(false);
    mastership(true);
    const auto batches = there.batch_count;
    system.advance(99ms);
    CHECK(there.batch_count == batches);
    system.advance(1ms);
    CHECK(there.batch_count == batches + 1);
  }
  there.status = answer_status::ok;
  system.advance(10s);
  CHECK(there.value(slot_map_key));
}

TEST_CASE_FIXTURE(
  placer_actor_fixture, "placer_actor: answers that are late mean nothing") {
  join(1);
  join(2);
  there.silent = true;
  mastership(true);
  const auto sink = there.sink;
  system.advance(10'100ms);
  CHECK(there.batch_count == 2);
  sink->take(catalog_shard, {accepted(1), accepted(2), accepted(3)});
  system.settle();
  CHECK(there.batch_count == 2);
  there.silent = false;
  system.advance(11s);
  CHECK(there.batch_count > 2);
}

TEST_CASE_FIXTURE(
  placer_actor_fixture, "placer_actor: a move is written, logged and noted") {
  for (auto n : {1U, 2U, 3U})
    join(n);
  mastership(true);
  system.advance(100ms);
  for (auto shard : {shard_id{0}, shard_id{1}, shard_id{2}})
    tell(
      test::master_push(*decode_placement(as_bytes(*there.value(placement_key(shard))))));
  system.advance(100ms);
  REQUIRE(!notes.empty());
  CHECK(notes[0].starts_with("shard "));
  CHECK(context.logged(notes[0]));
  CHECK(!ask<placing_report>(placing_query{})->under_way.empty());
}

TEST_CASE_FIXTURE(
  placer_actor_fixture, "placer_actor: it answers when a node is empty, or time is up") {
  join(1);
  tell(test::catalog_push(
    "placement/1", encode(new_placement(shard_id{1}, test::founding_on({1, 2}))), 5));
  CHECK(ask<std::size_t>(await_emptied{test::node_of(2), 3s}, 3s) == 1);
  CHECK(ask<std::size_t>(await_emptied{test::node_of(3), 3s}) == 0);
}

TEST_CASE_FIXTURE(
  placer_actor_fixture, "placer_actor: an answer after its end harms nobody") {
  join(1);
  join(2);
  there.silent = true;
  mastership(true);
  const auto sink = there.sink;
  REQUIRE(sink);
  caf::anon_send_exit(placing, caf::exit_reason::user_shutdown);
  system.settle();
  placing = placer_actor{};
  sink->take(catalog_shard, {accepted(1)});
  system.settle();
}

} // namespace troupe::storage
