// What nodes write, and what a query finds of it.
#include "actors/base/random.hpp"
#include "monitor/series/names.hpp"
#include "monitor/series/query.hpp"
#include "monitor/series/writer.hpp"
#include "storage/model/row_fetch.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;
using storage::space;

constexpr auto service = "mall.Inventory";
constexpr auto first_minute = std::uint32_t{600};

/// The rows of all shards.
class stored_rows final : public storage::row_view {
public:
  [[nodiscard]] std::optional<storage::row>
  get(storage::slot_space in, std::string_view key) const override {
    const auto found = rows_.find({in, std::string{key}});
    return found == rows_.end() ? std::nullopt : std::optional{found->second};
  }
  void scan(
    storage::slot_space, std::string_view, const storage::row_visitor&) const override {
    FAIL("metrics are never scanned");
  }

  /// Executes a request as a shard does, and returns its reply.
  std::string execute(const series_writer::request& x) {
    if (const auto* key = std::get_if<std::string>(&x.what))
      return storage::fetch_rows({}, x.in, {*key}, *this);
    auto done
      = storage::evaluate(std::get<storage::conditional_write>(x.what), x.in, *this);
    ++version_;
    for (auto& each : done.effects) {
      each.value->version = version_;
      rows_[{{x.in, each.space}, each.key}] = *each.value;
    }
    return done.reply;
  }

  [[nodiscard]] std::vector<std::optional<storage::row>>
  fetch(slot in, const std::vector<std::string>& keys, bool without_bytes) const {
    return *storage::decode_rows(
      storage::fetch_rows({space::app, without_bytes}, in, keys, *this));
  }

private:
  std::map<storage::row_place, storage::row> rows_;
  std::uint64_t version_ = 0;
};

node_id id_of(std::uint8_t number) {
  auto bytes = uuid::bytes{};
  bytes[0] = number;
  return node_id{uuid{bytes}};
}

/// A node from one start to its end.
class metered_node {
public:
  metered_node(std::uint8_t number, std::uint64_t start, wall_point wall)
      : start_{start}, recorder_{time_point{}, wall}, writer_{
                                                        id_of(number),
                                                        "n" + std::to_string(number),
                                                        {}} {}

  void call(std::size_t count = 1) {
    for (std::size_t i = 0; i < count; ++i)
      calls_.record(duration{1ms});
  }

  void end_minute(wall_point wall) {
    take(recorder_.end_minute(metrics_.snapshot(), {}, time_point{}, wall), false);
  }
  void finish() { take(recorder_.finish(metrics_.snapshot(), {}, time_point{}), true); }

  void write_to(stored_rows& shards) {
    while (const auto request = writer_.next())
      writer_.answered(shards.execute(*request));
  }

  series_writer& writer() { return writer_; }

private:
  void take(const recorded_minute& x, bool last) {
    auto to = unwritten_minute{incarnation{start_}, x.number, last, {}};
    for (const auto& [name, rows] : x.groups)
      to.groups[name] = {encode(rows.minute), encode(rows.hour)};
    CHECK(writer_.add(std::move(to)) == 0);
  }

  std::uint64_t start_;
  metrics_registry metrics_;
  histogram& calls_ = metrics_.make_histogram(
    "troupe_router_caller_call_seconds", "", {{"service", service}, {"method", "Order"}});
  series_recorder recorder_;
  series_writer writer_;
};

wall_point at(std::uint32_t number) { return wall_point{std::chrono::minutes{number}}; }

series_request calls_in(std::uint32_t minutes) {
  return {
    .step = series_step::minute,
    .first = first_minute,
    .count = minutes,
    .what = {{measure::caller_time}, series_by::total}};
}

series_table ask(const stored_rows& shards, const series_request& x) {
  auto query = series_query{x};
  query.directories_read(shards.fetch(directory_slot(), query.directories(), false));
  while (const auto request = query.next())
    query.rows_read(
      *request, shards.fetch(request->in, request->keys, request->without_bytes));
  return query.table();
}

