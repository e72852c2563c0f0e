#include "tests/router/sql/keeper/world_model.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::router::test {

using namespace troupe::sql;

namespace {

/// The parts of a statement between pairs of `quote`.
std::vector<std::string> quoted_in(const std::string& text, char quote) {
  auto result = std::vector<std::string>{};
  auto in = std::istringstream{text};
  for (auto part = std::string{};
       std::getline(in, part, quote) && std::getline(in, part, quote);)
    result.push_back(part);
  return result;
}

query_result no_such_table() { return {.failure = sql_error{1146, "42S02", "no table"}}; }

} // namespace

class world_model::link final : public server_link {
public:
  link(world_model& world, const std::string& group)
      : world_{world}, schemas_{world.servers.at(group)}, server_{group} {}

  [[nodiscard]] const linked_server& server() const override { return server_; }

  query_result execute(std::string_view statement, duration) override {
    if (std::exchange(is_lost_, true))
      fail_task(ec::link_lost, "lost before");
    auto result = query_result{};
    const auto text = std::string{statement};
    // SELECT, SET and USE change nothing, so it suffices that the next step fails.
    if (text.starts_with("SE") || text.starts_with("USE "))
      result = answer(text);
    else
      world_.step([&] { result = answer(text); });
    is_lost_ = false;
    return result;
  }

private:
  model_table* find(const std::vector<std::string>& names) {
    const auto schema = schemas_.find(names.at(0));
    return schema == schemas_.end() || !schema->second.contains(names.at(1))
             ? nullptr
             : &schema->second.at(names[1]);
  }

  query_result answer(const std::string& text) {
    if (world_.intercept)
      if (auto result = world_.intercept(server_.group, text))
        return std::move(*result);
    if (text.find("mysql.troupe_map") != std::string::npos)
      return use_marks(text);
    const auto names = quoted_in(text, '`');
    if (text.starts_with("SELECT") || text.starts_with("SHOW"))
      return query(text, names);
    if (text.starts_with("USE "))
      current_ = names.at(0);
    else if (text.starts_with("CREATE DATABASE"))
      schemas_[names.at(0)];
    else if (text.starts_with("DROP DATABASE"))
      schemas_.erase(names.at(0));
    else if (text.starts_with("DROP TABLE"))
      schemas_.at(names.size() == 1 ? current_ : names[0]).erase(names.back());
    else if (!text.starts_with("SET "))
      return execute_of_client(text);
    return {};
  }

  query_result use_marks(const std::string& text) {
    auto result = query_result{};
    auto& rows = world_.marks[server_.group];
    if (text.starts_with("SELECT"))
      result.rows = rows;
    if (!text.starts_with("REPLACE"))
      return result;
    const auto texts = quoted_in(text, '\'');
    auto bytes = std::string{};
    for (auto i = std::size_t{0}; i < texts.at(2).size(); i += 2)
      bytes += static_cast<char>(std::stoi(texts[2].substr(i, 2), nullptr, 16));
    rows.push_back(
      {texts[0], std::to_string(std::stoull(text.substr(text.find(',') + 1))), texts[1],
       bytes});
    return result;
  }

  query_result execute_of_client(const std::string& text) {
    if (world_.locked[current_] > 0) {
      --world_.locked[current_];
      world_.sleep(std::chrono::seconds{1});
      return {.failure = sql_error{1205, "HY000", "Lock wait timeout exceeded"}};
    }
    if (world_.refusing.contains(current_))
      return {.failure = world_.refusing.at(current_)};
    return {.failure = define(schemas_.at(current_), text), .affected = 1};
  }

  query_result query(const std::string& text, const std::vector<std::string>& names) {
    auto result = query_result{};
    if (text.starts_with("SHOW CREATE TABLE") || text.starts_with("SELECT 1 FROM")) {
      const auto* table = find(names);
      if (table == nullptr)
        return no_such_table();
      if (text.starts_with("SHOW") || table->has_rows)
        result.rows.push_back(
          {names[1],
           fmt::format(
             "CREATE TABLE `{}` ({}{}", names[1], fmt::join(table->columns, " "),
             table->next_id == 0
               ? std::string{}
               : fmt::format("\n) ENGINE=InnoDB AUTO_INCREMENT={} ", table->next_id))});
    } else if (text.starts_with("SHOW TABLES")) {
      if (schemas_.contains(names.at(0)))
        for (const auto& x : schemas_.at(names[0]))
          result.rows.push_back({x.first});
    } else if (text == "SHOW DATABASES" || text.ends_with(".SCHEMATA")) {
      for (const auto& x : schemas_)
        result.rows.push_back({x.first, "utf8mb4_bin"});
    } else if (text.starts_with("SELECT GET_LOCK")) {
      result.rows.push_back({"1"});
    } else if (text.starts_with("SELECT @@lower_case")) {
      result.rows.push_back({"0"});
    } else if (text.starts_with("SELECT TABLE_NAME, TABLE_TYPE")) {
      for (const auto& x : schemas_.at(quoted_in(text, '\'').at(1)))
        result.rows.push_back({x.first, "BASE TABLE", "1"});
    } else if (text.starts_with("SELECT TABLE_NAME, COLUMN_NAME")) {
      for (const auto& x : schemas_.at(quoted_in(text, '\'').at(0)))
        for (const auto& column : x.second.columns)
          result.rows.push_back({x.first, column, "int", "int", "", "", "", "", ""});
    }
    return result;
  }

