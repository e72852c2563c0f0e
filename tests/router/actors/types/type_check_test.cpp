#include "router/actors/types/type_check.hpp"
#include "router/data/messages.hpp"
#include "storage/catalog/evaluator.hpp"
#include "tests/router/actors/types/proto_text.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

struct memory_catalog final : storage::row_view {
  [[nodiscard]] std::optional<storage::row>
  get(storage::slot_space, std::string_view key) const override {
    const auto found = rows.find(std::string{key});
    return found == rows.end() ? std::nullopt : std::optional{found->second};
  }
  void scan(storage::slot_space, std::string_view from, const storage::row_visitor& visit)
    const override {
    for (auto x = rows.lower_bound(std::string{from});
         x != rows.end() && visit(x->first, x->second);)
      ++x;
  }

  [[nodiscard]] expected<data_reply> execute(const data_read_request& x) const {
    if (!has_master && (x.level != storage::read_level::any || !has_replica))
      return fail(ec::unreachable, "no master");
    return data_reply{
      {},
      storage::catalog_evaluator{limits}
        .query(std::get<storage::command>(x.what), x.in, *this, 0)
        .value(),
      {}};
  }
  [[nodiscard]] expected<data_reply> execute(const data_write_request& x) {
    if (!has_master)
      return fail(ec::unreachable, "no master");
    auto done = storage::catalog_evaluator{limits}.evaluate(
      std::get<storage::command>(x.what), x.in, *this, 0);
    ++writes;
    for (auto& each : done.effects) {
      rows.erase(each.key);
      if (each.value)
        (rows[each.key] = *each.value).version = writes;
    }
    return data_reply{{}, std::move(done.reply), {}};
  }

  storage::catalog_limits limits;
  std::map<std::string, storage::row> rows;
  bool has_master = true;
  bool has_replica = true;
  std::uint64_t writes = 0;
};

/// A node with one service, whose state has these fields.
class checked_node final : public service_runtime {
public:
  checked_node(
    memory_catalog& in, const std::string& fields, types_config config = {},
    known_types known = {})
      : catalog_{in}, checks{
                        std::move(config), logger{}, alerts,
                        refuse_program{[this](const error& why) { refusal = why; }},
                        std::move(known)} {
    checks.expect("shop.Wallet");
    checks.check(*this, "shop.Wallet", {{"types/shop.Wallet", test::state_with(fields)}});
  }

  call_id call(const std::string&, call_request, call_ended) override { return {}; }
  void cancel(const call_id&) override {}
  void report_overload(const error&) override {}
  void after(duration delay, std::function<void()> what) override {
    events_.emplace(present_ + delay, std::move(what));
  }
  [[nodiscard]] time_point now() const override { return present_; }
  void read(data_read_request x, rows_answered done) override {
    after(1ms, [this, x, done] { done(catalog_.execute(x)); });
  }
  void write(data_write_request x, rows_answered done) override {
    after(1ms, [this, x, done] { done(catalog_.execute(x)); });
  }
  void resume() override { serves = true; }

  checked_node& run_for(duration length) {
    const auto end = present_ + length;
    while (!events_.empty() && events_.begin()->first <= end) {
      const auto next = events_.extract(events_.begin());
      present_ = next.key();
      next.mapped()();
    }
    present_ = end;
    return *this;
  }

  [[nodiscard]] std::string alert() const {
    const auto all = alerts->list();
    return all.empty() ? "" : all[0].condition;
  }

private:
  memory_catalog& catalog_;
  time_point present_;
  std::multimap<time_point, std::function<void()>> events_;

public:
  bool serves = false;
  error refusal;
  std::shared_ptr<parts::alerts> alerts = std::make_shared<parts::alerts>();
  type_checks checks;
};

TEST_CASE(
  "type_check: the first program is recorded, and one that misreads it is refused") {
  auto catalog = memory_catalog{};
  CHECK(checked_node{catalog, "int64 a = 1;"}.run_for(1s).serves);
  CHECK(checked_node{catalog, "int64 a = 1;"}.run_for(1s).checks.unchecked().empty());
  auto wrong = checked_node{catalog, "string a = 1;"};
  CHECK_FALSE(wrong.run_for(1s).serves);
  CHECK(wrong.checks.unchecked() == std::vector<std::string>{"shop.Wallet"});
  CHECK(
    sentence_of(wrong.refusal).find("shop.Wallet: field 1 of S") != std::string::npos);
  CHECK(sentence_of(wrong.refusal).find("To migrate") != std::string::npos);
  CHECK(catalog.writes == 1);
}