/// The counts in a column; none for gaps.
std::vector<std::optional<double>>
counts(const series_table& x, const std::string& column = "") {
  auto result = std::vector<std::optional<double>>{};
  const auto& cells = x.columns().at(column);
  const auto known = x.known_cells(column);
  for (std::size_t i = 0; i < cells.size(); ++i)
    result.push_back(
      known[i] ? value_in(cells[i], *find_series("calls"), measure::caller_time, 60)
               : std::nullopt);
  return result;
}

using values = std::vector<std::optional<double>>;

} // namespace

TEST_CASE("series: the minutes of all nodes are added up") {
  auto shards = stored_rows{};
  auto a = metered_node{1, 1, at(600)};
  auto b = metered_node{2, 1, at(600)};
  a.call(3);
  a.end_minute(at(601));
  b.call(4);
  b.end_minute(at(601));
  b.end_minute(at(602));
  a.write_to(shards);
  b.write_to(shards);
  CHECK(counts(ask(shards, calls_in(3))) == values{7, 0, std::nullopt});

  auto by_node = calls_in(3);
  by_node.what.by = series_by::node;
  CHECK(counts(ask(shards, by_node), "n1") == values{3, std::nullopt, std::nullopt});
  CHECK(counts(ask(shards, by_node), "n2") == values{4, 0, std::nullopt});
  by_node.node = "n2";
  CHECK(ask(shards, by_node).columns().size() == 1);
}

TEST_CASE("series: a service and its methods are found without the others") {
  auto shards = stored_rows{};
  auto node = metered_node{1, 1, at(600)};
  node.call(3);
  node.end_minute(at(601));
  node.end_minute(at(602));
  node.write_to(shards);
  auto question = calls_in(3);
  question.service = service;
  CHECK(counts(ask(shards, question)) == values{3, 0, std::nullopt});
  question.what.by = series_by::subject;
  CHECK(counts(ask(shards, question), "Order") == values{3, 0, std::nullopt});
  question.what.subject = "Restock";
  CHECK(ask(shards, question).columns().empty());
  question.service = "mall.Nothing";
  question.what = {{measure::caller_time}, series_by::total};
  CHECK(counts(ask(shards, question)) == values{0, 0, std::nullopt});
}

TEST_CASE("series: a write whose answer is lost counts once") {
  auto shards = stored_rows{};
  auto node = metered_node{1, 1, at(600)};
  node.call(3);
  node.end_minute(at(601));
  auto count = 0;
  while (const auto request = node.writer().next()) {
    static_cast<void>(shards.execute(*request)); // The node does not hear of it.
    node.writer().answered(shards.execute(*node.writer().next()));
    REQUIRE(++count < 10);
  }
  CHECK(counts(ask(shards, calls_in(1))) == values{3});
  auto hours = calls_in(1);
  hours.step = series_step::hour;
  hours.first = first_minute / minutes_of_hour;
  CHECK(counts(ask(shards, hours)) == values{3});
}

TEST_CASE("series: a crash is a gap, a clean restart is none") {
  auto shards = stored_rows{};
  auto crashed = metered_node{1, 1, at(600)};
  crashed.end_minute(at(601));
  crashed.write_to(shards);
  crashed.call(5); // Lost.
  auto next = metered_node{1, 2, at(603)};
  next.call(2);
  next.finish();
  next.write_to(shards);
  auto last = metered_node{1, 3, at(603)};
  last.call(1);
  last.end_minute(at(604));
  last.end_minute(at(605));
  last.write_to(shards);
  const auto table = ask(shards, calls_in(5));
  CHECK(counts(table) == values{0, std::nullopt, std::nullopt, 3, 0});
  CHECK(table.incomplete() == std::set<std::size_t>{1});
}

