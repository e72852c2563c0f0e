#include "router/sql/advice/basis_wire.hpp"
#include "router/sql/advice/commands.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::sql {

namespace {

using parts::tone;
using v1::SqlBasisQuery;
using v1::SqlExplanation;

// A node plans it while other rpcs wait, and a plan has a text for each slot.
constexpr std::size_t explained_bytes_max = std::size_t{16} << 10;
constexpr std::size_t explained_statements_max = 20;

constexpr auto shown_pieces_max = 4;
constexpr std::size_t shown_characters_max = 400;

void add_explained_places(
  const sql::plan& plan, const advice_basis& basis, SqlExplanation& to) {
  auto groups = std::set<std::string_view>{};
  for (const auto& x : plan.pieces) {
    auto& piece = *to.add_pieces();
    piece.set_schema(shown_line(x.schema));
    piece.set_group(std::string{basis.group_of(x.schema)});
    piece.set_text(shown_line(x.text));
    groups.insert(basis.group_of(x.schema));
  }
  for (const auto& x : plan.databases)
    groups.insert(basis.group_of(x));
  if (plan.what == sql::plan::kind::define)
    for (const auto& x : basis.map.schemas_of(plan.name))
      groups.insert(basis.group_of(x));
  for (const auto x : groups)
    if (!x.empty())
      to.add_groups(std::string{x});
}

SqlExplanation
explanation_of(std::string_view text, const judgement& x, const advice_basis& basis) {
  auto result = SqlExplanation{};
  result.set_statement(shown_line(text));
  result.set_verdict(std::string{to_string(x.verdict)});
  result.set_needs_several(x.verdict == verdict_kind::several);
  result.set_reason(shown_line(x.reason));
  result.set_remedy(shown_line(x.remedy));
  if (x.verdict == verdict_kind::refused) {
    result.set_plan(fmt::format(
      "troupe answers with error {}", x.plan.why.code != 0 ? x.plan.why.code : 1235));
    return result;
  }
  result.set_plan(std::string{plan_in_words(x.plan)});
  add_explained_places(x.plan, basis, result);
  if (x.plan.merge)
    for (const auto& line : x.plan.merge->outline())
      result.add_merge(shown_line(line));
  if (x.fills_ids)
    result.add_notes("troupe fills in the ids. Those above are examples.");
  if (result.needs_several() && basis.allows_several)
    result.add_notes(R"(This node has sql.transactions = "several", so it allows this.)");
  return result;
}

void add_explained_rows(const SqlExplanation& x, parts::text_table& to) {
  const auto add
    = [&to](std::string label, std::string_view text, tone meaning = tone::plain) {
        if (!text.empty())
          to.rows.push_back(
            {{std::move(label)}, {shown_line(text, shown_characters_max), meaning}});
      };
  add(
    "verdict", x.verdict(),
    x.needs_several()    ? tone::warning
    : x.reason().empty() ? tone::good
                         : tone::bad);
  add("plan", x.plan());
  add("reason", x.reason());
  add("remedy", x.remedy());
  for (const auto& group : x.groups()) {
    auto schemas = std::vector<std::string_view>{};
    for (const auto& piece : x.pieces())
      if (piece.group() == group)
        schemas.emplace_back(piece.schema());
    const auto shown = std::min<std::size_t>(schemas.size(), shown_pieces_max);
    const auto rest = schemas.size() - shown;
    schemas.resize(shown);
    add(
      "group", fmt::format(
                 "{}{}{}{}", group, shown > 0 ? ": " : "", fmt::join(schemas, ", "),
                 rest > 0 ? fmt::format(" and {} more", rest) : ""));
  }
  for (auto i = 0; i < std::min(x.pieces_size(), shown_pieces_max); ++i)
    add(x.pieces(i).schema(), x.pieces(i).text());
  if (x.pieces_size() > shown_pieces_max && !x.pieces(0).text().empty())
    add(
      "", fmt::format("and {} more; --json has all", x.pieces_size() - shown_pieces_max),
      tone::faint);
  for (const auto& line : x.merge())
    add("merge", line);
  for (const auto& note : x.notes())
    add("note", note);
}

error run_explain(
  const parts::rpc_context& in, const parts::invocation& x,
  const parts::receiver<parts::shown>& to) {
  if (
    x.arguments.size() != 3 || lexer{x.arguments[2], {}}.next().what == lexeme::kind::end)
    return fail(
      ec::invalid_argument, R"(use 'sql explain DATABASE "STATEMENT"', with the quotes)");
  if (x.arguments[2].size() > explained_bytes_max)
    return fail(
      ec::invalid_argument,
      "the statement has more than 16 KiB; put it into a file, and use 'sql check FILE DATABASE'");
  auto query = SqlBasisQuery{};
  query.mutable_overlay()->set_database(x.arguments[1]);
  in.ask(query, [to, x](const expected<SqlBasisQuery::Reply>& reply) {
    const auto basis = reply ? read_basis(*reply, x.arguments[1]) : reply.error();
    if (!basis)
      return to(basis.error());
    const auto& notes = reply->overlay().notes();
    if (basis->map.group_of(basis->database).empty() && notes.empty())
      return to(fail(
        ec::not_found,
        fmt::format(
          "no group has a database '{}'; 'sql databases' lists them", basis->database)));
    to(explain_sql(x.arguments[2], *basis, {notes.begin(), notes.end()}));
  });
  return {};
}

// An older shell, or the HTTP API, passes the command on.
error refuse_log_check(
  const parts::rpc_context&, const parts::invocation&,
  const parts::receiver<parts::shown>&) {
  return fail(
    ec::invalid_argument,
    "a node reads no log; run 'sql check FILE DATABASE' in 'troupe shell' of this release");
}

} // namespace

parts::shown explain_sql(
  std::string_view text, const advice_basis& basis,
  const std::vector<std::string>& notes) {
  auto all = std::vector<SqlExplanation>{};
  auto client = client_model{basis.database};
  do {
    const auto judged = client.execute(text, true, basis);
    const auto own
      = text.substr(0, judged.plan.length > 0 ? judged.plan.length : text.npos);
    all.push_back(explanation_of(own, judged, basis));
    text.remove_prefix(own.size());
  } while (!text.empty() && all.size() < explained_statements_max);
  for (const auto& x : notes)
    all.back().add_notes(x);
  if (!text.empty())
    all.back().add_notes(
      "More statements follow. 'sql check FILE DATABASE' takes any number.");
  auto table = parts::text_table{{{}, {}}, {}, {}};
  for (const auto& x : all) {
    if (!table.rows.empty())
      table.rows.emplace_back(2);
    if (all.size() > 1)
      table.rows.push_back(
        {{"statement"}, {shown_line(x.statement(), shown_characters_max)}});
    add_explained_rows(x, table);
  }
  return {parts::to_json_array(all), std::move(table)};
}

std::vector<action> advice_actions() {
  return {
    {"explain", R"(DATABASE "STATEMENT")", "shows which slots would execute what",
     run_explain},
    {"check",
     "FILE DATABASE [--key TABLE=COLUMN...] [--global TABLE...] [--slots N]",
     "tells what the statements of a log would meet if these tables were split",
     refuse_log_check,
     {{"--key", "[TABLE=]COLUMN"}, {"--global"}, {"--slots", "N"}},
     is_sql_log_check}};
}

} // namespace troupe::sql
