// The tree against containers of the standard library. TROUPE_TREE_STEPS makes the runs longer.
#include "actors/base/random.hpp"
#include "router/redis/values/counted_tree.hpp"
#include "router/redis/values/packed_bytes.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <compare>
#include <cstdlib>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

using tree_entries = std::vector<std::pair<std::string, std::string>>;

/// One tree whose root is the row of a key. Each call of `with_tree` is one evaluation.
struct counted_tree_fixture {
  rows_in_memory rows;
  random_source random{1};
  bool is_cold = false;
  std::size_t logged_bytes = 0; ///< Of the last evaluation.

  template <class Use>
  void with_tree(Use use) {
    if (is_cold)
      rows.make_cold();
    auto done = storage::evaluation{};
    do {
      auto live = live_rows{rows, slot{1}, noon};
      auto value = tree_value{live, "k", small_list_row, list_row};
      use(value.tree());
      value.save();
      done = live.take_changes();
    } while (rows.load_missing());
    storage::make_patches(done, slot{1}, rows);
    logged_bytes = 0;
    for (const auto& x : done.effects)
      logged_bytes += x.key.size() + (x.value ? x.value->bytes.size() : 0);
    rows.apply(slot{1}, done.effects);
  }

  tree_entries entries(
    std::uint64_t from = 0, std::uint64_t to = ~std::uint64_t{0},
    tree_direction direction = tree_direction::forward) {
    auto result = tree_entries{};
    with_tree([&](const counted_tree& tree) {
      result.clear();
      tree.visit(from, to, direction, [&](const tree_entry& x) {
        result.emplace_back(x.key(), x.value());
        return true;
      });
    });
    return result;
  }