TEST_CASE("series: a crash is a gap also if the node has started again at once") {
  auto shards = stored_rows{};
  auto crashed = metered_node{1, 1, at(600)};
  crashed.end_minute(at(601));
  crashed.write_to(shards);
  crashed.call(5); // Lost.
  auto next = metered_node{1, 2, at(601)};
  next.call(1);
  next.end_minute(at(602));
  next.end_minute(at(603));
  next.write_to(shards);
  auto question = calls_in(3);
  CHECK(counts(ask(shards, question)) == values{0, std::nullopt, 0});
  auto other = metered_node{2, 1, at(600)};
  other.end_minute(at(601));
  other.call(2);
  other.end_minute(at(602));
  other.end_minute(at(603));
  other.write_to(shards);
  CHECK(counts(ask(shards, question)) == values{0, 3, 0}); // Known in part.
  CHECK(ask(shards, question).incomplete() == std::set<std::size_t>{1});
  question.what.by = series_by::node;
  CHECK(counts(ask(shards, question), "n1") == values{0, std::nullopt, 0});
}

TEST_CASE("series: what is not written in time is written after the restart") {
  auto shards = stored_rows{};
  auto stopped = metered_node{1, 1, at(600)};
  stopped.call(5);
  stopped.finish();
  const auto file = encode(stopped.writer().unwritten());
  auto next = metered_node{1, 2, at(601)};
  auto unwritten = *decode_unwritten(file);
  for (auto& x : unwritten)
    CHECK(next.writer().add(std::move(x)) == 0);
  next.write_to(shards);
  CHECK(counts(ask(shards, calls_in(1))) == values{5});
  CHECK(decode_unwritten("x").error() == ec::corrupt);
}

TEST_CASE("series: minutes that no shard takes need bounded memory") {
  auto config = series_config{};
  config.unwritten_max = kib(1);
  auto writer = series_writer{id_of(1), "n1", config};
  auto dropped = std::size_t{0};
  for (std::uint32_t i = 0; i < 100; ++i)
    dropped
      += writer.add({incarnation{1}, i, false, {{"", {std::string(100, 'x'), ""}}}});
  CHECK(dropped + writer.unwritten().size() == 100);
  CHECK(writer.unwritten().size() == 4);
  CHECK(writer.unwritten().front().number == 0); // It may be under way.
  CHECK(writer.unwritten().back().number == 99);
}

TEST_CASE("series: a million calls over two days, with clean restarts, are a million") {
  auto shards = stored_rows{};
  auto random = random_source{1};
  auto starts = std::vector<std::uint64_t>(3, 1);
  auto nodes = std::vector<std::unique_ptr<metered_node>>{};
  for (std::uint8_t i = 0; i < 3; ++i)
    nodes.push_back(std::make_unique<metered_node>(i, 1, at(first_minute)));
  auto left = std::size_t{1'000'000};
  auto minute = first_minute;
  for (; left > 0; ++minute)
    for (std::uint8_t i = 0; i < 3; ++i) {
      const auto count = std::min(left, std::size_t{random.between(0, 500)});
      nodes[i]->call(count);
      left -= count;
      if (random.chance(0.05)) {
        nodes[i]->finish();
        nodes[i]->write_to(shards);
        nodes[i] = std::make_unique<metered_node>(i, ++starts[i], at(minute));
      }
      nodes[i]->end_minute(at(minute + 1));
      if (random.chance(0.5)) // Otherwise the shards have no master.
        nodes[i]->write_to(shards);
    }
  for (auto& x : nodes)
    x->write_to(shards);
  auto question = calls_in(minute - first_minute);
  question.summed = true;
  CHECK(counts(ask(shards, question)) == values{1'000'000});
  question.step = series_step::hour;
  question.first = first_minute / minutes_of_hour;
  question.count = minute / minutes_of_hour + 1 - question.first;
  CHECK(counts(ask(shards, question)) == values{1'000'000});
}

} // namespace troupe::monitor
