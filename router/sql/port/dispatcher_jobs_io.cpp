// Statements that concern all groups, or need a job of the keeper. Part of `dispatcher`.
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/port/errors.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// A change of a large table takes hours.
constexpr auto job_wait_max = duration{std::chrono::hours{24}};

sql_error no_keeper(const std::string& failure) {
  return {
    1105, "08S01",
    fmt::format(
      "The keeper of sharded databases does not answer ({}). Repeat the statement",
      failure)};
}

sql_error job_is_in_the_way() {
  return {
    1205, "HY000",
    "Another job or a move has the tables of this database; see 'sql databases' in the "
    "troupe shell. Repeat the statement later"};
}

sql_error job_may_go_on(const std::string& cause) {
  return {
    1105, "08007",
    fmt::format(
      "The job for this statement may still go on ({}); 'sql databases' in the troupe shell "
      "shows it",
      cause)};
}

/// Whether a group does not let the client in, or not at that database.
bool is_denied(const sql_error& x) {
  return x.code == 1044 || x.code == 1045 || x.code == 1130 || x.code == 1698;
}

} // namespace

// -- jobs

void dispatcher::open_job(
  job_opening x, std::function<void(std::uint64_t)> opened, outcome_step failed) {
  if (x.ticket == 0)
    x.ticket = groups_.draw_ticket();
  groups_.ask_keeper(
    x, groups_.now() + groups_.config().wait_max,
    guarded([this, x, opened = std::move(opened),
             failed = std::move(failed)](const keeper_reply& reply) {
      if (!reply.unanswered.empty())
        return failed(no_keeper(reply.unanswered));
      if (reply.failure)
        return failed(reply.failure);
      if (reply.number != 0)
        return opened(reply.number);
      if (is_interrupted_)
        return failed(sql_interrupted());
      if (groups_.now() - now_.since >= groups_.config().client_deadline)
        return failed(job_is_in_the_way());
      groups_.later(guarded([this, x, opened, failed] { open_job(x, opened, failed); }));
    }));
}

void dispatcher::finish_job(
  const std::string& database, std::uint64_t job,
  const std::function<void(const keeper_reply&)>& done) {
  groups_.ask_keeper(
    job_start{database, job}, groups_.now() + groups_.config().wait_max,
    guarded([this, x = job_wait{database, job}, done](const keeper_reply& reply) {
      if (reply.unanswered.empty())
        await_job(x, done);
      else
        done({.failure = job_may_go_on(reply.unanswered)});
    }));
}

void dispatcher::await_job(
  const job_wait& x, const std::function<void(const keeper_reply&)>& done) {
  groups_.ask_keeper(
    x, groups_.now() + groups_.config().client_deadline,
    guarded([this, x, done](const keeper_reply& reply) {
      if (!reply.unanswered.empty())
        return done({.failure = job_may_go_on(reply.unanswered)});
      // The client's next statement needs the new columns.
      if (reply.has_ended && reply.map_version <= groups_.map().version)
        return done(reply);
      if (is_interrupted_ || groups_.now() - now_.since >= job_wait_max)
        return done({.failure = job_may_go_on("the client has stopped waiting")});
      groups_.later(guarded([this, x, done] { await_job(x, done); }));
    }));
}

/// For a job without a statement.
void dispatcher::run_job(job_opening::kind what, const outcome_step& done) {
  if (groups_.map().find(plan_.name) == nullptr)
    return done(std::nullopt);
  open_job(
    {plan_.name, what},
    [this, done](std::uint64_t job) {
      finish_job(plan_.name, job, [done](const auto& reply) { done(reply.failure); });
    },
    done);
}

// Nobody waits for it. If it fails, the keeper finds the difference itself, later.
void dispatcher::repair_copies() {
  const auto deadline = groups_.now() + groups_.config().wait_max;
  for (const auto& name : transaction_.with_copies())
    groups_.ask_keeper(
      job_opening{name, job_opening::kind::copies, {}, groups_.draw_ticket()}, deadline,
      [groups = &groups_, name, deadline](const keeper_reply& reply) {
        if (reply.number != 0)
          groups->ask_keeper(job_start{name, reply.number}, deadline, [](const auto&) {});
      });
}

void dispatcher::define() {
  if (!add_target(plan_.name))
    return;
  auto settings = session().settings();
  settings.set("autocommit", "ON");
  auto opening = job_opening{
    .database = plan_.name,
    .tables = plan_.tables,
    .statement = plan_.pieces.front().text,
    .settings = settings.assignments({}).substr(1)};
  const auto tried = [this](std::uint64_t job, query_result x) {
    if (x.failure) {
      groups_.ask_keeper(
        job_start{plan_.name, job, true}, groups_.now(),
        guarded([this, why = *x.failure](const keeper_reply&) { fail(why); }));
      return;
    }
    finish_job(plan_.name, job, [this, x = std::move(x)](const keeper_reply& reply) {
      if (reply.failure)
        return fail(*reply.failure);
      auto result = x;
      result.affected = reply.affected;
      if (const auto zero = result.info.find(": 0"); zero != std::string::npos)
        result.info.replace(zero + 2, 1, std::to_string(reply.affected));
      answer(std::move(result));
    });
  };
  const auto opened = [this, tried](std::uint64_t job) {
    // No move begins during a job, but one may have ended while it waited.
    auto* at = branch_of(groups_.map().group_of(plan_.name));
    join({at != nullptr ? at : leader_}, false, [this, job, tried](const auto& why) {
      if (why)
        return tried(job, {.failure = why});
      session().use(plan_.pieces.front().schema);
      const auto result = std::make_shared<query_result>();
      run(
        {.orders = {{leader_, plan_.pieces.front().text}},
         .is_parallel = true, // So it stays in that schema.
         .is_of_client = true,
         .take =
           [result](std::size_t, query_result x) {
             *result = std::move(x);
             return result->failure;
           }},
        [this, job, tried, result](const std::optional<sql_error>& failure) {
          session().use(
            groups_.places().has(leader_->group(), database_) ? database_ : "");
          result->failure = failure;
          tried(job, *result);
        });
    });
  };
  open_job(std::move(opening), opened, [this](const auto& why) { fail(*why); });
}

