#include "router/sql/keeper/check.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/keeper/definitions.hpp"
#include "router/sql/keeper/fit.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

constexpr auto scan_deadline = duration{1h};
constexpr auto rights_interval = duration{20s};
constexpr auto copies_interval = duration{10min};

constexpr auto findings_prefix = "sql-findings/";

bool is_global(const table_layout& x) { return x.what == table_layout::kind::global; }

std::vector<check_finding> find_hidden_rows(sql::world& world, const spread& x) {
  auto result = std::vector<check_finding>{};
  const auto home = world.connect(x.home);
  for (const auto& [table, layout] : x.sharded().tables)
    if (!is_global(layout) && has_any_row(*home, x.name, table))
      result.push_back({"hidden", x.name, table, text_for_hidden_rows(x, table)});
  world.alert({"sql_rows_hidden"}, x.name, result.empty() ? "" : result.front().text);
  return result;
}

class table_check {
public:
  table_check(
    sql::world& world, const spread& database, const std::string& table,
    std::vector<check_finding>& faults)
      : world_{world}, database_{database}, table_{table},
        layout_{database.sharded().tables.at(table)}, faults_{faults} {}

  void run() {
    model_ = show_create(*world_.connect(database_.home), database_.name, table_).form();
    auto tasks = std::vector<std::function<void()>>{};
    for (const auto& x : database_.by_group(database_.schemas_of(layout_)))
      tasks.emplace_back([this, x] {
        const auto link = world_.connect(x.first);
        for (const auto& schema : x.second)
          check_schema(*link, schema);
      });
    for (const auto& why : world_.run_concurrently(std::move(tasks)))
      throw_if(why);
    if (is_global(layout_) && has_equal_definitions_)
      for (const auto& slot : compare_copies(world_, database_, table_, false))
        add("copy", slot, "its rows differ from those of the home schema");
    if (has_equal_definitions_)
      find_duplicates();
    if (highest_id_ == 0)
      return;
    if (const auto next = reserve_ids(world_, database_.name, table_, 0, 0);
        next <= highest_id_) {
      reserve_ids(world_, database_.name, table_, 0, highest_id_);
      add(
        "counter", database_.name,
        fmt::format("the next id was {}, but a row has {}; mended", next, highest_id_));
    }
  }

private:
  void add(std::string kind, const std::string& schema, std::string text) {
    faults_.push_back({std::move(kind), schema, table_, std::move(text)});
  }

  void check_schema(server_link& link, const std::string& schema) {
    const auto form = show_create(link, schema, table_).form();
    has_equal_definitions_ = has_equal_definitions_ && form == model_;
    if (form != model_)
      return add(
        "definition", schema,
        form.empty()     ? "the table is missing"
        : model_.empty() ? "the home schema has no such table"
                         : "SHOW CREATE TABLE differs from that of the home schema");
    if (form.empty() || layout_.what == table_layout::kind::apart)
      return;
    const auto name = qualified(schema, table_);
    if (const auto* id = layout_.id_column()) {
      const auto highest = count_in(link.value(
        fmt::format("SELECT MAX({}) FROM {}", quoted_name(id->name), name),
        scan_deadline));
      highest_id_ = std::max(highest_id_, highest);
    }
    if (is_global(layout_))
      return;
    const auto count = link.value(
      fmt::format("SELECT COUNT(*) FROM {} WHERE {}", name, misplaced_in(schema)),
      scan_deadline);
    if (count != "0")
      add(
        "misplaced", schema,
        fmt::format(
          "rows that statements with their key do not find: {}. They have {}", count,
          misplaced_in(schema)));
  }

  /// Merges the ids of the slots, with one page of each in memory.
  void find_duplicates() {
    auto links = sql::links{world_};
    if (index_across_slots(links, database_, table_).empty())
      return;
    const auto slots = database_.slots();
    auto pages = std::vector<text_rows>(slots.size()); // In descending order.
    auto heads = std::multimap<std::pair<bool, std::uint64_t>, std::size_t>{};
    const auto advance = [&](std::size_t i, const std::string& after) {
      if (pages[i].empty()) {
        pages[i]
          = links.to(database_.group_of(slots[i]))
              .run(fmt::format(
                "SELECT {0} FROM {1} WHERE {0} > {2} ORDER BY {0} LIMIT {3}",
                quoted_name(layout_.id_column()->name), qualified(slots[i], table_),
                after, std::min<std::size_t>(2'000, 32'000 / slots.size())));
        std::ranges::reverse(pages[i]);
      }
      if (pages[i].empty())
        return;
      const auto& id = pages[i].back().at(0);
      heads.emplace(
        id.starts_with('-') ? std::pair{false, ~count_in(id.substr(1))}
                            : std::pair{true, count_in(id)},
        i);
    };
    for (auto i = std::size_t{0}; i < slots.size(); ++i)
      advance(i, "-1e30");
    auto count = std::uint64_t{0};
    auto first = std::string{};
    while (!heads.empty()) {
      const auto i = heads.extract(heads.begin()).mapped();
      const auto id = pages[i].back().at(0);
      if (
        !heads.empty() && pages[heads.begin()->second].back().at(0) == id && ++count == 1)
        first
          = fmt::format("{}, in {} and {}", id, slots[i], slots[heads.begin()->second]);
      pages[i].pop_back();
      advance(i, id);
    }
    if (count > 0)
      add(
        "duplicate", database_.name,
        fmt::format(
          "rows whose id is also in another slot: {}. The first is {}", count, first));
  }

