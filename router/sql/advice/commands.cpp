#include "router/sql/advice/commands.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/readable.hpp"
#include "router/sql/advice/tally.hpp"

#include <algorithm>
#include <cerrno>
#include <memory>
#include <set>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <zlib.h>

namespace troupe::sql {

namespace {

using v1::SqlLogReport;

// -- sql check FILE

constexpr std::size_t file_at = 1;
constexpr std::size_t database_at = 2;

// Of each verdict.
constexpr std::size_t reported_forms_max = 200;
constexpr auto shown_refusals_max = 10;
constexpr auto shown_forms_max = 3;

constexpr std::size_t shown_form_characters_max = 120;

error wrong_check(std::string_view what) {
  return fail(
    ec::invalid_argument,
    fmt::format(
      "{}; use 'sql check FILE DATABASE [--key TABLE=COLUMN...] [--global TABLE...] [--slots N]'",
      what));
}

/// `word` is TABLE, TABLE=COLUMN or TABLE=COLUMN:text.
error add_checked_table(
  std::string_view word, bool may_be_global, v1::SqlOverlayQuery& to) {
  constexpr auto text_mark = std::string_view{":text"};
  auto name = word.substr(0, word.find('='));
  const auto has_key = name.size() < word.size();
  auto key = word.substr(std::min(name.size() + 1, word.size()));
  const auto has_text_key = key.ends_with(text_mark);
  key.remove_suffix(has_text_key ? text_mark.size() : 0);
  if (name.starts_with(to.database() + '.'))
    name.remove_prefix(to.database().size() + 1);
  if (
    name.empty() || (has_key ? key.empty() : !may_be_global) || key.find(':') != key.npos)
    return wrong_check(
      fmt::format("'{}' is not TABLE=COLUMN or TABLE=COLUMN:text", word));
  if (std::ranges::any_of(
        to.tables(), [name](const auto& x) { return x.name() == name; }))
    return wrong_check(fmt::format("the table '{}' is named twice", name));
  auto& table = *to.add_tables();
  table.set_name(std::string{name});
  table.set_key(std::string{key});
  table.set_has_text_key(has_text_key);
  return {};
}

error read_log_file(const std::string& path, log_reader& reader) {
  const auto file = std::unique_ptr<gzFile_s, int (*)(gzFile)>{
    ::gzopen(path.c_str(), "rbe"), ::gzclose};
  if (!file) {
    const auto code = errno;
    return fail(
      code == ENOENT ? ec::not_found : ec::system, std::generic_category().message(code));
  }
  auto buffer = std::string(std::size_t{64} << 10, '\0');
  for (;;) {
    const auto count
      = ::gzread(file.get(), buffer.data(), static_cast<unsigned>(buffer.size()));
    const auto system_code = errno;
    auto code = Z_OK;
    ::gzerror(file.get(), &code);
    if (code == Z_ERRNO)
      return fail(ec::system, std::generic_category().message(system_code));
    if (code != Z_OK)
      return fail(
        ec::invalid_argument, "the file is compressed with gzip, and cut or damaged");
    if (count <= 0)
      return reader.finish();
    if (auto why = reader.read({buffer.data(), static_cast<std::size_t>(count)}))
      return why;
  }
}

void add_verdicts(const sql::tally& tally, SqlLogReport& to) {
  for (std::size_t i = 0; i < verdict_names.size(); ++i) {
    const auto verdict = static_cast<verdict_kind>(i);
    auto& row = *to.add_verdicts();
    row.set_verdict(std::string{to_string(verdict)});
    row.set_count(tally.count(verdict));
    to.set_statements(to.statements() + row.count());
    auto forms = tally.forms(verdict);
    if (forms.size() > reported_forms_max) {
      to.add_notes(fmt::format(
        "'{}' has {} forms. The JSON has the {} most frequent.", row.verdict(),
        forms.size(), reported_forms_max));
      forms.resize(reported_forms_max);
    }
    for (const auto& x : forms) {
      auto& form = *row.add_forms();
      form.set_form(shown_line(x.form));
      form.set_count(x.count);
      form.set_line(x.line);
      form.set_reason(shown_line(x.reason));
      form.set_remedy(shown_line(x.remedy));
    }
  }
}

void add_log_notes(const sql::tally& tally, const advice_basis& basis, SqlLogReport& to) {
  if (to.statements() > 0 && tally.count(verdict_kind::unchanged) == to.statements())
    to.add_notes(fmt::format(
      "No statement uses a split or global table of {}. Check the names, and their letter case.",
      basis.database));
  if (tally.guessed_clients() > 0 && to.format() != "script")
    to.add_notes(fmt::format(
      "The log does not name the database of {} of its connections. {} was assumed.",
      tally.guessed_clients(), basis.database));
  if (to.format() == "slow log")
    to.add_notes(
      "A slow log has all statements, and whole transactions, only with long_query_time = 0.");
  if (tally.count(verdict_kind::several) > 0 && basis.allows_several)
    to.add_notes(
      R"(This node has sql.transactions = "several", so it allows those that need it.)");
  if (tally.has_dropped_forms())
    to.add_notes(
      "There are too many forms to keep all, so the count of a form may be too low.");
}

std::string shown_count(std::uint64_t x) {
  return parts::readable_number(static_cast<double>(x));
}

void add_form_lines(const SqlLogReport::Verdict& x, parts::text_table& to) {
  if (x.forms().empty())
    return;
  const auto shown = std::min(
    x.forms_size(), x.forms(0).reason().empty() ? shown_forms_max : shown_refusals_max);
  to.notes.push_back({""});
  to.notes.push_back({x.verdict() + ":"});
  for (auto i = 0; i < shown; ++i) {
    const auto& form = x.forms(i);
    to.notes.push_back({fmt::format(
      "  {} x, first in line {}: {}", shown_count(form.count()), form.line(),
      shown_line(form.form(), shown_form_characters_max))});
    if (!form.reason().empty())
      to.notes.push_back(
        {fmt::format(
           "      {}. {}{}", form.reason(), form.remedy(),
           form.remedy().empty() ? "" : "."),
         parts::tone::warning});
  }
  if (x.forms_size() > shown)
    to.notes.push_back({"  and more forms, which --json shows", parts::tone::faint});
}

parts::text_table table_of_report(const SqlLogReport& x) {
  auto result
    = parts::text_table{{{"VERDICT"}, {"STATEMENTS", true}, {"SHARE", true}}, {}, {}};
  for (const auto& row : x.verdicts()) {
    const auto is_failure = !row.forms().empty() && !row.forms(0).reason().empty();
    const auto share
      = 100.0 * static_cast<double>(row.count()) / static_cast<double>(x.statements());
    result.rows.push_back(
      {{row.verdict(), is_failure ? parts::tone::bad : parts::tone::plain},
       {shown_count(row.count())},
       {(share > 0 && share < 0.05 ? "<0.1" : fixed(share, 1)) + " %"}});
  }
  std::for_each(x.verdicts().rbegin(), x.verdicts().rend(), [&result](const auto& row) {
    add_form_lines(row, result);
  });
  result.notes.push_back({""});
  result.notes.push_back({fmt::format("The file was read as a {}.", x.format())});
  for (const auto& note : x.notes())
    result.notes.push_back({note});
  return result;
}

// -- sql explain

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

bool is_sql_log_check(const parts::invocation& x) {
  return x.first_argument() == "check" && x.arguments.size() > database_at;
}

expected<v1::SqlBasisQuery> log_query(const parts::invocation& x) {
  // A request can contain only UTF-8. The file's name is not sent.
  const auto keys = x.value_of("--key");
  for (auto i = database_at; i < x.arguments.size(); ++i)
    if (const auto other = find_other_encoding(x.arguments[i] + keys, "the command"))
      return fail(ec::invalid_argument, other->sentence);
  auto result = v1::SqlBasisQuery{};
  auto& overlay = *result.mutable_overlay();
  overlay.set_database(x.arguments[database_at]);
  for (const auto& flag : x.flags)
    if (flag.first != "--key" && flag.first != "--global" && flag.first != "--slots")
      return wrong_check(fmt::format("{} does not apply", flag.first));
  if (x.has_flag("--key"))
    for (const auto& word : split(x.value_of("--key"), ','))
      if (auto why = add_checked_table(word, false, overlay))
        return why;
  // The shell gives a flag one value at most, and `--global` none.
  for (auto i = database_at + 1; i < x.arguments.size(); ++i)
    for (const auto& word : split(x.arguments[i], ','))
      if (auto why = add_checked_table(word, x.has_flag("--global"), overlay))
        return why;
  const auto is_global = [](const auto& table) { return table.key().empty(); };
  if (x.has_flag("--global") && std::ranges::none_of(overlay.tables(), is_global))
    return wrong_check("--global needs a table");
  if (x.has_flag("--slots")) {
    const auto slots = read_number(x.value_of("--slots"), slots_max);
    if (!slots || *slots == 0)
      return wrong_check(fmt::format("--slots needs a number from 1 to {}", slots_max));
    overlay.set_slots(static_cast<std::uint32_t>(*slots));
  }
  return result;
}

expected<parts::shown>
check_sql_log(const parts::invocation& x, const v1::SqlBasisQuery::Reply& answer) {
  const auto& path = x.arguments[file_at];
  const auto basis = read_basis(answer, x.arguments[database_at]);
  if (!basis)
    return basis.error();
  const auto* database = basis->map.find(basis->database);
  if (database == nullptr || database->tables.empty())
    return wrong_check(fmt::format(
      "no table of '{}' is split yet, so name those that would be", basis->database));
  auto tally = sql::tally{*basis};
  auto reader = log_reader{[&tally](const log_entry& entry) { tally.take(entry); }};
  if (const auto why = read_log_file(path, reader))
    return fail(code_of(why), fmt::format("{}: {}", path, sentence_of(why)));
  auto report = SqlLogReport{};
  report.set_format(std::string{reader.format_name()});
  *report.mutable_notes() = answer.overlay().notes();
  add_verdicts(tally, report);
  if (report.statements() == 0)
    return fail(ec::invalid_argument, path + ": the file has no statements");
  add_log_notes(tally, *basis, report);
  return parts::shown{parts::to_json(report), table_of_report(report)};
}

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
