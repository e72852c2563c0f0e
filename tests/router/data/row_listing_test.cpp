#include "actors/base/random.hpp"
#include "router/data/messages.hpp"
#include "router/data/row_listing.hpp"
#include "router/redis/commands/command_table.hpp"
#include "router/redis/commands/string_evaluator.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::listing_test {
namespace {

using namespace std::chrono_literals;
using storage::scan_place;

/// Shards of 1,000 slots each, whose answers take a millisecond.
class listed_shards final : public storage::row_view {
public:
  [[nodiscard]] std::optional<storage::row>
  get(storage::slot_space, std::string_view) const override {
    return std::nullopt;
  }
  void scan(
    storage::slot_space in, std::string_view from,
    const storage::row_visitor& visit) const override {
    auto i = all.lower_bound({in.slot, std::string{from}});
    while (i != all.end() && i->first.in == in.slot
           && visit(i->first.key, {0, 1, 0, i->second}))
      ++i;
  }

  expected<listed_page> page_of(const row_listing& what, duration time_left = 10s) {
    auto result = expected<listed_page>{fail(ec::internal, "no answer")};
    list_rows(
      what,
      {[this](const data_read_request& x, const rows_answered& done) {
         now_ += 1ms;
         done(data_reply{shard_id{1}, reply_to(x), {}});
       },
       [this] { return now_; }, now_ + time_left},
      [&](expected<listed_page> x) { result = std::move(x); });
    return result;
  }

  std::map<scan_place, std::string> all;
  bool knows_scans = true;

private:
  [[nodiscard]] std::string reply_to(const data_read_request& x) const {
    const auto& what = std::get<storage::command>(x.what);
    if (!knows_scans)
      return redis::string_evaluator{{}}.query(what, x.in, *this, 0).value();
    auto job = storage::scan_job{storage::decode_scan(what).value(), x.in};
    const auto end = static_cast<std::uint16_t>((x.in.value() / 1'000 + 1) * 1'000);
    job.end.in = std::min(slot{end}, job.what.last.next());
    return encode(read_page(job, *this));
  }

  time_point now_{1h};
};

TEST_CASE("row listing: unsaved changes are merged in order, for generated cases") {
  for (auto seed = 1U; seed <= 300; ++seed) {
    CAPTURE(seed);
    auto random = random_source{seed};
    auto shards = listed_shards{};
    auto what = row_listing{{.last = slot{7}, .prefix = "p"}, slot{7}};
    auto model = std::map<std::string, std::string>{};
    for (const auto first : {'o', 'p', 'q'})
      for (const auto* rest : {"", "0", "00", "1", "2", "3", "4", "5", "\xff"}) {
        const auto key = first + std::string{rest};
        auto value = std::optional<std::string>{};
        if (random.chance(0.5))
          value = shards.all[{slot{7}, key}] = "stored";
        if (random.chance(0.4))
          value = what.unsaved[key]
            = random.chance(0.5) ? std::nullopt : std::optional<std::string>{"new"};
        if (value && first == 'p')
          model[key] = *value;
      }
    what.count_max = 1 + random.below(4);
    auto found = std::vector<std::pair<std::string, std::string>>{};
    do {
      const auto page = shards.page_of(what);
      REQUIRE(page);
      REQUIRE(page->rows.size() <= what.count_max);
      REQUIRE((page->next.empty() || page->rows.size() == what.count_max));
      for (const auto& x : page->rows)
        found.emplace_back(x.at.key, x.value.bytes);
      what.cursor = page->next;
    } while (!what.cursor.empty());
    CHECK(found == decltype(found){model.begin(), model.end()});
  }
}

TEST_CASE("row listing: a page is filled from several shards, and the last one says so") {
  auto shards = listed_shards{};
  for (const auto in : {0, 999, 1'000, 16'383})
    shards.all[{slot{static_cast<std::uint16_t>(in)}, "k"}] = "v";
  auto what = row_listing{{.prefix = "k"}, slot{0}, {}, 2};
  what.cursor = shards.page_of(what)->next;
  const auto last = *shards.page_of(what);
  REQUIRE(last.rows.size() == 2);
  CHECK(last.rows.front().at.in == slot{1'000});
  CHECK(last.next.empty());
}

TEST_CASE("row listing: a page has a limited size, whatever the caller wants") {
  auto shards = listed_shards{};
  for (std::uint16_t i = 0; i < 1'500; ++i)
    shards.all[{slot{i}, "small"}] = "v";
  for (const auto in : {10, 2'000, 3'000})
    shards.all[{slot{static_cast<std::uint16_t>(in)}, "large"}].resize(400'000);
  CHECK(shards.page_of({{.prefix = "s"}, slot{0}, {}, SIZE_MAX})->rows.size() == 1'000);
  const auto large = *shards.page_of({{.prefix = "l"}});
  CHECK(large.rows.size() == 2);
  CHECK(shards.page_of({{.prefix = "l"}, slot{0}, large.next})->rows.size() == 1);
}

TEST_CASE("row listing: with little time, a page is short and the listing goes on") {
  auto shards = listed_shards{};
  shards.all[{slot{3'500}, "k"}] = "v";
  const auto first = *shards.page_of({{.prefix = "k"}}, 4ms);
  CHECK(first.rows.empty());
  CHECK(shards.page_of({{.prefix = "k"}, slot{0}, first.next}, 4ms)->rows.size() == 1);
}

TEST_CASE("row listing: a damaged cursor, a foreign one and a count of 0 are refused") {
  auto shards = listed_shards{};
  shards.all[{slot{1}, "k1"}] = shards.all[{slot{2}, "k2"}] = "v";
  const auto cursor = shards.page_of({{.prefix = "k"}, slot{0}, {}, 1})->next;
  const auto is_refused = [&](const row_listing& x) {
    const auto page = shards.page_of(x);
    return !page && page.error() == ec::invalid_argument;
  };
  CHECK_FALSE(is_refused({{.prefix = "k"}, slot{0}, cursor}));
  CHECK(is_refused({{.prefix = "l"}, slot{0}, cursor}));
  CHECK(is_refused({{.prefix = "k"}, slot{0}, cursor, 0}));
  for (std::size_t i = 0; i < cursor.size(); ++i) {
    auto damaged = cursor;
    damaged[i] = damaged[i] == '1' ? 'z' : '1';
    CHECK(is_refused({{.prefix = "k"}, slot{0}, damaged}));
    CHECK(is_refused({{.prefix = "k"}, slot{0}, cursor.substr(0, i + 1) + "x"}));
  }
}

TEST_CASE("row listing: a master that takes a scan for a Redis command causes an error") {
  CHECK(redis::find_data_command(redis::command_id{0}) == nullptr);
  auto shards = listed_shards{};
  shards.knows_scans = false;
  const auto page = shards.page_of({});
  REQUIRE_FALSE(page);
  CHECK(page.error() == ec::wrong_state);
  CHECK(sentence_of(page.error()).find("upgrade") != std::string::npos);
}

} // namespace
} // namespace troupe::router::listing_test
