// CREATE, ALTER, DROP, RENAME and TRUNCATE.
#include "actors/base/containers.hpp"
#include "router/sql/plan/edits.hpp"
#include "router/sql/plan/rows.hpp"
#include "router/sql/plan/statements.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::sql::planning {

namespace {

/// Reads which tables a statement defines and refers to. It does not read the definitions.
class table_definition {
public:
  /// @param kind the word TABLE, INDEX or TRUNCATE.
  table_definition(const plan_input& in, std::size_t kind, std::size_t name)
      : in_{in}, words_{in.words}, kind_{kind}, at_{name} {}

  sql::plan plan() {
    if (!read_targets() || !read_body())
      return plan_unread(in_);
    const auto is_mapped = [](const named_table& x) { return x.layout != nullptr; };
    if (const auto moved = std::ranges::find_if(moved_, is_mapped); moved != moved_.end())
      return refused_plan(
        fmt::format(
          "{} cannot be renamed, or exchange rows with another table", described(*moved)),
        "Create a new table, and copy the rows");
    const auto mapped = std::ranges::find_if(targets_, [this](const named_table& x) {
      return x.layout && (!x.is_missing() || creates_table() || has_job(x));
    });
    const auto is_temporary = words_.is(kind_ - 1, "temporary");
    if (mapped != targets_.end() && is_temporary && creates_table())
      return refused_plan(
        fmt::format("{} cannot be hidden by a temporary table", described(*mapped)),
        "Choose another name");
    const auto switches_keys = at_ + 2 == words_.size()
                               && words_.is(at_, {"enable", "disable"})
                               && words_.is(at_ + 1, "keys");
    auto result = mapped == targets_.end() || is_temporary || switches_keys
                    ? plan_ordinary()
                    : plan_job(*mapped);
    result.commits = result.what != sql::plan::kind::refused && !is_temporary;
    return result;
  }

private:
  [[nodiscard]] bool creates_table() const {
    return words_.is(in_.first, "create") && !words_.is(kind_, "index");
  }

  [[nodiscard]] bool has_job(const named_table& x) const {
    return in_.map.find(x.database)->job != 0;
  }

  bool take(std::vector<named_table>& to, std::size_t i, std::string_view database) {
    const auto name = in_.table_at(i, database);
    if (name)
      to.push_back(*name);
    return name.has_value();
  }

  bool read_targets() {
    const auto is_rename = words_.is(in_.first, "rename");
    if (words_.is(kind_, "index"))
      at_ = words_.find({at_, words_.size()}, {"on"}) + 1;
    for (;; ++at_) {
      if (!take(targets_, at_, in_.context.database))
        return false;
      at_ = targets_.back().words.end;
      if (is_rename)
        at_ = words_.find({at_, words_.size()}, {"to", ","});
      if (!words_.is(at_, {",", "to"}) || !(is_rename || words_.is(in_.first, "drop")))
        break;
    }
    if (is_rename)
      moved_ = targets_;
    return words_.is_sound();
  }

  /// Where the query of CREATE TABLE ... SELECT begins, or the end.
  [[nodiscard]] std::size_t find_query() const {
    for (auto i = at_; creates_table() && i < words_.size(); i = words_.after(i))
      if (
        words_[i].opens_query || words_.is(i, {"select", "table", "values"})
        || (words_.is(i, "with") && !words_.is(i + 1, "system")))
        return i;
    return words_.size();
  }

  bool read_body() {
    query_ = find_query();
    const auto& target = targets_.front();
    if (creates_table() && words_.is(words_.is(at_, "(") ? at_ + 1 : at_, "like"))
      return take(models_, at_ + (words_.is(at_, "(") ? 2 : 1), in_.context.database);
    auto is_read = true;
    for (auto i = at_; i < query_ && is_read; ++i) {
      const auto renames
        = words_.is(i, "rename") && !words_.is(i + 1, {"column", "index", "key"});
      if (words_.is(i, "references")) {
        is_read = take(parents_, i + 1, target.database);
      } else if (renames || words_.is(i, "table")) {
        moved_.push_back(target);
        const auto name = i + (words_.is(i + 1, {"to", "as", "="}) ? 2 : 1);
        is_read = take(moved_, name, in_.context.database);
      } else if (words_.is(i, "union")) {
        const auto list = words_.inside(words_.is(i + 1, "=") ? i + 2 : i + 1);
        for (const auto x : words_.split(list))
          is_read = is_read && take(moved_, x.first, in_.context.database);
        i = list.end;
      } else if (words_.is(i, "select")) {
        is_read = false;
      }
    }
    return is_read;
  }

