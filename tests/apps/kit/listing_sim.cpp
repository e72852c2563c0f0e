/// Listings on simulated nodes. TROUPE_LISTING_SEEDS sets the number of runs with faults.
#include "apps/kit/app_services.hpp"
#include "apps/kit/workload_run.hpp"
#include "apps/lab/world/node_world.hpp"
#include "tests/apps/kit/archive_app.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <troupe/test.hpp>

namespace troupe::archive_test {

namespace {

using sheet_numbers = std::vector<std::pair<std::string, std::int64_t>>;

Request request_of(
  const std::string& name, const sheet_numbers& changes, std::uint32_t count = 0,
  const std::string& prefix = {}, const std::string& cursor = {}) {
  auto made = Request{};
  made.set_name(name);
  for (const auto& [key, number] : changes) {
    auto& sheet = *made.add_changes();
    sheet.set_key(key);
    sheet.set_number(number);
  }
  made.set_count(count);
  made.set_prefix(prefix);
  made.set_cursor(cursor);
  return made;
}

std::string text_of(const outcome<Page>& x) {
  if (!x)
    return x.why().code;
  auto text = std::string{};
  for (const auto& each : x->sheets())
    text += each.key() + "=" + std::to_string(each.number()) + " ";
  return text + (x->next().empty() ? "end" : "more");
}

TEST_CASE("listing: a method sees its own changes and those of earlier calls, in order") {
  auto cluster = test_cluster{archive_app()};
  auto folders = archive::Folder::client{cluster.node(1)};
  REQUIRE(cluster.wait(folders.Use(request_of("f", {{"a", 1}, {"c", 1}, {"e", 1}}))));
  REQUIRE(cluster.wait(folders.Use(request_of("ff", {{"b", 9}}))));
  // The write of the first call is under way, and that of the second one waits for it.
  auto sent = folders.Use(request_of("f", {{"a", 0}, {"b", 2}, {"d", 2}}));
  auto waiting = folders.Use(request_of("f", {{"b", 3}, {"f", 3}}));
  const auto first = cluster.wait(folders.Use(request_of("f", {{"c", 0}, {"d", 4}}, 3)));
  CHECK(text_of(first) == "b=3 d=4 e=1 more");
  REQUIRE(first);
  CHECK(
    text_of(cluster.wait(folders.Use(request_of("f", {}, 3, "", first->next()))))
    == "f=3 end");
  CHECK(text_of(cluster.wait(folders.Use(request_of("f", {}, 3, "e")))) == "e=1 end");
  CHECK(
    text_of(cluster.wait(folders.Use(request_of("ff", {}, 3, "", first->next()))))
    == "invalid_argument");

  auto sheets = archive::Index::client{cluster.node(2)};
  REQUIRE(cluster.wait(sheets.Use(request_of("", {{"ta", 1}, {"ub", 2}}))));
  CHECK(
    text_of(cluster.wait(folders.ListTable(request_of("f", {}, 0, "t")))) == "ta=1 end");
}

TEST_CASE("listing: keys lack erased and expired entities, and cursors survive a node") {
  auto cluster = test_cluster{archive_app()};
  auto folders = archive::Folder::client{cluster.node(1)};
  auto wanted = std::multiset<std::string>{};
  for (auto i = 0; i < 30; ++i) {
    const auto name = "f" + std::to_string(i);
    REQUIRE(cluster.wait(folders.Use(request_of(name, {{"a", 1}}))));
    if (i % 3 == 0)
      wanted.insert(name);
    else if (i % 3 == 1)
      REQUIRE(cluster.wait(folders.Erase(request_of(name, {}))));
    else
      REQUIRE(cluster.wait(folders.Expire(request_of(name, {}))));
  }
  REQUIRE(cluster.wait(folders.ListTable(request_of("never written", {}))));
  CHECK(cluster.wait(folders.keys())->items.size() == 20);
  cluster.run_for(10s);

  const auto first = cluster.wait(folders.keys("", 4));
  REQUIRE(first);
  auto found = std::multiset<std::string>{first->items.begin(), first->items.end()};
  CHECK(found.size() == 4);
  cluster.kill(1);
  cluster.run_for(10s);
  auto sheets = archive::Index::client{cluster.node(2)};
  const auto rest = cluster.wait(sheets.Folders(request_of("", {}, 6, "", first->next)));
  REQUIRE(rest);
  for (const auto& each : rest->sheets())
    found.insert(each.key());
  CHECK(found == wanted);
  CHECK(rest->next().empty());
}

/// Changes three collections and lists them meanwhile. Each listed value must have been
/// possible at some time during its listing, and so must the absence of each other key.
class archivists final : public workload {
  enum kind : std::uint8_t { of_table, of_rows, of_keys };

  using possible_numbers = std::map<std::string, std::set<std::int64_t>>; // 0: absent.
  struct collection {
    possible_numbers present;
    possible_numbers doubtful; // Writes without an answer may take effect at any time.
    std::set<std::string> busy;
    std::list<possible_numbers> listings;
  };

