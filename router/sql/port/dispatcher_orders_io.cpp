// Executes statements whose answers the client does not get. Part of `dispatcher`.
#include "actors/base/text.hpp"
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>

#include <fmt/format.h>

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

struct dispatcher::batch_run {
  batch what;
  outcome_step done;
  std::size_t chains = 0; // That have not ended.
  std::size_t bytes = 0;
  std::optional<sql_error> failure{};
};

/// Waits until the sessions know what their last commands have changed.
void dispatcher::settle(step then) {
  for (const auto& x : branches_)
    if (x->executor().has_chores())
      return x->executor().after_chores(
        guarded([this, then = std::move(then)] { settle(then); }));
  then();
}

/// Gives a branch the client's settings and database, and makes it the leader.
void dispatcher::enter(sql::branch& x, step then) {
  if (&x != leader_) {
    if (x.executor().has_chores() || leader_->executor().has_chores())
      return settle([this, &x, then = std::move(then)] { enter(x, then); });
    x.session().follow(session());
    leader_ = &x;
  }
  // Elsewhere, a statement names the databases of its tables.
  if (
    x.session().database() != database_
    && (database_.empty() || groups_.places().has(x.group(), database_)))
    x.session().use(database_);
  then();
}

void dispatcher::ask(sql::branch& x, std::string_view text, result_step done) {
  enter(x, [this, &x, payload = query_payload(text), done = std::move(done)] {
    last_at_ = nullptr;
    x.ask(payload, own_answer_max, [done](const std::optional<std::string>& bytes) {
      done(result_in(bytes, own_answer_max));
    });
  });
}

/// Lets a server check a statement without executing it.
void dispatcher::ask_to_prepare(
  sql::branch& x, std::string_view text, outcome_step done) {
  const auto close
    = [&x, done = std::move(done)](const std::optional<std::string>& bytes) {
        if (!bytes || bytes->size() < sql_header_bytes + 5)
          return done(sql_too_long());
        if ((*bytes)[sql_header_bytes] == '\xff')
          return done(read_sql_error(bytes->substr(sql_header_bytes)));
        x.ask(
          static_cast<char>(command::close_statement)
            + bytes->substr(sql_header_bytes + 1, 4),
          0, [done](const auto&) { done(std::nullopt); });
      };
  enter(
    x,
    [this, &x, close, payload = static_cast<char>(command::prepare) + std::string{text}] {
      last_at_ = nullptr;
      x.ask(payload, own_answer_max, close);
    });
}

/// Asked between the pieces of a statement, because a server limits only the time of each.
std::optional<sql_error> dispatcher::reason_to_stop() const {
  if (is_interrupted_)
    return sql_interrupted();
  if (plan_.time_max.count() > 0 && groups_.now() - now_.since > plan_.time_max)
    return out_of_time(session().syntax().is_mysql);
  return std::nullopt;
}

void dispatcher::run(batch x, outcome_step done) {
  auto firsts = std::vector<std::size_t>{};
  for (std::size_t i = 0; i < x.orders.size(); ++i) {
    const auto is_new = std::ranges::none_of(firsts, [&x, i](std::size_t k) {
      return x.orders[k].branch == x.orders[i].branch;
    });
    if (i == 0 || (x.is_parallel && is_new))
      firsts.push_back(i);
  }
  if (firsts.empty())
    return done(std::nullopt);
  last_at_ = nullptr;
  const auto all = std::make_shared<batch_run>(
    batch_run{std::move(x), std::move(done), firsts.size()});
  for (const auto i : firsts)
    run_next(all, i);
}

/// @pre the branches of a parallel batch have been entered.
void dispatcher::run_next(const std::shared_ptr<batch_run>& all, std::size_t from) {
  const auto& orders = all->what.orders;
  while (all->what.skips && from < orders.size() && all->what.skips(from))
    ++from;
  if (all->what.is_of_client && from < orders.size() && !all->failure)
    all->failure = reason_to_stop();
  if (from == orders.size() || all->failure) {
    if (--all->chains == 0)
      all->done(all->failure);
    return;
  }
  auto* at = orders[from].branch;
  auto next = from + 1;
  while (all->what.is_parallel && next < orders.size() && orders[next].branch != at)
    ++next;
  const auto take = [this, all, at, from, next](std::optional<std::string> bytes) {
    all->bytes += bytes ? bytes->size() : 0;
    if (all->bytes > all->what.bytes_max)
      bytes.reset();
    auto x = result_in(bytes, groups_.config().merge_max.bytes);
    if (!x.failure)
      note_joined(*at);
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
      query_payload(all->what.orders[from].text),
      all->what.bytes_max - std::min(all->bytes, all->what.bytes_max), take,
      all->what.is_of_client);
  };
  if (all->what.is_parallel)
    send();
  else
    enter(*at, send);
}

/// The next piece would remove those of the last one.
void dispatcher::gather_warnings(sql::branch& at, step then) {
  const auto count = now_.warnings.rows.size();
  if (count >= warnings_max)
    return then();
  at.ask(
    query_payload("SHOW WARNINGS"), own_answer_max,
    [this, then = std::move(then)](const std::optional<std::string>& bytes) {
      auto x = result_in(bytes, own_answer_max);
      auto& all = now_.warnings;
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

/// Finds the value of LAST_INSERT_ID(): the newest one that troupe or a server has generated.
void dispatcher::find_insert_id(
  std::size_t from, std::function<void(std::uint64_t)> done) {
  while (from < branches_.size() && branches_[from]->ids.newest() <= insert_id_stamp_)
    ++from;
  if (from == branches_.size())
    return done(insert_id_);
  auto* at = branches_[from].get();
  ask(
    *at, "SELECT LAST_INSERT_ID() LIMIT 1",
    [this, at, from, done = std::move(done)](const query_result& x) {
      if (x.failure)
        return fail(*x.failure);
      const auto text = x.rows.empty() ? std::string{} : x.rows[0][0].value_or("");
      const auto value = parse_number<std::uint64_t>(text).value_or(0);
      const auto stamp = at->ids.stamp_of(value);
      at->ids.add(value, stamp); // So a later CALL is not taken for its cause.
      if (stamp > insert_id_stamp_) {
        insert_id_ = value;
        insert_id_stamp_ = stamp;
      }
      find_insert_id(from + 1, done);
    });
}

/// Gives that value to a branch, for a statement that may read or change it.
void dispatcher::give_insert_id(sql::branch& to, const step& then) {
  find_insert_id(0, [this, &to, then](std::uint64_t id) {
    ask(
      to, "DO LAST_INSERT_ID(" + std::to_string(id) + ")",
      [this, &to, then, id](const query_result& x) {
        to.ids.add(id, insert_id_stamp_);
        if (x.failure)
          return fail(*x.failure);
        then();
      });
  });
}

} // namespace troupe::sql