  [[nodiscard]] sql::plan plan_ordinary() const {
    auto result = sql::plan{};
    if (query_ < words_.size()) {
      auto query = parse_query(in_.names(), {query_, words_.size()});
      if (!query)
        return plan_unread(in_);
      query->what = planning::query::kind::other;
      result = plan_rows(in_, *query);
      if (result.what == sql::plan::kind::refused)
        return result;
    }
    for (const auto& x : parents_)
      if (x.is_away())
        return refused_plan(
          fmt::format("{} cannot be the parent of an ordinary table", described(x)),
          "Split the child by the same shard key, or leave the foreign key out");
    for (const auto* list : {&targets_, &models_, &parents_, &moved_})
      for (const auto& x : *list)
        add_database(result, x.database);
    return result;
  }

  /// Whether each schema with rows of `child` has those of `parent`.
  static bool is_beside(const named_table& child, const named_table& parent) {
    return parent.layout && parent.database == child.database
           && parent.layout->schema == child.layout->schema;
  }

  [[nodiscard]] std::optional<sql::plan> check_job(const named_table& main) const {
    const auto refused = [&main](std::string_view what, std::string_view remedy) {
      return refused_plan(fmt::format("{} {}", described(main), what), remedy);
    };
    if (query_ < words_.size())
      return refused(
        "cannot be created from a query", "Create it first, and then insert the rows");
    for (const auto& x : targets_)
      if (!x.layout || x.database != main.database)
        return refused(
          "cannot be dropped together with ordinary tables or those of another database",
          "Use one statement for each table");
    for (const auto& x : models_)
      if (!is_beside(main, x))
        return refused(
          "can only be LIKE a table that is in the same schemas",
          "Use the text from SHOW CREATE TABLE");
    for (const auto& x : parents_)
      if (!is_beside(main, x) || (main.is_global() && x.is_split()))
        return refused(
          fmt::format(
            "cannot have a foreign key to {}, whose rows are not in the same schemas",
            quoted_name(x.name.substr(0, 64))),
          "Make the parent global, split both by the same shard key, or leave the "
          "foreign key out");
    for (auto i = at_; i < words_.size(); ++i) {
      if (
        words_.is(i, {"discard", "import"})
        && words_.is(i + 1, {"tablespace", "partition"}))
        return refused("has no single tablespace", "Use a dump");
      if (
        (words_.is(i, {"nextval", "lastval", "setval"}) && words_.is(i + 1, "("))
        || (words_.is(i, "value") && words_.is(i + 1, "for")))
        return refused("cannot use a sequence", "Use AUTO_INCREMENT");
    }
    return std::nullopt;
  }

  [[nodiscard]] sql::plan plan_job(const named_table& main) const {
    if (auto refusal = check_job(main))
      return std::move(*refusal);
    auto result
      = sql::plan{.what = sql::plan::kind::define, .name = std::string{main.database}};
    auto edits = planning::edits{words_};
    for (const auto* list : {&targets_, &models_, &parents_})
      for (const auto& x : *list)
        if (x.words.size() > 1)
          edits.replace(x.words, fmt::format("{} ", quoted_name(x.name)));
    for (auto i = at_; i < words_.size(); ++i)
      if (
        words_.is(i + 1, ".") && words_.is(i + 3, ".") && words_.name(i) == main.database)
        edits.replace({i, i + 3}, quoted_name(words_.name(i + 2)));
    for (const auto& x : targets_)
      if (!has_element(result.tables, x.name))
        result.tables.emplace_back(x.name);
    result.pieces.push_back({trial_schema(main.database), edits.text({})});
    return result;
  }