  /// Mostly short, sometimes near the limits of a page, with long common beginnings.
  std::string draw_text() {
    const auto kind = random.below(10);
    const auto padding = kind < 5    ? 0
                         : kind < 7  ? random.between(120, 132)
                         : kind == 7 ? random.between(394, 402)
                                     : random.below(1'500);
    return std::string(padding, '\xe0') + std::to_string(random.below(3'000));
  }

  static int step_count() {
    const auto* text = std::getenv("TROUPE_TREE_STEPS");
    return text != nullptr ? std::stoi(text) : 1'200;
  }

  /// The tree grows and shrinks in turn, so that levels come and go.
  bool grows(int step) { return random.chance(step / 300 % 2 == 0 ? 0.8 : 0.2); }

  void check_range(const tree_entries& all) {
    const auto from = random.below(all.size() + 1);
    const auto to = random.between(from, all.size());
    auto wanted = tree_entries{
      all.begin() + std::ptrdiff_t(from), all.begin() + std::ptrdiff_t(to)};
    std::ranges::reverse(wanted);
    REQUIRE((entries(from, to, tree_direction::backward) == wanted));
    REQUIRE((entries() == all));
  }

  /// The owner stays, so that the end of the family hides no forgotten row.
  void check_that_no_row_is_left() {
    with_tree([](counted_tree& tree) {
      tree.clear();
      tree.put("x", "");
    });
    CHECK(rows.count_parts() == 1); // The id of the last family.
  }

  std::set<std::uint64_t> draw_ranks(std::uint64_t size) {
    auto result = std::set<std::uint64_t>{};
    for (auto i = random.below(40); i > 0 && size > 0; --i)
      result.insert(random.below(size));
    return result;
  }

  void change_keyed(std::map<std::string, std::string>& model, bool puts) {
    auto batch = std::map<std::string, std::string>{};
    for (auto i = random.chance(0.5) ? 1 : random.between(1, 30); i > 0; --i) {
      auto key = draw_text();
      if (const auto near = model.lower_bound(key); !puts && near != model.end())
        key = near->first;
      batch[key] = random.chance(0.5) ? "" : draw_text();
    }
    auto items = std::vector<tree_item>{};
    auto wanted = std::uint64_t{0};
    for (const auto& [key, value] : batch) {
      items.push_back({key, value});
      wanted += puts ? (model.insert_or_assign(key, value).second ? 1U : 0U)
                     : model.erase(key);
    }
    auto count = std::uint64_t{0};
    with_tree([&](counted_tree& tree) {
      count = puts ? tree.put_sorted(items) : tree.erase_sorted(items);
    });
    REQUIRE(count == wanted);
  }

  void check_search(const std::map<std::string, std::string>& model) {
    const auto key = draw_text();
    const auto rank_of
      = [&](auto at) { return std::uint64_t(std::distance(model.begin(), at)); };
    auto bounds = std::pair<std::uint64_t, std::uint64_t>{};
    auto value = std::optional<std::string>{};
    with_tree([&](const counted_tree& tree) {
      bounds = {tree.lower_bound(key), tree.upper_bound(key)};
      const auto found = tree.find(key);
      value = found ? std::optional{std::string{found->value()}} : std::nullopt;
    });
    REQUIRE(bounds.first == rank_of(model.lower_bound(key)));
    REQUIRE(bounds.second == rank_of(model.upper_bound(key)));
    REQUIRE(
      (value == (model.contains(key) ? std::optional{model.at(key)} : std::nullopt)));
  }

  void run_keyed() {
    auto model = std::map<std::string, std::string>{};
    for (auto step = 0; step < step_count(); ++step) {
      const auto puts = grows(step);
      if (puts || random.chance(0.8)) {
        change_keyed(model, puts);
      } else {
        const auto from = random.below(model.size() + 1);
        const auto to = std::min<std::uint64_t>(from + random.below(60), model.size());
        with_tree([&](counted_tree& tree) { tree.erase_range(from, to); });
        model.erase(
          std::next(model.begin(), std::ptrdiff_t(from)),
          std::next(model.begin(), std::ptrdiff_t(to)));
      }
      check_search(model);
      if (step % 100 == 99)
        check_range({model.begin(), model.end()});
    }
    check_that_no_row_is_left();
  }

  void run_ranked() {
    auto model = tree_entries{};
    for (auto step = 0; step < step_count(); ++step) {
      const auto end = random.below(4);
      const auto rank = end == 0   ? 0
                        : end == 1 ? model.size()
                                   : random.below(model.size() + 1);
      const auto at = model.begin() + std::ptrdiff_t(rank);
      if (grows(step)) {
        auto texts = tree_entries(random.chance(0.5) ? 1 : random.below(40));
        auto values = std::vector<std::string_view>{};
        for (auto& x : texts)
          values.push_back(x.second = draw_text());
        with_tree([&](counted_tree& tree) { tree.insert_at(rank, values); });
        model.insert(at, texts.begin(), texts.end());
      } else if (rank < model.size() && random.chance(0.3)) {
        at->second = draw_text();
        with_tree([&](counted_tree& tree) { tree.replace_at(rank, at->second); });
      } else {
        const auto drawn = draw_ranks(model.size());
        const auto ranks = std::vector<std::uint64_t>{drawn.begin(), drawn.end()};
        with_tree([&](counted_tree& tree) { tree.erase_ranks(ranks); });
        // NOLINTNEXTLINE(modernize-loop-convert): clang-tidy 14 cannot parse views::reverse.
        for (auto i = ranks.rbegin(); i != ranks.rend(); ++i)
          model.erase(model.begin() + std::ptrdiff_t(*i));
      }
      if (step % 100 == 99)
        check_range(model);
    }
    check_that_no_row_is_left();
  }

  void fill(std::size_t count) {
    const auto values = std::vector<std::string_view>(count, "element");
    with_tree([&](counted_tree& tree) { tree.insert_at(tree.size(), values); });
  }
};

} // namespace

TEST_CASE_FIXTURE(counted_tree_fixture, "counted_tree: with keys it behaves as a map") {
  run_keyed();
}

TEST_CASE_FIXTURE(
  counted_tree_fixture, "counted_tree: it is a map if all rows are cold") {
  is_cold = true;
  run_keyed();
}

TEST_CASE_FIXTURE(
  counted_tree_fixture, "counted_tree: without keys it behaves as a vector") {
  run_ranked();
}

TEST_CASE_FIXTURE(
  counted_tree_fixture, "counted_tree: it is a vector if all rows are cold") {
  is_cold = true;
  run_ranked();
}

TEST_CASE_FIXTURE(counted_tree_fixture, "counted_tree: a small tree has no family") {
  fill(100);
  CHECK(rows.count_parts() == 0);
  fill(100);
  CHECK(rows.count_parts() == 3);
}

TEST_CASE_FIXTURE(
  counted_tree_fixture,
  "counted_tree: a change reads a page of each level, and logs little") {
  fill(1'000'000);
  for (const auto rank : {0U, 500'000U, 999'999U}) {
    static_cast<void>(rows.take_read_bytes());
    with_tree([&](counted_tree& tree) { tree.erase_at(rank - rank / 500'000); });
    CHECK(
      rows.take_read_bytes() < 8 * tree_page_bytes_max); // The patches read them again.
    CHECK(logged_bytes < 100);
  }
}

TEST_CASE_FIXTURE(counted_tree_fixture, "counted_tree: a cold range takes few rounds") {
  fill(500'000);
  is_cold = true;
  auto count = 0;
  with_tree([&](const counted_tree& tree) {
    count = 0;
    tree.visit(
      0, tree.size(), tree_direction::forward, [&](const auto&) { return ++count > 0; });
  });
  CHECK(count == 500'000);
  CHECK(rows.take_load_count() <= 8);
  with_tree([](counted_tree& tree) { tree.erase_range(10, 499'990); });
  CHECK(rows.take_load_count() <= 16);
  CHECK(entries().size() == 20);
}

TEST_CASE_FIXTURE(
  counted_tree_fixture, "counted_tree: pages are full at the ends, and merge") {
  for (auto i = 0; i < 2'000; ++i)
    with_tree([&](counted_tree& tree) {
      tree.insert_at(
        i % 2 == 0 ? 0 : tree.size(), std::array{std::string_view{"12345678"}});
    });
  CHECK(rows.count_parts() <= 23);
  auto ranks = std::vector<std::uint64_t>{};
  for (auto i = std::uint64_t{0}; i < 2'000; ++i)
    if (i % 10 != 0)
      ranks.push_back(i);
  with_tree([&](counted_tree& tree) { tree.erase_ranks(ranks); });
  CHECK(rows.count_parts() <= 8);
}

TEST_CASE_FIXTURE(counted_tree_fixture, "counted_tree: damaged pages do not crash it") {
  for (auto round = 0; round < 2'000; ++round) {
    auto root = std::string(random.below(40), '\0');
    for (auto& byte : root)
      byte = static_cast<char>(random.below(random.chance(0.8) ? 6 : 256));
    auto live = live_rows{rows, slot{1}, noon};
    auto family = tree_family{live, "12345678"};
    auto tree = counted_tree{family, "t", root};
    auto seen = std::uint64_t{0};
    tree.visit(0, 100, tree_direction::backward, [&](const auto&) { return ++seen > 0; });
    CHECK(seen <= tree.size());
    tree.put("a", "b");
    tree.erase_range(0, 3);
  }
}

TEST_CASE("counted_tree: keys of any length are compared as bytes without a sign") {
  const auto sign_of = [](int x) { return x <=> 0; };
  auto keys = std::vector<std::string>{};
  for (auto size = std::size_t{0}; size < 26; ++size) {
    keys.emplace_back(size, 'a');
    for (auto at = std::size_t{0}; at < size; ++at)
      for (const auto other : {'\0', '\xff'})
        keys.emplace_back(size, 'a')[at] = other;
  }
  auto wrong_count = 0;
  for (const auto& a : keys) {
    const auto page = a + "the next entry"; // The bytes behind a key must not count.
    const auto in_page = std::string_view{page}.substr(0, a.size());
    for (const auto& b : keys)
      wrong_count += sign_of(compare_keys(in_page, b)) != sign_of(a.compare(b)) ? 1 : 0;
  }
  CHECK(wrong_count == 0);
}
