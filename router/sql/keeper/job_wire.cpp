#include "router/sql/keeper/job.hpp"
#include "router/sql/keeper/keeper.pb.h"
#include "router/sql/port/keeper_wire.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::sql {

std::uint64_t table_job::last_number() const {
  auto result = number;
  for (const auto& x : outcomes)
    result = std::max(result, x.job);
  return result;
}

std::uint64_t table_job::attempt_number() const {
  const auto has_ended_before = std::ranges::any_of(
    outcomes, [this](const job_outcome& x) { return x.job >= number; });
  return has_ended_before ? last_number() + 1 : number;
}

void table_job::add_outcome(job_outcome x) {
  constexpr auto count_max = std::size_t{16};
  constexpr auto text_bytes_max = std::size_t{512}; // Clients cut a longer one.
  if (x.failure && x.failure->text.size() > text_bytes_max)
    x.failure->text.resize(text_bytes_max);
  std::erase_if(outcomes, [&x](const job_outcome& y) { return y.job == x.job; });
  if (outcomes.size() >= count_max)
    outcomes.erase(outcomes.begin());
  outcomes.push_back(std::move(x));
}

std::string_view to_string(table_job::kind x) {
  constexpr auto names = std::array<std::string_view, 7>{
    "define", "rights", "copies", "drop", "shard", "table", "unshard"};
  return names.at(static_cast<std::size_t>(x));
}

std::string_view to_string(table_job::state x) {
  constexpr auto names
    = std::array<std::string_view, 5>{"ended", "open", "open", "running", "stopped"};
  return names.at(static_cast<std::size_t>(x));
}

table_job read_job(std::string_view value) {
  auto x = v1::JobRecord{};
  if (
    !x.ParseFromArray(value.data(), static_cast<int>(value.size()))
    || x.kind() > static_cast<std::uint32_t>(table_job::kind::unshard)
    || x.state() > static_cast<std::uint32_t>(table_job::state::stopped)
    || !v1::TableLayout::Kind_IsValid(x.layout().kind()))
    fail_task(ec::malformed, "the job of a SQL database cannot be read");
  auto result = table_job{
    .number = x.number(),
    .what = static_cast<table_job::kind>(x.kind()),
    .phase = static_cast<table_job::state>(x.state()),
    .ticket = x.ticket(),
    .keeper = x.keeper(),
    .time_us = x.time_us(),
    .opened_us = x.opened_us(),
    .tables = {x.tables().begin(), x.tables().end()},
    .statement = x.statement(),
    .settings = x.settings(),
    .model = x.model(),
    .after = x.after(),
    .done = {x.done().begin(), x.done().end()},
    .must_be_empty = {x.must_be_empty().begin(), x.must_be_empty().end()},
    .affected = x.affected(),
    .failure = sql_failure_in(x),
    .remedy = x.remedy(),
    .remedy_settings = x.remedy_settings(),
    .group = x.group()};
  for (const auto& each : x.before())
    result.before.emplace(each.first, each.second);
  if (x.has_layout())
    result.layout = table_layout{
      static_cast<table_layout::kind>(x.layout().kind()), x.layout().key(),
      x.layout().schema()};
  for (const auto& each : x.outcomes())
    result.outcomes.push_back(
      {each.job(), sql_failure_in(each), each.map_version(), each.affected()});
  return result;
}

std::string print_job(const table_job& x) {
  auto to = v1::JobRecord{};
  to.set_number(x.number);
  to.set_kind(static_cast<std::uint32_t>(x.what));
  to.set_state(static_cast<std::uint32_t>(x.phase));
  to.set_ticket(x.ticket);
  to.set_keeper(x.keeper);
  to.set_time_us(x.time_us);
  to.set_opened_us(x.opened_us);
  to.mutable_tables()->Assign(x.tables.begin(), x.tables.end());
  to.set_statement(x.statement);
  to.set_settings(x.settings);
  to.set_model(x.model);
  to.set_after(x.after);
  for (const auto& each : x.before)
    (*to.mutable_before())[each.first] = each.second;
  to.mutable_done()->Assign(x.done.begin(), x.done.end());
  to.mutable_must_be_empty()->Assign(x.must_be_empty.begin(), x.must_be_empty.end());
  to.set_affected(x.affected);
  put_sql_failure(x.failure, to);
  to.set_remedy(x.remedy);
  to.set_remedy_settings(x.remedy_settings);
  to.set_group(x.group);
  if (x.layout) {
    auto& layout = *to.mutable_layout();
    layout.set_kind(static_cast<v1::TableLayout::Kind>(x.layout->what));
    layout.set_key(x.layout->key);
    layout.set_schema(x.layout->schema);
  }
  for (const auto& each : x.outcomes) {
    auto& outcome = *to.add_outcomes();
    outcome.set_job(each.job);
    put_sql_failure(each.failure, outcome);
    outcome.set_map_version(each.map_version);
    outcome.set_affected(each.affected);
  }
  return to.SerializeAsString();
}

} // namespace troupe::sql