  const plan_input& in_;
  const token_list& words_;
  std::size_t kind_;
  std::size_t at_; // Behind the targets, once they are read.
  std::size_t query_ = 0;
  std::vector<named_table> targets_;
  std::vector<named_table> models_;  // Of LIKE.
  std::vector<named_table> parents_; // Of foreign keys.
  std::vector<named_table> moved_;   // Their rows get another name.
};

plan plan_database(const plan_input& in, std::size_t name) {
  const auto& words = in.words;
  const auto alters = words.is(in.first, "alter");
  const auto has_name = words.is_name(name)
                        && !(
                          alters && words.is(name, {"charset", "comment", "encryption"})
                          && name + 3 >= words.size());
  const auto database = has_name ? words.name(name) : in.context.database;
  if (!words.is_sound() || (!has_name && !alters))
    return plan_unread(in);
  if (in.map.find(database) && (alters || words.is(in.first + 1, "or")))
    return refused_plan(
      fmt::format(
        "The sharded database {} cannot be altered or replaced", quoted_name(database)),
      "Alter its tables, or drop it and create it again");
  auto result = plan{.commits = true};
  if (alters) {
    add_database(result, database);
    return result;
  }
  result.what = words.is(in.first, "create") ? plan::kind::create_database
                                             : plan::kind::drop_database;
  result.name = database;
  return result;
}

/// Its query is read exactly, so that a column may have the name of a sharded table.
std::optional<plan> plan_view(const plan_input& in, const named_table& view) {
  const auto& words = in.words;
  auto body = range{words.find({view.words.end, words.size()}, {"as"}) + 1, words.size()};
  if (words.is(body.end - 1, "option") && words.is(body.end - 2, "check"))
    body.end -= words.is(body.end - 3, "with") ? 3 : 4;
  auto query = body.empty() || view.layout ? std::nullopt : parse_query(in.names(), body);
  const auto is_away = [](const table_source& x) { return x.table.is_away(); };
  if (!query || std::ranges::any_of(query->sources, is_away))
    return std::nullopt;
  const auto is_global = [](const table_source& x) { return x.table.is_global(); };
  if (
    std::ranges::any_of(query->sources, is_global)
    && words.find({in.first, view.words.first}, {"temptable"}) == view.words.first)
    return refused_plan(
      "A write through a view would change only one copy of a global table",
      "Make the view read-only with ALGORITHM = TEMPTABLE");
  query->what = planning::query::kind::other;
  return plan_rows(in, *query);
}

/// Views, sequences and stored programs.
plan plan_object(const plan_input& in, std::size_t kind, std::size_t at) {
  const auto& words = in.words;
  auto name = in.table_at(at);
  if (!name)
    return plan_unread(in);
  auto result = plan{};
  const auto drops = words.is(in.first, "drop");
  const auto is_table = words.is(kind, {"view", "sequence"});
  const auto table
    = words.is(kind, "trigger") && !drops
        ? in.table_at(words.find({at, words.size()}, {"on"}) + 1, name->database)
      : is_table && !drops ? name
                           : std::nullopt;
  if (table && table->layout)
    return refused_plan(
      fmt::format(
        "{} cannot {}", described(*table),
        is_table ? "be a view or a sequence" : "have triggers"),
      is_table ? "Choose another name" : "Send the statements from the client");
  if (auto view = words.is(kind, "view") && !drops ? plan_view(in, *name) : std::nullopt)
    result = std::move(*view);
  else if (!drops || !words.is_sound())
    if (auto refusal = check_program(in, table ? table->words.end : name->words.end))
      return std::move(*refusal);
  if (result.what == plan::kind::refused)
    return result;
  for (; name; name = drops && words.is(name->words.end, ",")
                        ? in.table_at(name->words.end + 1)
                        : std::nullopt)
    add_database(result, name->database);
  result.commits = !words.is(kind - 1, "temporary");
  return result;
}

/// The word that says what is defined. Options and a definer may stand before it.
std::size_t find_kind(const token_list& words, std::size_t first) {
  constexpr std::size_t options_max = 24;
  for (auto i = first + 1; i < first + options_max; ++i)
    if (
      !words.is(i - 1, "=")
      && words.is(
        i, {"table", "tables", "index", "view", "sequence", "database", "schema", "user",
            "role", "procedure", "function", "trigger", "event", "package", "prepare"}))
      return i;
  return no_index;
}

} // namespace

sql::plan plan_definition(const plan_input& in) {
  const auto& words = in.words;
  const auto is_bare = words.is(in.first, "truncate") && !words.is(in.first + 1, "table");
  const auto kind = is_bare ? in.first : find_kind(words, in.first);
  if (kind == no_index)
    return plan_unread(in);
  auto name = kind + (words.is(kind, "package") && words.is(kind + 1, "body") ? 2 : 1);
  if (words.is(name, "if"))
    name += words.is(name + 1, "not") ? 3 : 2;
  if (is_bare || words.is(kind, {"table", "tables", "index"}))
    return table_definition{in, kind, name}.plan();
  if (words.is(kind, {"database", "schema"}))
    return plan_database(in, name);
  if (words.is(kind, "prepare"))
    return plan_other(in);
  if (!words.is(kind, {"user", "role"}))
    return plan_object(in, kind, name);
  return words.is_sound() ? sql::plan{.what = sql::plan::kind::accounts, .commits = true}
                          : plan_unread(in);
}

} // namespace troupe::sql::planning