  world_model& world_;
  std::map<std::string, model_schema>& schemas_;
  linked_server server_;
  std::string current_;
  bool is_lost_ = false;
};

std::optional<sql_error>
world_model::define(model_schema& in, const std::string& statement) {
  auto words = std::vector<std::string>{};
  const auto is_creation = statement.starts_with("CREATE");
  auto stream = std::istringstream{
    is_creation ? statement.substr(statement.find('(') + 1) : statement};
  for (auto word = std::string{}; stream >> word;)
    words.push_back(word);
  if (is_creation) {
    if (in.emplace(quoted_in(statement, '`').at(0), model_table{words}).second)
      return std::nullopt;
    return sql_error{1050, "42S01", "the table exists"};
  }
  if (!in.contains(words.at(1)))
    return no_such_table().failure;
  auto& table = in.at(words[1]);
  if (words[0] == "DROP")
    in.erase(words[1]);
  else if (words[0] == "TRUNCATE")
    table = {table.columns, false, table.truncations + 1};
  else if (words.at(2) == "ADD")
    table.columns.push_back(words.at(3));
  else if (std::erase(table.columns, words.at(3)) == 0)
    return sql_error{1091, "42000", "no such column"};
  return std::nullopt;
}

void world_model::copy(const world_model& x) {
  servers = x.servers;
  marks = x.marks;
  catalog_ = x.catalog_;
  last_version_ = x.last_version_;
}

void world_model::plan(int step, fault what) {
  steps_left_ = step;
  fault_ = what;
}

void world_model::step(const std::function<void()>& effect) {
  if (steps_left_ < 0 || steps_left_-- > 0)
    return effect();
  if (fault_ == fault::death_after || fault_ == fault::loss_after)
    effect();
  if (fault_ == fault::death_before || fault_ == fault::death_after)
    throw keeper_death{};
  fail_task(ec::link_lost, "the connection is broken");
}

void world_model::run_started() {
  while (!started_.empty()) {
    const auto task = std::move(started_.front());
    started_.pop_front();
    static_cast<void>(try_call(task));
  }
}

wall_point world_model::wall_time() const {
  return wall_point{} + std::chrono::duration_cast<wall_point::duration>(elapsed_);
}

std::vector<error>
world_model::run_concurrently(std::vector<std::function<void()>> tasks) {
  auto result = std::vector<error>{};
  result.reserve(tasks.size());
  for (const auto& x : tasks)
    result.push_back(try_call(x));
  return result;
}

std::unique_ptr<server_link> world_model::connect(const std::string& group) {
  if (down.contains(group)) {
    sleep(std::chrono::seconds{5});
    fail_task(ec::unreachable, group + " has no master");
  }
  return std::make_unique<link>(*this, group);
}

stored_value world_model::read(const std::string& key) {
  auto result = stored_value{};
  step([&] { result = catalog_.contains(key) ? catalog_.at(key) : stored_value{}; });
  return result;
}

std::map<std::string, stored_value> world_model::list(const std::string& prefix) {
  auto result = catalog_;
  std::erase_if(
    result, [&prefix](const auto& x) { return !x.first.starts_with(prefix); });
  return result;
}

bool world_model::write(
  const std::string& key, std::optional<std::string> value, std::uint64_t version) {
  const auto is_expected
    = version == (catalog_.contains(key) ? catalog_[key].version : 0);
  step([&] {
    if (is_expected && value)
      catalog_[key] = {*value, ++last_version_};
    else if (is_expected)
      catalog_.erase(key);
  });
  return is_expected;
}

void world_model::alert(
  const alert_kind& kind, const std::string&, const std::string& text) {
  if (text.empty())
    alerts.erase(kind.condition);
  else
    alerts[kind.condition] = text;
}

} // namespace troupe::router::test
