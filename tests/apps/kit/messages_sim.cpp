/// The promises of docs/services/messages.md: speed, order, and what becomes of messages that fail.
/// TROUPE_MESSAGES_SEEDS sets the number of runs with faults.
#include "router/data/catalog_request.hpp"
#include "storage/catalog/genesis.hpp"
#include "storage/catalog/placement_wire.hpp"
#include "storage/model/key_slot.hpp"
#include "tests/apps/kit/post_cluster.hpp"

#include <cstdint>
#include <cstdlib>
#include <string>
#include <vector>

namespace troupe::post_test {

namespace {

unsigned post_seed_count() {
  const auto* said
    = std::getenv("TROUPE_MESSAGES_SEEDS"); // NOLINT(concurrency-mt-unsafe)
  return said == nullptr ? 2U : static_cast<unsigned>(std::stoul(said));
}

void give_slots_to(post_cluster& cluster, shard_id shard) {
  const auto wanted
    = with_owner(storage::initial_slots(2), {slot{4'000}, slot{12'000}}, shard);
  REQUIRE(cluster.ask<router::data_reply>(
    cluster.any_node().find<router::data_client_actor>(),
    router::write_catalog(
      storage::wanted_slots_key,
      storage::catalog_put{
        storage::wanted_slots_key, encode(wanted), storage::is_anything{}},
      20s)));
}

bool has_slots(post_cluster& cluster, shard_id shard) {
  const auto now = cluster.any_node().find<const router::snapshot_cell*>()->read();
  return now->map->shard_of(slot{4'000}) == shard
         && now->map->shard_of(slot{12'000}) == shard;
}

/// Appends a record to the first shard, and returns its number.
std::uint64_t next_record(post_cluster& cluster) {
  auto request = router::data_write_request{};
  request.what = storage::conditional_write{{}, {{"probe", storage::row{}}}, {}, {}};
  request.time_left = 10s;
  const auto reply = cluster.ask<router::data_reply>(
    cluster.any_node().find<router::data_client_actor>(), request);
  REQUIRE(reply);
  return reply->at.seq.value();
}

bool has_text(const nlohmann::json& x, const std::string& part) {
  return x.dump().find(part) != std::string::npos;
}

} // namespace

TEST_CASE("messages: a message leaves at the commit") {
  auto cluster = post_cluster{};
  for (auto i = 1; i <= 10; ++i) {
    const auto since = cluster.nodes.at(0).clock().now();
    cluster.write({});
    const auto call_took = cluster.nodes.at(0).clock().now() - since;
    // The store gets the record after 100 ms. The first message also looks for providers.
    cluster.nodes.run_for(
      i == 1 ? duration{1s} : std::min<duration>(4 * call_took, 50ms));
    CHECK(cluster.numbers() == numbers_up_to(i));
  }
}

TEST_CASE("messages: the order of one pair does not cost a round trip for each") {
  auto cluster = post_cluster{};
  cluster.write({});
  cluster.nodes.run_for(1s);
  const auto since = cluster.nodes.at(0).clock().now();
  cluster.write({});
  const auto call_took = cluster.nodes.at(0).clock().now() - since;
  cluster.write({.count = 500});
  cluster.nodes.run_for(100 * call_took);
  CHECK(cluster.numbers() == numbers_up_to(502));
}

TEST_CASE("messages: a burst is stored, executed and deleted with one record each") {
  auto cluster = post_cluster{{.shard_count = 1}};
  cluster.write({.count = 10});
  cluster.nodes.run_for(5s);
  const auto first = next_record(cluster) + 1;
  cluster.write({.count = 50});
  cluster.nodes.run_for(1s);
  CHECK(next_record(cluster) - first == 3);
  CHECK(cluster.numbers() == numbers_up_to(60));
}

TEST_CASE("messages: a method that waits does not delay the messages before it") {
  auto cluster = post_cluster{};
  cluster.write({.count = 2, .text = "second waits"});
  cluster.nodes.run_for(2s);
  CHECK(cluster.shell("outbox").size() == 1);
  cluster.wait_until_delivered();
  CHECK(cluster.numbers() == "1 2 ");
}

TEST_CASE("messages: they arrive once and in order, while masters die and slots move") {
  const auto writers = std::vector<std::string>{"a", "b", "c", "d"};
  for (auto seed = 1U; seed <= post_seed_count(); ++seed) {
    CAPTURE(seed);
    auto options = post_options{.seed = seed};
    options.outbox.retry_after_max = 2s;
    if (seed % 2 == 0)
      options.outbox.messages_max = 16;
    auto cluster = post_cluster{options};
    const auto write_all = [&] {
      for (const auto& from : writers) {
        cluster.write({.from = from, .boxes = {"x", "y"}, .count = 6, .text = "stumble"});
        cluster.write(
          {.from = from + "!", .boxes = {"x"}, .count = 6, .as_events = true});
      }
    };
    for (const auto shard : {shard_id{1}, shard_id{2}}) {
      write_all();
      const auto master = cluster.master_of(shard);
      cluster.nodes.at(master).crash(lab::crash_kind::process);
      write_all();
      cluster.nodes.start_again(master);
      give_slots_to(cluster, shard);
      write_all();
      REQUIRE(cluster.nodes.run_until(2min, [&] { return has_slots(cluster, shard); }));
    }
    cluster.wait_until_delivered();
    for (const auto& from : writers) {
      CHECK(cluster.numbers("x", from) == numbers_up_to(36));
      CHECK(cluster.numbers("y", from) == numbers_up_to(36));
      CHECK(cluster.numbers("x", from + "!") == numbers_up_to(36));
    }
    CHECK(cluster.shell("outbox", {"failed"}).empty());
  }
}

TEST_CASE("messages: events wait while the subscriptions cannot be read") {
  auto options = post_options{.shard_count = 4};
  options.outbox.deadline = 200ms; // Shorter than an election.
  auto cluster = post_cluster{options};
  const auto catalog = cluster.master_of(storage::catalog_shard);
  const auto map = cluster.any_node().find<const router::snapshot_cell*>()->read()->map;
  auto from = std::string{"a"};
  while (cluster.master_of(*map->shard_of(storage::key_slot(from))) == catalog)
    from += 'a';
  cluster.nodes.at(catalog).pause();
  cluster.write({.from = from, .count = 3, .as_events = true});
  cluster.nodes.run_for(300ms);
  const auto waiting = cluster.ask<router::outbox_list>(
    cluster.nodes.at(cluster.master_of(*map->shard_of(storage::key_slot(from))))
      .find<router::dispatcher_actor>(),
    router::list_outbox{10});
  REQUIRE(waiting->count == 3);
  CHECK(
    waiting->messages[0].last_error
    == "the subscriptions cannot be read from the catalog");
  cluster.nodes.at(catalog).resume();
  cluster.wait_until_delivered();
  CHECK(cluster.numbers("bob", from) == "1 2 3 ");
}

TEST_CASE("messages: a refused message is kept, shown, retried and dropped") {
  auto cluster = post_cluster{};
  cluster.write({.count = 3, .text = "refuse"});
  cluster.write({});
  cluster.wait_until_delivered();
  CHECK(cluster.numbers() == "4 ");
  CHECK(has_text(cluster.shell("journal"), "became a dead letter: full: no room"));
  for (std::size_t i = 0; i < 3; ++i) {
    cluster.nodes.at(i).crash(lab::crash_kind::process);
    cluster.nodes.start_again(i);
  }
  cluster.nodes.run_for(10s);
  CHECK(cluster.alerts("messages_failed"));
  const auto failed = cluster.shell("outbox", {"failed"});
  REQUIRE(failed.size() == 3);
  const auto id = failed[0].at("id").get<std::string>();
  const auto shown = cluster.shell("outbox", {"show", id});
  CHECK(shown.at("to") == "post.Box.Take");
  CHECK(shown.at("from") == "post.Writer");
  CHECK(shown.at("from_key") == "ann");
  CHECK(shown.at("code") == "full");
  CHECK(shown.at("trace").get<std::string>().size() == 32);
  const auto content = nlohmann::json::parse(shown.at("content").get<std::string>());
  boxes_are_mended = true;
  CHECK(cluster.shell("outbox", {"retry", id}) == id);
  CHECK(has_text(cluster.shell("outbox", {"retry", id}), "no message"));
  cluster.wait_until_delivered();
  CHECK(cluster.numbers() == "4 " + content.at("number").get<std::string>() + " ");
  CHECK(
    cluster.shell("outbox", {"drop", failed[1].at("id").get<std::string>()})
    == failed[1].at("id"));
  CHECK(cluster.shell("outbox", {"retry", "all"}).at("count") == 1);
  cluster.wait_until_delivered();
  CHECK(cluster.read("post.Box", "bob").letters_size() == 3);
  CHECK_FALSE(cluster.alerts("messages_failed"));
  CHECK(has_text(cluster.shell("outbox", {"show", "nonsense"}), "there is no message"));
  CHECK(has_text(cluster.shell("outbox", {"retry"}), "write 'outbox'"));
}

TEST_CASE("messages: failed messages and their alert expire") {
  auto options = post_options{};
  options.outbox.failed_retention = 10s;
  auto cluster = post_cluster{options};
  cluster.write({.text = "refuse"});
  cluster.nodes.run_for(1s);
  CHECK(cluster.alerts("messages_failed"));
  cluster.nodes.run_for(25s);
  CHECK(cluster.shell("outbox", {"failed"}).empty());
  CHECK_FALSE(cluster.alerts("messages_failed"));
}

TEST_CASE("messages: a failure method is called once, although masters die") {
  for (auto seed = 1U; seed <= post_seed_count(); ++seed) {
    CAPTURE(seed);
    auto cluster = post_cluster{{.seed = seed, .shard_count = 1}};
    for (auto i = 0; i < 4; ++i) {
      cluster.write({.count = 5, .text = "refuse", .with_undo = true});
      cluster.write({.with_undo = true});
      cluster.nodes.run_for(i * 1ms);
      const auto master = cluster.master_of(shard_id{1});
      cluster.nodes.at(master).crash(lab::crash_kind::process);
      cluster.nodes.start_again(master);
    }
    cluster.wait_until_delivered();
    CHECK(cluster.numbers() == "6 12 18 24 ");
    auto undone = std::map<std::int64_t, int>{};
    const auto state = cluster.read("post.Writer", "ann");
    for (const auto& x : state.letters()) {
      CHECK(x.text() == "Take full: no room");
      CHECK(x.number() % 6 != 0);
      CHECK(++undone[x.number()] == 1);
    }
    CHECK(undone.size() == 20);
    cluster.nodes.run_for(3s); // A new master counts the failed messages.
    CHECK_FALSE(cluster.alerts("messages_compensated"));
    CHECK_FALSE(cluster.alerts("messages_failed"));
    CHECK(cluster.shell("outbox", {"failed"}).empty());
  }
}

TEST_CASE(
  "messages: one that always fails is set aside, and holds up only its own pair") {
  auto options = post_options{};
  options.outbox.failing_max = 1s;
  auto cluster = post_cluster{options};
  cluster.write({.text = "throw", .with_undo = true});
  cluster.write({.boxes = {"bob", "eve"}});
  cluster.nodes.run_for(500ms);
  CHECK(cluster.numbers("eve") == "2 ");
  CHECK(cluster.numbers("bob").empty());
  cluster.wait_until_delivered();
  CHECK(cluster.numbers("bob") == "2 ");
  const auto state = cluster.read("post.Writer", "ann");
  REQUIRE(state.letters_size() == 1);
  CHECK(state.letters(0).text().starts_with("Take internal: "));
  CHECK(cluster.alerts("messages_compensated"));
  CHECK(cluster.shell("outbox", {"retry", "all"}).at("count") == 0);
  CHECK(cluster.shell("outbox", {"drop", "failed"}).at("count") == 1);
}

TEST_CASE("messages: a saga that is mostly refused is no problem of the cluster") {
  auto cluster = post_cluster{};
  const auto alerts_after = [&](const std::string& text) {
    for (auto i = 0; i < 30; ++i, cluster.nodes.run_for(2s))
      cluster.write(
        {.boxes = {std::to_string(i)}, .count = 5, .text = text, .with_undo = true});
    return cluster.shell("alerts");
  };
  CHECK_FALSE(has_text(alerts_after("refuse"), "post.Box"));
  CHECK(has_text(alerts_after("throw"), "error_rate"));
}

TEST_CASE("messages: clients cannot call an internal method") {
  auto cluster = post_cluster{};
  CHECK(has_text(
    cluster.shell("call", {"post.Writer", "Undo", R"({"name": "ann"})"}),
    "post.Writer.Undo is internal"));
}

TEST_CASE("messages: a stored call counts once after all nodes were down for hours") {
  auto cluster = post_cluster{{.boxes_on_last_node = true}};
  cluster.shell("service", {"set", "post.Box", "cluster=failback"});
  auto rounds = 0;
  auto stored = 0;
  const auto take = [&] {
    return router::external_call{
      .service = "post.Box",
      .request = {
        .method = "Take",
        .content
        = R"({"name": "bob", "from": "ann", "number": )" + std::to_string(++rounds) + "}",
        .form = router::content_form::json,
        .deadline = 5s}};
  };
  for (auto part = 5; part < 10; ++part) {
    cluster.nodes.run_for(3s);
    const auto caller = cluster.nodes.at(0).find<router::external_calls_actor>();
    auto took = duration{};
    for (auto i = 0; i < 2; ++i)
      took = cluster.ask<router::external_answer>(caller, take())->took;
    // Between the write and the reply, in some rounds.
    cluster.nodes.engine().after(
      took * part / 10, [&] { cluster.nodes.at(2).crash(lab::crash_kind::process); });
    stored += cluster.ask<router::external_answer>(caller, take())->stored ? 1 : 0;
    cluster.nodes.run_for(1s);
    for (std::size_t i = 0; i < 2; ++i)
      cluster.nodes.at(i).crash(lab::crash_kind::process);
    cluster.nodes.run_for(12h);
    cluster.nodes.start();
    cluster.wait_until_delivered();
  }
  CHECK(stored > 0);
  CHECK(cluster.numbers() == numbers_up_to(rounds));
}

TEST_CASE("messages: each counts once after all nodes were down for a day") {
  auto cluster = post_cluster{};
  auto rounds = 0;
  for (auto delay = 0ms; delay < 40ms; delay += 4ms, ++rounds) {
    cluster.write({.from = "cy", .count = 5, .text = "refuse", .with_undo = true});
    cluster.write({.from = "di", .count = 5, .as_events = true});
    cluster.write({.count = 5});
    cluster.nodes.run_for(delay);
    for (std::size_t i = 0; i < 3; ++i)
      cluster.nodes.at(i).crash(lab::crash_kind::power);
    cluster.nodes.run_for(24h);
    cluster.nodes.start();
    cluster.wait_until_delivered();
  }
  CHECK(cluster.numbers() == numbers_up_to(5L * rounds));
  CHECK(cluster.numbers("bob", "di") == numbers_up_to(5L * rounds));
  CHECK(cluster.read("post.Writer", "cy").letters_size() == 5 * rounds);
}

TEST_CASE("messages: they wait for a receiver that is down, and raise an alert") {
  auto options = post_options{.boxes_on_last_node = true};
  options.outbox.deadline = 1s;
  options.outbox.failing_max = 1s;
  options.outbox.missing_max = 1s;
  options.outbox.retry_after_max = 2s;
  options.outbox.alert_after = 10s;
  auto cluster = post_cluster{options};
  cluster.nodes.at(2).crash(lab::crash_kind::process);
  cluster.write({.count = 20, .with_undo = true});
  cluster.nodes.run_for(5s);
  CHECK_FALSE(cluster.alerts("messages_waiting"));
  cluster.nodes.run_for(15s);
  CHECK(cluster.alerts("messages_waiting"));
  cluster.nodes.start_again(2);
  cluster.wait_until_delivered();
  CHECK(cluster.numbers() == numbers_up_to(20));
  CHECK(cluster.read("post.Writer", "ann").letters().empty());
  CHECK_FALSE(cluster.alerts("messages_waiting"));
}

} // namespace troupe::post_test