// -- databases and accounts

/// @param groups those that are left to try, if no group has the database.
void dispatcher::create_database(std::vector<std::string> groups) {
  if (groups.empty()) {
    if (!std::exchange(now_.has_listed, true))
      return groups_.list_schemas(guarded([this] { route(); }));
    if (!add_target(plan_.name))
      return;
    if (targets_.back().branch == nullptr)
      groups = groups_.places().emptiest();
    else
      groups = {targets_.back().branch->group()};
  }
  auto* at = groups.empty() ? &home() : branch_of(groups.front());
  targets_.back().branch = at;
  const auto created = [this, groups](const query_result& x) {
    // A new group has no accounts yet.
    if (x.failure && is_denied(*x.failure) && groups.size() > 1)
      return create_database({groups.begin() + 1, groups.end()});
    if (x.failure)
      return fail(*x.failure);
    const auto finish = guarded([this, x] { answer(x); });
    if (x.warnings == 0)
      return groups_.list_schemas(finish);
    gather_warnings(*leader_, [this, finish] { groups_.list_schemas(finish); });
  };
  join({at}, false, [this, at, created](const std::optional<sql_error>& why) {
    if (why)
      created({.failure = why});
    else
      ask(*at, own_text(), created);
  });
}

void dispatcher::drop_database() {
  if (!add_target(plan_.name))
    return;
  auto*& at = targets_.back().branch;
  at = at != nullptr ? at : &home();
  if (!admits_targets())
    return;
  const auto dropped = [this](const query_result& x) {
    if (x.failure)
      return fail(*x.failure);
    if (database_ == plan_.name)
      database_.clear();
    const auto finish = [this, x] {
      run_job(job_opening::kind::drop, [this, x](const std::optional<sql_error>& why) {
        if (why)
          return fail(*why);
        groups_.list_schemas(guarded([this, x] { answer(x); }));
      });
    };
    if (x.warnings == 0)
      finish();
    else
      gather_warnings(*leader_, finish);
  };
  join({at}, false, [this, dropped](const std::optional<sql_error>& why) {
    if (why)
      fail(*why);
    else
      ask(*leader_, own_text(), dropped);
  });
}

void dispatcher::show_databases() {
  auto each = batch{};
  auto groups = std::vector<std::string>{};
  for (const auto& x : groups_.all()) {
    each.orders.push_back({branch_of(x.first), std::string{own_text()}});
    groups.push_back(x.first);
  }
  const auto all = std::make_shared<query_result>();
  each.take
    = [this, all, groups](std::size_t i, query_result x) -> std::optional<sql_error> {
    if (x.failure && is_denied(*x.failure))
      all->failure = x.failure;
    else if (x.failure)
      return x.failure;
    else
      all->columns = std::move(x.columns);
    for (auto& row : x.rows)
      if (groups_.places().shows(groups[i], row.front().value_or("")))
        all->rows.push_back(std::move(row));
    return std::nullopt;
  };
  run(std::move(each), [this, all](const std::optional<sql_error>& why) {
    end_reading(why || !all->columns.empty() ? why : all->failure, [this, all] {
      std::ranges::sort(all->rows);
      all->rows.erase(std::unique(all->rows.begin(), all->rows.end()), all->rows.end());
      all->failure.reset();
      last_.found_rows = all->rows.size();
      answer(std::move(*all));
    });
  });
}

// The group of the database decides, because only it has the tables that a right may name.
void dispatcher::change_accounts() {
  const auto group = groups_.places().find(plan_.name).group;
  auto* first = group && !plan_.name.empty() ? branch_of(*group) : nullptr;
  auto all = std::vector{first != nullptr ? first : branches_.front().get()};
  for (const auto& x : groups_.all())
    if (x.first != all.front()->group())
      all.push_back(branch_of(x.first));
  auto each = batch{.is_of_client = true};
  for (auto* x : all) {
    if (x->role != role_)
      each.orders.push_back({x, role_});
    each.orders.push_back({x, std::string{own_text()}});
  }
  const auto result = std::make_shared<std::optional<query_result>>();
  each.take = [this, result, orders = each.orders](std::size_t i, query_result x) {
    auto why = std::optional<sql_error>{};
    if (!*result && (x.failure || orders[i].text != role_)) {
      why = x.failure;
      *result = std::move(x);
    } else if (
      x.failure && !is_sql_nothing_to_change(*x.failure) && !(*result)->failure) {
      x.failure->text = fmt::format(
        "The statement was executed in the group '{}', but not in '{}': {}",
        orders.front().branch->group(), orders[i].branch->group(), x.failure->text);
      (*result)->failure = std::move(x.failure);
    }
    return why;
  };
  run(std::move(each), [this, result](const std::optional<sql_error>& refusal) {
    if (refusal)
      return fail(*refusal);
    now_.warnings.rows.resize(
      std::min<std::size_t>(now_.warnings.rows.size(), (*result)->warnings));
    run_job(job_opening::kind::rights, [this, result](const auto& why) {
      if (why || (*result)->failure)
        fail(why ? *why : *(*result)->failure);
      else
        answer(**result);
    });
  });
}

} // namespace troupe::sql
