#include "router/sql/port/command_guard_io.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/port/executor_io.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// 64 characters. No procedure has a longer name.
constexpr std::size_t procedure_name_bytes_max = 256;

/// A syntax error quotes the rest of the query, which the client has not written.
void remove_own_words(std::string& message) {
  const auto first = message.rfind(") AS BINARY)");
  if (const auto end = message.rfind('\''); first < end && end != std::string::npos)
    message.erase(first, end - first);
}

} // namespace

bool command_guard::begin(const request& x, std::string& payload) {
  refusal_.reset();
  calls_.clear();
  judged_calls_ = 0;
  expression_.clear();
  runs_program_ = sets_log_bin_ = false;
  const auto is_query = x.command == command::query;
  if ((!is_query && x.command != command::prepare) || !needs_guard(x.what))
    return false;
  deadline_ = servers_.now() + servers_.config().wait_max;
  const auto& session = owner_.session();
  const auto text = std::string_view{payload}.substr(1);
  auto verdict = guard_sql(
    text, {session.syntax(), is_query ? text_origin::query : text_origin::prepared, false,
           !servers_.config().group.empty()});
  if (
    !x.is_whole) { // The text may end within a value, so `stream_guard` judges the settings.
    take({.calls = std::move(verdict.calls), .sets_log_bin = true}, session.database());
    return false;
  }
  take(verdict, session.database());
  runs_program_ = verdict.is_in_program;
  if (is_query && !verdict.computed.empty()) {
    expression_ = verdict.computed;
    // MariaDB takes any expression, which must be evaluated only once.
    if (!session.syntax().is_mysql) {
      expression_.insert(0, "@troupe_text := ");
      verdict.text = verdict.text.value_or(std::string{text});
      verdict.text->replace(
        static_cast<std::size_t>(verdict.computed.data() - text.data()),
        verdict.computed.size(), " @troupe_text ");
    }
  }
  if (verdict.text)
    payload = command_payload(x.command, *verdict.text);
  return verdict.text.has_value();
}

void command_guard::take(const guard_verdict& x, const std::string& database) {
  refusal_ = x.refusal;
  sets_log_bin_ = sets_log_bin_ || x.sets_log_bin;
  for (auto call : x.calls) {
    if (call.database.empty())
      call.database = database;
    sets_log_bin_ = sets_log_bin_ || call.database == "sys"; // For its temporary tables.
    if (
      call.database.size() + call.name.size() <= 2 * procedure_name_bytes_max
      && !has_element(calls_, call))
      calls_.push_back(std::move(call));
  }
}

bool command_guard::holds_command() {
  for (; !refusal_ && judged_calls_ < calls_.size(); ++judged_calls_) {
    const auto call = calls_[judged_calls_];
    if (const auto* known = servers_.known_tables().find_procedure(call)) {
      take(*known, call.database);
      continue;
    }
    servers_.ask(
      known_tables::procedure_query(call, servers_.is_mysql()),
      [this, self = owner_.shared_from_this(), call,
       number = owner_.command_number()](const auto& rows) {
        if (!self->still_executes(number))
          return;
        if (!rows && servers_.last_error().empty() && servers_.now() < deadline_)
          return servers_.at_next_sweep([weak = std::weak_ptr{self}, number] {
            if (const auto x = weak.lock(); x && x->still_executes(number))
              x->work();
          });
        if (rows)
          servers_.known_tables().learn_procedure(call, *rows, self->session().syntax());
        else if (servers_.last_error().empty())
          refusal_ = sql_error{
            1105, "08S01",
            "No server has shown the procedure to troupe, so nothing was executed. Retry the statement"};
        else // It is missing, or troupe may not read it. Then only `judge` applies.
          ++judged_calls_;
        self->work();
      });
    return true;
  }
  if (!refusal_)
    return false;
  owner_.refuse(*std::exchange(refusal_, std::nullopt));
  return true;
}

std::optional<sql_error> command_guard::judge(const answer_end& x) const {
  const auto is_unforeseen = (runs_program_ || !calls_.empty()) && !sets_log_bin_;
  for (const auto& [name, value] : x.variables)
    if (auto why = guard_report(name, value, is_unforeseen))
      return why;
  return std::nullopt;
}

void command_guard::compute(server_connection& writer) {
  owner_.session().pin(); // The command would do that, too.
  writer.state.is_spoiled = true;
  writer.state.interrupt();
  writer.ask(
    query_payload(fmt::format(
      "SELECT LEFT(CAST(({}) AS BINARY), {}) AS code LIMIT 1",
      std::exchange(expression_, {}), servers_.config().statement_buffer.bytes)),
    answer_kind::result,
    [this, self = owner_.shared_from_this()](
      const sql_answer& answer, const std::string& bytes) {
      const auto& session = self->session();
      refusal_ = answer.outcome().failure;
      if (refusal_)
        remove_own_words(refusal_->text);
      if (const auto rows = read_sql_rows(bytes); !refusal_ && rows && !rows->empty())
        take(
          guard_sql(
            value_of(rows->front(), "code"), {session.syntax(), text_origin::fixed, false,
                                              !servers_.config().group.empty()}),
          session.database());
      self->work();
    });
}

} // namespace troupe::sql