TEST_CASE("type_check: of two programs that start at once, only one serves") {
  auto catalog = memory_catalog{};
  auto one = checked_node{catalog, "int64 a = 1;"};
  auto other = checked_node{catalog, "string a = 1;"};
  one.run_for(1ms); // Both find no record.
  other.run_for(1ms);
  CHECK_FALSE(one.serves);
  CHECK(one.run_for(1s).serves);
  CHECK_FALSE(other.run_for(1s).serves);
  CHECK(other.refusal == ec::version_mismatch);
}

TEST_CASE(
  "type_check: without a master, only types that are recorded already may serve") {
  auto catalog = memory_catalog{};
  checked_node{catalog, "int64 a = 1;"}.run_for(1s);
  catalog.has_master = false;
  CHECK(checked_node{catalog, "int64 a = 1;"}.run_for(1s).serves);
  auto newer = checked_node{catalog, "int64 a = 1; int64 b = 2;"};
  auto wrong = checked_node{catalog, "string a = 1;"};
  CHECK_FALSE(newer.run_for(20s).serves);
  CHECK(newer.alert() == "types_unchecked");
  CHECK_FALSE(wrong.run_for(20s).serves);
  CHECK_FALSE(wrong.refusal);
  catalog.has_master = true;
  CHECK(newer.run_for(1s).serves);
  CHECK(newer.alert().empty());
  CHECK(wrong.run_for(1s).refusal == ec::version_mismatch);
}

TEST_CASE(
  "type_check: without a replica, the types that the node has read last may serve") {
  auto catalog = memory_catalog{};
  auto file = known_types::by_key{};
  const auto disk = [&] {
    return known_types{file, [&](const known_types::by_key& x) { file = x; }};
  };
  const auto serves_alone = [&](const std::string& fields) {
    catalog.has_master = catalog.has_replica = false;
    auto node = checked_node{catalog, fields, {}, disk()};
    node.run_for(20s);
    catalog.has_master = catalog.has_replica = true;
    CHECK_FALSE(node.refusal);
    return node.serves;
  };
  CHECK_FALSE(serves_alone("int64 a = 1;"));
  auto running = checked_node{catalog, "int64 a = 1;", {}, disk()};
  running.run_for(1s);
  CHECK(serves_alone("int64 a = 1;"));
  CHECK_FALSE(serves_alone("int64 a = 1; int64 b = 2;"));
  CHECK_FALSE(serves_alone("string a = 1;"));
  checked_node{catalog, "string a = 1;", {{"shop.Wallet"}}}.run_for(1s);
  running.run_for(2min);
  CHECK_FALSE(serves_alone("int64 a = 1;"));
}

TEST_CASE("type_check: allow_change replaces the types, and running nodes report that") {
  auto catalog = memory_catalog{};
  auto former = checked_node{catalog, "int64 a = 1;"};
  former.run_for(1s);
  CHECK_FALSE(
    checked_node{catalog, "string a = 1;", {{"shop.Other"}}}.run_for(1s).serves);
  CHECK(checked_node{catalog, "string a = 1;", {{"shop.Wallet"}}}.run_for(1s).serves);
  CHECK(checked_node{catalog, "string a = 1;"}.run_for(1s).serves);
  CHECK(former.run_for(2min).alert() == "types_differ");
  CHECK_FALSE(former.refusal);
}

TEST_CASE("type_check: running programs write again only what the record has lost") {
  auto catalog = memory_catalog{};
  auto newer = checked_node{catalog, "int64 a = 1; int64 b = 2;"};
  auto older = checked_node{catalog, "int64 a = 1;"};
  for (auto i = 0; i < 3; ++i) {
    newer.run_for(2min);
    older.run_for(2min);
  }
  CHECK(catalog.writes == 2);
  catalog.rows.clear();
  newer.run_for(2min);
  CHECK(catalog.writes == 3);
}

TEST_CASE(
  "type_check: a service serves although its types are too large for the catalog") {
  auto catalog = memory_catalog{};
  catalog.limits.value_bytes_max = 8;
  auto node = checked_node{catalog, "int64 a = 1;"};
  CHECK(node.run_for(1s).serves);
  CHECK(node.alert() == "types_unrecorded");
}

} // namespace

} // namespace troupe::router
