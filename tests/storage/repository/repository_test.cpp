#include "storage/model/store_rows.hpp"
#include "storage/repository/repository.hpp"
#include "storage/repository/series.hpp"
#include "tests/storage/repository/small_repository.hpp"

#include <algorithm>
#include <random>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace std::chrono_literals;
using test::numbered_rows;
using test::text_map;

namespace {

struct repository_fixture {
  text_map objects;
  test::small_repository one{objects};
  text_map rows = numbered_rows(40, "value");

  [[nodiscard]] long count_with(const std::string& part) const {
    return std::ranges::count_if(
      objects, [&](const auto& x) { return x.first.find(part) != std::string::npos; });
  }

  [[nodiscard]] shard_index newest_index() const {
    const auto list = one.newest();
    return *series{one.in, one.cluster}.read_index(list.name, list.shards[1]);
  }

  [[nodiscard]] std::string
  piece(std::vector<stored_piece> row_layer::*which, std::size_t number) const {
    const auto layer = newest_index().layers.at(0);
    return series{one.in, one.cluster}.piece_of(
      layer.backup, shard_id{1}, (layer.*which).at(number).sha256);
  }
};

std::string random_text(std::mt19937& random, std::size_t size) {
  auto result = std::string(size, '\0');
  for (auto& x : result)
    x = static_cast<char>(random());
  return result;
}

} // namespace