  result<void> step(int client_number) override {
    const auto which = static_cast<kind>(random(0, 2));
    if (client_number < 2)
      co_await list(which);
    else
      co_await change(which);
  }

  result<void> check() override {
    const auto during_faults = listed_count_;
    for (const auto which : {of_table, of_rows, of_keys})
      co_await list(which);
    expect(during_faults > 0 && listed_count_ > during_faults, "nothing was listed");
  }

  result<Page> send_change(kind which, const std::string& key, std::int64_t number) {
    if (which == of_table)
      return index_.Use(request_of("", {{key, number}}));
    if (which == of_rows)
      return folders_.Use(request_of("large", {{key, number}}));
    return number == 0 ? folders_.Erase(request_of(key, {}))
                       : folders_.Use(request_of(key, {{"a", 1}}));
  }

  result<void> change(kind which) {
    auto& of = all_.at(which);
    auto key = "k" + std::to_string(++last_number_ / 20 + random(0, 9));
    while (!of.doubtful[key].empty()) // It would prove little.
      key += '+';
    const auto is_deletion = random(0, 2) == 0;
    const auto number = is_deletion ? 0 : which == of_keys ? 1 : last_number_;
    if (!of.busy.insert(key).second)
      co_return;
    const auto allow = [&](possible_numbers& in) {
      in.try_emplace(key, std::set<std::int64_t>{0}).first->second.insert(number);
    };
    allow(of.present);
    for (auto& each : of.listings)
      allow(each);
    const auto done = co_await outcome_of(send_change(which, key, number));
    of.busy.erase(key);
    if (done)
      of.present[key] = of.doubtful[key];
    else
      of.doubtful[key].insert(number);
    of.present[key].insert(number);
  }

  result<Page> ask_page(kind which, std::string cursor, std::uint32_t count) {
    const auto request = request_of("large", {}, count, "", cursor);
    if (which == of_table)
      co_return co_await index_.Use(request);
    if (which == of_rows)
      co_return co_await folders_.Use(request);
    const auto keys = co_await folders_.keys(cursor, count);
    co_return page_of(keys);
  }

  result<void> list(kind which) {
    auto& of = all_.at(which);
    const auto possible = of.listings.insert(of.listings.end(), of.present);
    const auto count = static_cast<std::uint32_t>(random(1, 8));
    auto found = std::vector<Sheet>{};
    auto cursor = std::string{};
    auto has_ended = false;
    for (auto failures = 0; !has_ended && failures < 10;) {
      const auto next = co_await outcome_of(ask_page(which, cursor, count));
      if (!next) {
        expect(next.why().code != code::invalid_argument, "refused: ", next.why().why);
        ++failures;
        co_await sleep(500ms);
        continue;
      }
      expect(std::cmp_less_equal(next->sheets_size(), count), "a page is too long");
      found.insert(found.end(), next->sheets().begin(), next->sheets().end());
      cursor = next->next();
      has_ended = cursor.empty();
    }
    if (has_ended)
      judge(which, found, std::move(*possible));
    of.listings.erase(possible);
  }

  void judge(kind which, const std::vector<Sheet>& found, possible_numbers possible) {
    ++listed_count_;
    const auto name = std::array{"table: ", "rows: ", "keys: "}.at(which);
    if (which == of_keys)
      possible["large"] = {0, 1};
    if (which == of_rows)
      expect(std::ranges::is_sorted(found, {}, &Sheet::key), "rows are out of order");
    for (const auto& x : found) {
      const auto known = possible.extract(x.key());
      if (expect(!known.empty(), name, x.key(), " came twice, or was never written"))
        expect(
          known.mapped().contains(x.number()), name, x.key(),
          " is outdated: ", x.number());
    }
    for (const auto& [key, numbers] : possible)
      expect(numbers.contains(0), name, key, " is missing");
  }

  std::array<collection, 3> all_;
  std::int64_t last_number_ = 0;
  int listed_count_ = 0;
  archive::Folder::client folders_{*this};
  archive::Index::client index_{*this};
};

TEST_CASE("listing: pages agree with a model, under all faults") {
  auto program = archive_app();
  program.workload<archivists>({.clients = 6, .pause = 100ms});
  const auto nodes = lab::make_nodes_simulator(
    {apps::services_of(program), apps::workload_of(program.workloads())});
  const auto* wanted
    = std::getenv("TROUPE_LISTING_SEEDS"); // NOLINT(concurrency-mt-unsafe)
  const auto seed_count = wanted != nullptr ? std::stoull(wanted) : 4;
  for (auto seed = 1U; seed <= seed_count; ++seed) {
    CAPTURE(seed);
    const auto run = nodes.run(
      {.seed = seed,
       .node_count = 3 + seed % 2,
       .client_count = 2,
       .length = 20s,
       .fault_kinds = lab::world_nemesis::kinds()});
    CHECK((run.violations.empty() ? "" : run.violations.front()) == "");
  }
}

} // namespace

} // namespace troupe::archive_test
