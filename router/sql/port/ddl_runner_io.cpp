#include "router/sql/port/ddl_runner_io.hpp"

#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/port/errors.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// A change of a large table takes hours.
constexpr auto job_wait_max = duration{std::chrono::hours{24}};

sql_error no_keeper(const std::string& failure) {
  return {
    1105, "08S01",
    fmt::format(
      "The keeper of sharded databases does not answer ({}). Retry the statement",
      failure)};
}

sql_error job_is_in_the_way() {
  return {
    1205, "HY000",
    "Another job or a move has the tables of this database; see 'sql databases' in the "
    "troupe shell. Retry the statement later"};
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

void ddl_runner::open_job(
  job_opening x, std::function<void(std::uint64_t)> opened, outcome_step failed) {
  if (x.ticket == 0)
    x.ticket = groups_.draw_ticket();
  groups_.ask_keeper(
    x, groups_.now() + groups_.config().wait_max,
    owner_.guarded([this, x, opened = std::move(opened),
                    failed = std::move(failed)](const keeper_reply& reply) {
      if (!reply.unanswered.empty())
        return failed(no_keeper(reply.unanswered));
      if (reply.failure)
        return failed(reply.failure);
      if (reply.number != 0)
        return opened(reply.number);
      if (command_.is_interrupted)
        return failed(query_interrupted());
      if (groups_.now() - current_.since >= groups_.config().client_deadline)
        return failed(job_is_in_the_way());
      groups_.later(
        owner_.guarded([this, x, opened, failed] { open_job(x, opened, failed); }));
    }));
}

void ddl_runner::finish_job(
  const std::string& database, std::uint64_t job,
  const std::function<void(const keeper_reply&)>& done) {
  groups_.ask_keeper(
    job_start{database, job}, groups_.now() + groups_.config().wait_max,
    owner_.guarded([this, x = job_wait{database, job}, done](const keeper_reply& reply) {
      if (reply.unanswered.empty())
        await_job(x, done);
      else
        done({.failure = job_may_go_on(reply.unanswered)});
    }));
}

void ddl_runner::await_job(
  const job_wait& x, const std::function<void(const keeper_reply&)>& done) {
  groups_.ask_keeper(
    x, groups_.now() + groups_.config().client_deadline,
    owner_.guarded([this, x, done](const keeper_reply& reply) {
      if (!reply.unanswered.empty())
        return done({.failure = job_may_go_on(reply.unanswered)});
      // The client's next statement needs the new columns.
      if (reply.has_ended && reply.map_version <= groups_.map().version)
        return done(reply);
      if (command_.is_interrupted || groups_.now() - current_.since >= job_wait_max)
        return done({.failure = job_may_go_on("the client has stopped waiting")});
      groups_.later(owner_.guarded([this, x, done] { await_job(x, done); }));
    }));
}

/// For a job without a statement.
void ddl_runner::run_job(job_opening::kind what, const outcome_step& done) {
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
void ddl_runner::repair_copies() {
  const auto deadline = groups_.now() + groups_.config().wait_max;
  for (const auto& name : coordinator_.state().with_copies())
    groups_.ask_keeper(
      job_opening{name, job_opening::kind::copies, {}, groups_.draw_ticket()}, deadline,
      [groups = &groups_, name, deadline](const keeper_reply& reply) {
        if (reply.number != 0)
          groups->ask_keeper(job_start{name, reply.number}, deadline, [](const auto&) {});
      });
}

void ddl_runner::define() {
  if (!router_.add_target(plan_.name))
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
        owner_.guarded([this, why = *x.failure](const keeper_reply&) { fail(why); }));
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
    auto* at = branches_.branch_of(groups_.map().group_of(plan_.name));
    coordinator_.join(
      {at != nullptr ? at : branches_.leader()}, false,
      [this, job, tried](const auto& why) {
        if (why)
          return tried(job, {.failure = why});
        session().use(plan_.pieces.front().schema);
        const auto result = std::make_shared<query_result>();
        branches_.run(
          {.queries = {{branches_.leader(), plan_.pieces.front().text}},
           .is_parallel = true, // So it stays in that schema.
           .is_of_client = true,
           .take =
             [result](std::size_t, query_result x) {
               *result = std::move(x);
               return result->failure;
             }},
          [this, job, tried, result](const std::optional<sql_error>& failure) {
            session().use(
              groups_.places().has(branches_.leader()->group(), branches_.database)
                ? branches_.database
                : "");
            result->failure = failure;
            tried(job, *result);
          });
      });
  };
  open_job(std::move(opening), opened, [this](const auto& why) { fail(*why); });
}

// -- databases and accounts