TEST_CASE_FIXTURE(
  repository_fixture, "repository: each kept backup has the rows of its time") {
  auto random = std::mt19937{7};
  auto history = std::vector<text_map>{};
  auto most_layers = std::size_t{0};
  rows = numbered_rows(300, std::string(20, 'v'));
  rows[""] = "";
  rows["\xff large"] = random_text(random, 1'000);
  for (auto round = 0; round < 30; ++round) {
    for (auto i = 0; i < 3; ++i) {
      rows.erase("key" + std::to_string(random() % 320));
      const auto size = random() % 40;
      const auto value = random_text(random, size);
      rows["key" + std::to_string(random() % 320)] = value;
    }
    if (round == 25)
      rows = numbered_rows(3, "few");
    REQUIRE(!one.back_up(rows, 2));
    history.push_back(rows);
    if (history.size() > 2)
      history.erase(history.begin());
    REQUIRE(one.restore_all() == history);
    most_layers = std::max(most_layers, newest_index().layers.size());
  }
  CHECK(most_layers == row_layers_max);
  CHECK(count_with("/objects/000001-") == 0);
}

TEST_CASE_FIXTURE(
  repository_fixture, "repository: a backup uploads only the changed rows") {
  auto random = std::mt19937{7};
  one.in.piece_bytes = 64 << 10;
  for (auto i = 0; i < 1'000; ++i)
    rows["key" + std::to_string(i)] = random_text(random, 200);
  REQUIRE(!one.back_up(rows));
  const auto first = one.newest().uploaded_bytes();
  for (auto i = 0; i < 1'000; i += 100)
    rows["key" + std::to_string(i)] = random_text(random, 200);
  REQUIRE(!one.back_up(rows));
  CHECK(one.newest().uploaded_bytes() < first / 40);
  CHECK(one.newest().bytes() > first);
  REQUIRE(!one.back_up(rows, 1, true));
  CHECK(one.newest().uploaded_bytes() == one.newest().bytes());
  CHECK(count_with("/objects/") == count_with("/objects/000003-"));
}

TEST_CASE_FIXTURE(repository_fixture, "repository: a repeated upload writes nothing") {
  const auto run = *one.begin();
  const auto first = *one.upload(run, rows);
  const auto before = objects;
  CHECK(*one.upload(run, rows) == first);
  CHECK(objects == before); // Each write has another nonce.
  CHECK(!commit_backup(one.in, run, first));
  CHECK(!commit_backup(one.in, run, first));
  CHECK(!abandon_backup(one.in, run));
  CHECK(one.restore_all() == std::vector{rows});
}

TEST_CASE_FIXTURE(
  repository_fixture, "repository: each fault of an object has its own error") {
  REQUIRE(!one.back_up(rows));
  const auto name = piece(&row_layer::rows, 0);
  auto said = std::string{};
  SUBCASE("missing") {
    objects.erase(name);
    said = "is missing";
  }
  SUBCASE("truncated") {
    objects[name].pop_back();
    said = "is truncated";
  }
  SUBCASE("empty") {
    objects[name].clear();
    said = "is truncated";
  }
  SUBCASE("changed") {
    objects[name][40] ^= 1;
    said = "is damaged";
  }
  SUBCASE("swapped") {
    std::swap(objects[name], objects[piece(&row_layer::rows, 1)]);
    said = "has the content of another object";
  }
  const auto list = one.newest();
  const auto why = verify_shard(one.in, list, list.shards[1]);
  REQUIRE(why == ec::corrupt);
  CHECK(sentence_of(why).starts_with("memory/" + name + " " + said));
}

TEST_CASE_FIXTURE(
  repository_fixture, "repository: a shard without its last rows is damaged") {
  const auto verify = [&] {
    REQUIRE(!one.back_up(rows));
    auto list = one.newest();
    list.shards[1].at = {epoch{1}, lsn{9}};
    return verify_shard(one.in, list, list.shards[1]);
  };
  for (const auto own : {storage::own_row::applied, storage::own_row::slots}) {
    CHECK(verify() == ec::corrupt);
    rows[own_key(own)] = "x";
  }
  CHECK(!verify());
}

TEST_CASE_FIXTURE(repository_fixture, "repository: no changed byte goes unnoticed") {
  REQUIRE(!one.back_up(numbered_rows(1, "secret")));
  const auto list = one.newest();
  for (auto& object : objects) {
    CHECK(object.second.find("secret") == std::string::npos);
    for (auto& x : object.second) {
      x ^= 4;
      CHECK(
        (!one.found().at(0).list || verify_shard(one.in, list, list.shards[0])
         || verify_shard(one.in, list, list.shards[1])));
      x ^= 4;
    }
  }
}

TEST_CASE_FIXTURE(
  repository_fixture, "repository: a backup does not build on a damaged one") {
  REQUIRE(!one.back_up(rows));
  SUBCASE("missing rows") { objects.erase(piece(&row_layer::rows, 1)); }
  SUBCASE("truncated rows") { objects[piece(&row_layer::rows, 1)].pop_back(); }
  SUBCASE("changed digests") { objects[piece(&row_layer::digests, 1)][40] ^= 1; }
  SUBCASE("a changed list") {
    objects[series{one.in, one.cluster}.list_of(one.last.name)][40] ^= 1;
  }
  rows["key1"] = "new";
  REQUIRE(!one.back_up(rows, 1));
  CHECK(one.restore_all() == std::vector{rows});
}

TEST_CASE_FIXTURE(
  repository_fixture,
  "repository: a damaged list keeps all objects, and does not count") {
  REQUIRE(!one.back_up(rows));
  REQUIRE(!one.back_up(rows, 9, true));
  objects[series{one.in, one.cluster}.list_of(one.last.name)].pop_back();
  CHECK(one.back_up(rows, 2) == ec::corrupt);
  CHECK(one.found().size() == 3);
  CHECK(count_with("/objects/000002-") > 0);
  CHECK(!one.back_up(rows, 2));
  CHECK(one.restore_all().size() == 2);
  CHECK(count_with("/objects/000002-") == 0);
}

TEST_CASE_FIXTURE(
  repository_fixture, "repository: other clusters and keys are left alone") {
  REQUIRE(!one.back_up(rows));
  objects["notes/readme"] = "text";
  const auto before = objects;
  auto other = test::small_repository{objects};
  SUBCASE("another cluster") { other.cluster = "c2"; }
  SUBCASE("another key") {
    other.in.key = new_backup_key();
    CHECK(other.found().at(0).failure == ec::unauthorized);
  }
  for (auto i = 0; i < 2; ++i)
    REQUIRE(!other.back_up({}, 1));
  CHECK(std::ranges::includes(objects, before));
  CHECK(find_backups(one.in)->size() == 2);
}

TEST_CASE_FIXTURE(
  repository_fixture, "repository: a wrong clock does not change the order") {
  one.now += 9'000h;
  REQUIRE(!one.back_up({}));
  one.now -= 9'000h;
  REQUIRE(!one.back_up(rows, 1));
  CHECK(one.restore_all() == std::vector{rows});
}

TEST_CASE_FIXTURE(
  repository_fixture,
  "repository: an incomplete backup is neither listed nor a reason to prune") {
  REQUIRE(!one.back_up(rows));
  const auto run = *one.begin();
  auto list = *one.upload(run, {});
  SUBCASE("without the catalog") { list.shards.erase(list.shards.begin()); }
  SUBCASE("without a slot") { list.shards[1].slots[0].first = slot{1}; }
  SUBCASE("without an object") { objects.erase(piece(&row_layer::rows, 0)); }
  CHECK(commit_backup(one.in, run, list));
  CHECK(!prune_backups(one.in, run, 1));
  CHECK(one.found().size() == 1);
}

TEST_CASE_FIXTURE(
  repository_fixture,
  "repository: nothing is uploaded to another store than that of the beginning") {
  auto elsewhere = text_map{};
  CHECK(test::small_repository{elsewhere}.finish(*one.begin(), rows) == ec::not_found);
  CHECK(elsewhere.empty());
}

TEST_CASE_FIXTURE(repository_fixture, "repository: the objects of a failed backup go") {
  const auto run = *one.begin();
  const auto list = *one.upload(run, rows);
  SUBCASE("when it is abandoned") { REQUIRE(!abandon_backup(one.in, run)); }
  SUBCASE("after a day") {
    REQUIRE(!one.back_up(rows));
    REQUIRE(count_with("/objects/" + run.name) > 0);
    one.now += 25h;
    REQUIRE(!one.back_up(rows));
  }
  CHECK(count_with("/objects/" + run.name) == 0);
  CHECK(commit_backup(one.in, run, list) == ec::not_found);
  one.now += 25h;
  REQUIRE(!one.back_up(rows));
  CHECK(count_with(run.name) == 0);
}

TEST_CASE_FIXTURE(repository_fixture, "repository: an upload can be cancelled") {
  const auto run = *one.begin();
  one.in.is_cancelled = [&] { return objects.size() > 2; };
  CHECK(one.finish(run, rows) == ec::cancelled);
  CHECK(objects.size() == 3);
}

TEST_CASE_FIXTURE(
  repository_fixture, "repository: a download that was changed is repeated") {
  REQUIRE(!one.back_up(rows));
  const auto own = series{one.in, one.cluster};
  one.store->before_step = [&](int) {
    objects[own.list_of(one.last.name)][40] ^= 1;
    return error{};
  };
  CHECK(own.read_list(one.last.name));
}

TEST_CASE_FIXTURE(
  repository_fixture,
  "repository: a resumed backup keeps its uploads, although rows have changed") {
  SUBCASE("the first one") {}
  SUBCASE("with a parent") { REQUIRE(!one.back_up(rows)); }
  rows = numbered_rows(100, std::string(250, 'v')); // A piece for each.
  const auto run = *one.begin();
  one.store->before_step = [&](int) {
    return count_with(run.name) > 95 ? fail(ec::unreachable, "down") : error{};
  };
  REQUIRE(!one.upload(run, rows));
  one.store->before_step = {};
  rows.erase("key0");
  rows["key1"] = "shifts all pieces";
  const auto resumed = *resume_backup(one.in, {run.cluster_id, run.name}, one.now, 99);
  CHECK(resumed.name == run.name);
  CHECK(resumed.parent == run.parent);
  REQUIRE(!one.finish(resumed, rows));
  CHECK(count_with(run.name) < 135);
  REQUIRE(prune_backups(one.in, resumed, 1));
  CHECK(one.restore_all() == std::vector{rows});
}

TEST_CASE_FIXTURE(
  repository_fixture, "repository: a backup is not resumed without its protection") {
  const auto run = *one.begin();
  REQUIRE(one.upload(run, rows));
  SUBCASE("after a day") { one.now += 25h; }
  SUBCASE("after another backup") { REQUIRE(!one.back_up(rows)); }
  SUBCASE("without its mark") { REQUIRE(!abandon_backup(one.in, run)); }
  CHECK(resume_backup(one.in, run, one.now, 99)->name != run.name);
  CHECK(count_with("/objects/" + run.name) == 0);
}

TEST_CASE_FIXTURE(
  repository_fixture, "repository: a damaged backup is no parent, and does not count") {
  REQUIRE(!one.back_up(rows));
  const auto whole = one.last.name;
  REQUIRE(!one.back_up(rows, 9, true));
  auto& flipped = objects[piece(&row_layer::rows, 1)][40];
  flipped ^= 1;
  const auto run = *one.begin();
  const auto list = *one.upload(run, rows);
  const auto damage = *verify_series(one.in, run, list.shards);
  CHECK(damage.spoils_run);
  CHECK(damage.backups == std::vector{one.last.name});
  SUBCASE("until it is repaired") {
    flipped ^= 1;
    CHECK(!verify_series(one.in, run, list.shards)->first);
  }
  SUBCASE("until it is pruned") {
    REQUIRE(!abandon_backup(one.in, run));
    REQUIRE(!one.back_up(rows, 2));
    CHECK(one.found().front().name == whole);
    REQUIRE(!one.back_up(rows, 2));
  }
  CHECK(one.restore_all().size() == 2);
  CHECK(count_with(".damaged") == 0);
}

TEST_CASE_FIXTURE(
  repository_fixture, "repository: damage that only an old backup has is found") {
  REQUIRE(!one.back_up(rows));
  objects[piece(&row_layer::rows, 1)][40] ^= 1;
  const auto run = *one.begin(true);
  const auto damage = *verify_series(one.in, run, one.upload(run, rows)->shards);
  CHECK(!damage.spoils_run);
  CHECK(damage.backups == std::vector{one.last.name});
}

TEST_CASE_FIXTURE(
  repository_fixture,
  "repository: an unreadable object is damage, unless the store is down") {
  const auto own = series{one.in, one.cluster};
  one.store->before_step
    = [](int step) { return step % 2 == 0 ? fail(ec::busy, "500") : error{}; };
  CHECK(own.read("object").error() == ec::corrupt);
  one.store->before_step = [](int) { return fail(ec::busy, "500"); };
  CHECK(own.read("object").error() == ec::busy);
}
