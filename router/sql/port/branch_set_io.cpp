#include "router/sql/port/branch_set_io.hpp"

#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql {

namespace {

// As a server keeps by default.
constexpr std::size_t warnings_max = 64;

constexpr std::size_t own_answer_max = std::size_t{16} << 20;

query_result result_in(const std::optional<std::string>& bytes, std::size_t bytes_max) {
  if (!bytes)
    return {.failure = merge_too_large(bytes_max)};
  return read_sql_result(*bytes).value_or(query_result{
    .failure = sql_error{1105, "HY000", "The answer of a server is malformed"}});
}

/// Whether the server that has given this error still has the client's connection.
bool is_of_server(const sql_error& x) {
  return !x.state.starts_with("08") && x.state != "40001" && x.code != 1235;
}

} // namespace

branch_set::branch_set(dispatcher& owner, servers& first, login_info login)
    : dispatcher_component{owner}, login_{std::move(login)} {
  all_.push_back(std::make_unique<branch>(
    owner, *owner.client(), first, std::string{groups_.name_of(first)}, login_));
  leader_ = all_.front().get();
  login_.start.database.clear(); // Other groups may lack it.
}

struct branch_set::batch_run {
  batch what;
  outcome_step done;
  std::size_t chains = 0; // That have not ended.
  std::size_t bytes = 0;
  std::optional<sql_error> failure{};
};

branch* branch_set::branch_of(std::string_view group) {
  for (const auto& x : all_)
    if (x->group() == group)
      return x.get();
  auto* found = groups_.find(group);
  if (found == nullptr)
    return nullptr;
  all_.push_back(std::make_unique<branch>(
    owner_, *owner_.client(), *found, std::string{group}, login_));
  return all_.back().get();
}

branch& branch_set::home() {
  const auto group
    = database.empty() ? std::nullopt : groups_.places().find(database).group;
  auto* found = group ? branch_of(*group) : home_;
  home_ = found != nullptr ? found : all_.front().get();
  return *home_;
}

bool branch_set::has_table_locks() const {
  return std::ranges::any_of(
    all_, [](const auto& x) { return x->session().has_table_locks(); });
}

void branch_set::lead_from_home() {
  auto& kept = home();
  kept.session().follow(session());
  kept.session().use(database);
  leader_ = &kept;
}

void branch_set::keep_only_leader() {
  std::erase_if(all_, [this](const auto& x) {
    if (x.get() != leader_)
      x->executor().leave();
    return x.get() != leader_;
  });
  leader_->ids = {};
  home_ = nullptr;
}

// -- statements whose answers the client does not get

void branch_set::settle(step then) {
  for (const auto& x : all_)
    if (x->executor().has_chores())
      return x->executor().after_chores(
        owner_.guarded([this, then = std::move(then)] { settle(then); }));
  then();
}

void branch_set::enter(branch& x, step then) {
  if (&x != leader_) {
    if (x.executor().has_chores() || leader_->executor().has_chores())
      return settle([this, &x, then = std::move(then)] { enter(x, then); });
    x.session().follow(session());
    leader_ = &x;
  }
  // Elsewhere, a statement names the databases of its tables.
  if (
    x.session().database() != database
    && (database.empty() || groups_.places().has(x.group(), database)))
    x.session().use(database);
  then();
}

void branch_set::ask(branch& x, std::string_view text, result_step done) {
  enter(x, [this, &x, payload = query_payload(text), done = std::move(done)] {
    last_at = nullptr;
    x.ask(payload, own_answer_max, [done](const std::optional<std::string>& bytes) {
      done(result_in(bytes, own_answer_max));
    });
  });
}