void ddl_runner::create_database(std::vector<std::string> groups) {
  if (groups.empty()) {
    if (!std::exchange(current_.has_listed, true))
      return groups_.list_schemas(owner_.guarded([this] { route(); }));
    if (!router_.add_target(plan_.name))
      return;
    if (targets_.back().branch == nullptr)
      groups = groups_.places().emptiest();
    else
      groups = {targets_.back().branch->group()};
  }
  auto* at = groups.empty() ? &branches_.home() : branches_.branch_of(groups.front());
  targets_.back().branch = at;
  const auto created = [this, groups](const query_result& x) {
    // A new group has no accounts yet.
    if (x.failure && is_denied(*x.failure) && groups.size() > 1)
      return create_database({groups.begin() + 1, groups.end()});
    if (x.failure)
      return fail(*x.failure);
    const auto finish = owner_.guarded([this, x] { answer(x); });
    if (x.warnings == 0)
      return groups_.list_schemas(finish);
    branches_.gather_warnings(
      *branches_.leader(), [this, finish] { groups_.list_schemas(finish); });
  };
  coordinator_.join(
    {at}, false, [this, at, created](const std::optional<sql_error>& why) {
      if (why)
        created({.failure = why});
      else
        branches_.ask(*at, own_text(), created);
    });
}

void ddl_runner::drop_database() {
  if (!router_.add_target(plan_.name))
    return;
  auto*& at = targets_.back().branch;
  at = at != nullptr ? at : &branches_.home();
  if (!router_.admits_targets())
    return;
  const auto dropped = [this](const query_result& x) {
    if (x.failure)
      return fail(*x.failure);
    if (branches_.database == plan_.name)
      branches_.database.clear();
    const auto finish = [this, x] {
      run_job(job_opening::kind::drop, or_fail([this, x] {
                groups_.list_schemas(owner_.guarded([this, x] { answer(x); }));
              }));
    };
    if (x.warnings == 0)
      finish();
    else
      branches_.gather_warnings(*branches_.leader(), finish);
  };
  coordinator_.join_or_fail({at}, false, [this, dropped] {
    branches_.ask(*branches_.leader(), own_text(), dropped);
  });
}

void ddl_runner::show_databases() {
  auto each = batch{};
  auto groups = std::vector<std::string>{};
  for (const auto& x : groups_.all()) {
    each.queries.push_back({branches_.branch_of(x.first), std::string{own_text()}});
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
  branches_.run(std::move(each), [this, all](const std::optional<sql_error>& why) {
    router_.end_reading(why || !all->columns.empty() ? why : all->failure, [this, all] {
      std::ranges::sort(all->rows);
      all->rows.erase(std::unique(all->rows.begin(), all->rows.end()), all->rows.end());
      all->failure.reset();
      branches_.last.found_rows = all->rows.size();
      answer(std::move(*all));
    });
  });
}

// The group of the database decides, because only it has the tables that a right may name.
void ddl_runner::change_accounts() {
  const auto group = groups_.places().find(plan_.name).group;
  auto* first = group && !plan_.name.empty() ? branches_.branch_of(*group) : nullptr;
  auto all = std::vector{first != nullptr ? first : branches_.all().front().get()};
  for (const auto& x : groups_.all())
    if (x.first != all.front()->group())
      all.push_back(branches_.branch_of(x.first));
  auto each = batch{.is_of_client = true};
  for (auto* x : all) {
    if (x->role != branches_.role)
      each.queries.push_back({x, branches_.role});
    each.queries.push_back({x, std::string{own_text()}});
  }
  const auto result = std::make_shared<std::optional<query_result>>();
  each.take = [this, result, queries = each.queries](std::size_t i, query_result x) {
    auto why = std::optional<sql_error>{};
    if (!*result && (x.failure || queries[i].text != branches_.role)) {
      why = x.failure;
      *result = std::move(x);
    } else if (x.failure && !is_nothing_to_change(*x.failure) && !(*result)->failure) {
      x.failure->text = fmt::format(
        "The statement was executed in the group '{}', but not in '{}': {}",
        queries.front().branch->group(), queries[i].branch->group(), x.failure->text);
      (*result)->failure = std::move(x.failure);
    }
    return why;
  };
  branches_.run_or_fail(std::move(each), [this, result] {
    current_.warnings.rows.resize(
      std::min<std::size_t>(current_.warnings.rows.size(), (*result)->warnings));
    run_job(job_opening::kind::rights, [this, result](const auto& why) {
      if (why || (*result)->failure)
        fail(why ? *why : *(*result)->failure);
      else
        answer(**result);
    });
  });
}

} // namespace troupe::sql