  [[nodiscard]] std::string misplaced_in(const std::string& slot) const {
    const auto* key = layout_.column(layout_.key);
    if (key == nullptr)
      return "TRUE";
    // Without the zeros of ZEROFILL.
    return fmt::format(
      "CRC32({}{}) % {} <> {}", quoted_name(key->name),
      key->what == table_column::kind::integer ? " + 0" : "", database_.sharded().slots,
      count_in(slot.substr(database_.name.size() + 2)));
  }

  sql::world& world_;
  const spread& database_;
  const std::string& table_;
  const table_layout& layout_;
  std::vector<check_finding>& faults_;
  std::string model_;
  std::uint64_t highest_id_ = 0;
  bool has_equal_definitions_ = true;
};

} // namespace

std::vector<check_finding>
check_database(sql::world& world, const std::string& database) {
  const auto x = spread{current_map(world), database};
  auto result = find_hidden_rows(world, x);
  for (const auto& table : x.tables())
    table_check{world, x, table, result}.run();
  const auto later = spread{current_map(world), database};
  if (
    !result.empty()
    && (later.sharded() != x.sharded() || later.by_group(later.schemas()) != x.by_group(x.schemas())))
    fail_task(
      ec::busy, "a job or a move has changed the database meanwhile; check again");
  std::ranges::stable_sort(result, {}, &check_finding::schema);
  note_findings(world, database, result);
  return result;
}

void note_findings(
  sql::world& world, const std::string& database, std::vector<check_finding> all) {
  // One is mended, and the other has an alert of its own.
  std::erase_if(
    all, [](const auto& x) { return x.kind == "counter" || x.kind == "hidden"; });
  auto text = std::optional<std::string>{};
  if (!all.empty())
    text = fmt::format(
      "{}.{}: {}. 'sql check {}' lists all findings, and ends this alert if none is left",
      all.front().schema, all.front().table, all.front().text, database);
  set_entry(world, findings_prefix + database, text);
}

void upkeep::tick(sql::world& world) {
  const auto map = current_map(world);
  std::erase_if(databases_, [&](const auto& x) {
    if (map.find(x.first) != nullptr)
      return false;
    world.alert({"sql_rights_differ"}, x.first, {});
    world.alert({"sql_rows_hidden"}, x.first, {});
    world.alert({"sql_check_failed"}, x.first, {});
    note_findings(world, x.first, {});
    return true;
  });
  auto upsets = world.departures();
  for (const auto& x : world.groups())
    upsets += x.second.epoch;
  if (std::exchange(upsets_, upsets) != upsets)
    for (auto& x : databases_)
      x.second.copies_at = {};
  auto failure = error{};
  for (const auto& each : map.sharded) {
    const auto x = spread{map, each.first};
    if (x.is_held())
      continue;
    auto& state = databases_[x.name];
    const auto findings = world.read(findings_prefix + x.name);
    world.alert({"sql_check_failed"}, x.name, findings.value);
    if (std::exchange(state.findings_version, findings.version) < findings.version)
      state.copies_at = {};
    const auto when_due = [&](time_point& at, duration interval, const auto& work) {
      if (world.now() < at)
        return;
      auto why = try_call(work);
      at = world.now() + (why ? rights_interval : interval);
      if (why)
        failure = std::move(why);
    };
    if (each.second.job != 0 && !jobs_.stopped().contains(x.name)) {
      when_due(state.beside_at, rights_interval, [&] {
        // A short job is not worth it.
        if (std::exchange(state.running_job, each.second.job) == each.second.job)
          jobs_.copy_rights_beside(world, x.name);
      });
      continue;
    }
    when_due(state.rights_at, rights_interval, [&] {
      static_cast<void>(find_hidden_rows(world, x));
      keep_rights(world, x, state);
    });
    when_due(state.copies_at, copies_interval, [&] { keep_copies(world, x); });
  }
  throw_if(failure);
}

void upkeep::keep_rights(sql::world& world, const spread& x, database_state& state) {
  auto links = sql::links{world};
  const auto former = jobs_.copied_rights(world, x);
  auto present = read_grants(links.to(x.home));
  auto statements = std::vector<std::string>{};
  auto conflicts = std::vector<std::string>{};
  for (const auto& [group, schemas] : x.by_group(x.schemas())) {
    auto copy
      = rights_copy{links.to(x.home), links.to(group), x.name, schemas, present, former};
    std::ranges::move(copy.plan(), std::back_inserter(statements));
    std::ranges::move(copy.conflicts, std::back_inserter(conflicts));
  }
  if (statements.empty()) {
    world.alert({"sql_rights_differ"}, x.name, join(conflicts, ". "));
    if (auto& copied = jobs_.copied_rights(world, x); copied == former)
      copied = std::move(present);
    state.failed_rights.clear();
    return;
  }
  if (statements == state.failed_rights)
    return;
  const auto why = try_call([&] {
    jobs_.perform(world, x.name, [](const spread&) {
      return table_job{.what = table_job::kind::rights};
    });
  });
  if (!why)
    return;
  if (has_substring(sentence_of(why), rights_refused))
    state.failed_rights = std::move(statements);
  world.alert({"sql_rights_differ"}, x.name, sentence_of(why));
}

void upkeep::keep_copies(sql::world& world, const spread& x) {
  const auto in_change = find_or(jobs_.stopped(), x.name).tables;
  if (std::ranges::any_of(x.sharded().tables, [&](const auto& each) {
        return is_global(each.second) && !has_element(in_change, each.first)
               && !compare_copies(world, x, each.first, false).empty();
      }))
    jobs_.perform(world, x.name, [](const spread&) {
      return table_job{.what = table_job::kind::copies};
    });
}

} // namespace troupe::sql