void branch_set::ask_to_prepare(branch& x, std::string_view text, outcome_step done) {
  const auto close
    = [&x, done = std::move(done)](const std::optional<std::string>& bytes) {
        if (!bytes || bytes->size() < sql_header_bytes + 5)
          return done(statement_too_long());
        if ((*bytes)[sql_header_bytes] == '\xff')
          return done(read_sql_error(bytes->substr(sql_header_bytes)));
        x.ask(
          static_cast<char>(command::close_statement)
            + bytes->substr(sql_header_bytes + 1, 4),
          0, [done](const auto&) { done(std::nullopt); });
      };
  enter(x, [this, &x, close, payload = command_payload(command::prepare, text)] {
    last_at = nullptr;
    x.ask(payload, own_answer_max, close);
  });
}

std::optional<sql_error> branch_set::reason_to_stop() const {
  if (command_.is_interrupted)
    return query_interrupted();
  if (plan_.time_max.count() > 0 && groups_.now() - current_.since > plan_.time_max)
    return out_of_time(session().syntax().is_mysql);
  return std::nullopt;
}

void branch_set::run(batch x, outcome_step done) {
  auto firsts = std::vector<std::size_t>{};
  for (std::size_t i = 0; i < x.queries.size(); ++i) {
    const auto is_new = std::ranges::none_of(firsts, [&x, i](std::size_t k) {
      return x.queries[k].branch == x.queries[i].branch;
    });
    if (i == 0 || (x.is_parallel && is_new))
      firsts.push_back(i);
  }
  if (firsts.empty())
    return done(std::nullopt);
  last_at = nullptr;
  const auto all = std::make_shared<batch_run>(
    batch_run{std::move(x), std::move(done), firsts.size()});
  for (const auto i : firsts)
    run_next(all, i);
}

/// @pre the branches of a parallel batch have been entered.
void branch_set::run_next(const std::shared_ptr<batch_run>& all, std::size_t from) {
  const auto& queries = all->what.queries;
  while (all->what.skips && from < queries.size() && all->what.skips(from))
    ++from;
  if (all->what.is_of_client && from < queries.size() && !all->failure)
    all->failure = reason_to_stop();
  if (from == queries.size() || all->failure) {
    if (--all->chains == 0)
      all->done(all->failure);
    return;
  }
  auto* at = queries[from].branch;
  auto next = from + 1;
  while (all->what.is_parallel && next < queries.size() && queries[next].branch != at)
    ++next;
  const auto take = [this, all, at, from, next](std::optional<std::string> bytes) {
    all->bytes += bytes ? bytes->size() : 0;
    if (all->bytes > all->what.bytes_max)
      bytes.reset();
    auto x = result_in(bytes, groups_.config().merge_max.bytes);
    if (!x.failure)
      coordinator_.note_joined(*at);
    const auto has_warnings = x.failure ? is_of_server(*x.failure) : x.warnings > 0;
    if (!all->failure)
      all->failure = all->what.take ? all->what.take(from, std::move(x)) : x.failure;
    if (has_warnings && all->what.is_of_client)
      gather_warnings(*at, [this, all, next] { run_next(all, next); });
    else
      run_next(all, next);
  };
  const auto send = [all, at, from, take] {
    at->ask(
      query_payload(all->what.queries[from].text),
      all->what.bytes_max - std::min(all->bytes, all->what.bytes_max), take,
      all->what.is_of_client);
  };
  if (all->what.is_parallel)
    send();
  else
    enter(*at, send);
}

void branch_set::gather_warnings(branch& at, step then) {
  const auto count = current_.warnings.rows.size();
  if (count >= warnings_max)
    return then();
  at.ask(
    query_payload("SHOW WARNINGS"), own_answer_max,
    [this, then = std::move(then)](const std::optional<std::string>& bytes) {
      auto x = result_in(bytes, own_answer_max);
      auto& all = current_.warnings;
      if (!x.columns.empty())
        all.columns = std::move(x.columns);
      for (auto& row : x.rows) {
        if (row.back())
          row.back() = without_slots(*row.back(), plan_.name);
        if (all.rows.size() < warnings_max)
          all.rows.push_back(std::move(row));
      }
      then();
    });
}

} // namespace troupe::sql
