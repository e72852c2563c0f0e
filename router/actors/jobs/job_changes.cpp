#include "router/actors/jobs/job_changes.hpp"

#include "actors/base/text.hpp"
#include "registry/entries.hpp"
#include "router/http/webhook_url.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

namespace troupe::jobs {

namespace {

using storage::space;

// Longer than a failover.
constexpr auto row_deadline = duration{std::chrono::seconds{10}};

// The master writes the row as well, twice for each run.
constexpr auto change_attempts = 20;

void try_change(
  const row_tools& by, const std::string& name, const job_change& change, int attempts,
  const std::function<void(expected<job>)>& done) {
  fetch_row(by, name, [=](const expected<std::optional<job_row>>& found) {
    if (!found)
      return done(found.error());
    auto present = *found ? decode_job((*found)->bytes) : std::nullopt;
    if (*found && !present)
      return done(fail(
        ec::version_mismatch, "a newer version of troupe has written the job '" + name
                                + "'; ask a newer node"));
    if (present && present->removed)
      present.reset();
    const auto next = change(present);
    if (!next)
      return done(next.error());
    if (next->what == present)
      return done(next->what);
    auto version = std::optional<std::uint64_t>{};
    if (*found)
      version = (*found)->version;
    by.write(
      write_of(name, version, encode(next->what), next->expires),
      [=, what = next->what](const expected<router::data_reply>& reply) {
        if (!reply)
          done(reply.error());
        else if (reply->reply == router::write_done)
          done(what);
        else if (attempts > 1)
          try_change(by, name, change, attempts - 1, done);
        else
          done(fail(ec::busy, "others change the job '" + name + "'; try again"));
      });
  });
}

using namespace std::chrono_literals;

constexpr auto name_bytes_max = std::size_t{64} << 10U;
constexpr auto web_name_bytes_max = std::size_t{200};
constexpr auto content_bytes_max = std::size_t{64} << 10U;
constexpr auto urls_max = std::size_t{100};
constexpr auto retries_max = 1'000U;
constexpr auto asked_max = std::size_t{100};

// The master of the shard learns of the removal from the row.
constexpr auto removed_retention = duration{1min};

error wrong(std::string what) { return fail(ec::invalid_argument, std::move(what)); }

error none() { return fail(ec::not_found, "there is no such job; 'jobs' lists them"); }

// Web servers get the name in a field of the request.
error check_web_name(const std::string& x) {
  const auto is_control
    = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; };
  if (x.size() > web_name_bytes_max || std::ranges::any_of(x, is_control))
    return wrong(
      "the name of a job that sends HTTP requests has at most 200 bytes, and no control "
      "characters");
  return {};
}

error check_target(const job_spec& x) {
  if (x.action == job_action::call || x.action == job_action::message) {
    if (x.method.empty())
      return wrong("name a service and its method, such as mall.Inventory Restock");
    const auto service = registry::parse_service_name(x.service);
    return service ? error{} : service.error();
  }
  if (x.urls.empty() || x.urls.size() > urls_max)
    return wrong("name 1 to 100 URLs, such as http://10.0.0.1:8080/clean");
  for (const auto& each : x.urls)
    if (const auto url = router::webhook_url::parse(each); !url)
      return url.error();
  return {};
}

/// Whether another run has this due time, and so the same id. The clocks of nodes differ.
bool is_taken(const job& x, wall_point due) {
  const auto is_in_step
    = x.spec.every >= 1s && (due - x.spec.at) % x.spec.every == duration::zero();
  return is_in_step || due == x.next
         || std::ranges::count(x.running, due, &job_run::due) > 0
         || std::ranges::count(x.history, due, &job_run::due) > 0;
}

bool repeats_as_before(const job_spec& before, job_spec now) {
  now.at = before.at; // An interval goes on from its first beginning.
  return now == before && (!now.cron.empty() || now.every > duration::zero());
}

} // namespace

void fetch_row(const row_tools& by, const std::string& name, row_receiver done) {
  auto request = router::data_read_request{};
  request.in = storage::key_slot(name);
  request.keys = {job_key(name)};
  request.what = storage::row_fetch{space::outbox};
  request.time_left = row_deadline;
  by.read(
    std::move(request),
    [name, done = std::move(done)](const expected<router::data_reply>& reply) {
      if (!reply)
        return done(reply.error());
      auto rows = storage::decode_rows(reply->reply);
      if (!rows)
        done(std::move(rows.error()));
      else if (auto& row = rows->front())
        done(std::optional{job_row{name, std::move(row->bytes), row->version}});
      else
        done(std::optional<job_row>{});
    });
}

router::data_write_request write_of(
  const std::string& name, std::optional<std::uint64_t> version, std::string bytes,
  std::optional<wall_point> expires) {
  const auto expire_at_ms = expires ? storage::to_wall_ms(*expires) : 0;
  auto what = storage::conditional_write{
    {{job_key(name), storage::is_absent{}, space::outbox}},
    {{job_key(name), storage::row{0, 0, expire_at_ms, std::move(bytes)}, space::outbox}},
    std::string{router::write_done},
    std::string{router::write_refused}};
  if (version)
    what.when.front().what = storage::has_version{*version};
  auto result = router::data_write_request{};
  result.in = storage::key_slot(name);
  result.what = std::move(what);
  result.time_left = row_deadline;
  return result;
}

void change_row(
  const row_tools& by, const std::string& name, const job_change& change,
  const std::function<void(expected<job>)>& done) {
  try_change(by, name, change, change_attempts, done);
}

error check_name(const std::string& x) {
  if (x.empty() || x.size() > name_bytes_max)
    return wrong("the name of a job has from 1 byte to 64 KiB");
  for (auto rest = std::string_view{x}; !rest.empty();
       rest.remove_prefix(utf8_size(rest)))
    if (utf8_size(rest) == 0)
      return wrong(
        "the name of a job is a UTF-8 string; write other bytes as hex digits");
  return {};
}

error check(const std::string& name, const job_spec& x) {
  if (auto why = check_name(name))
    return why;
  if (x.action == job_action::get || x.action == job_action::post)
    if (auto why = check_web_name(name))
      return why;
  if (auto why = check_target(x))
    return why;
  if (x.content.size() > content_bytes_max)
    return wrong("a job can send at most 64 KiB; store the data, and send its key");
  if (x.timeout < 1ms || x.timeout > 24h)
    return wrong("the time limit of an attempt must be from 1 ms to 24 h");
  if (x.spread > 24h || x.retention > 365 * 24h)
    return wrong("--spread must be at most 24 h, and --retention at most a year");
  if (x.retries > retries_max)
    return wrong("a run can have at most 1000 retries");
  return {};
}

expected<changed_job> order_job(
  const job_spec& what, std::optional<job> present, bool may_replace, wall_point now,
  time_zones& zones) {
  if (present && !is_finished(*present) && !may_replace)
    return fail(
      ec::already_exists,
      "there is a job with this name; --replace gives it a new order");
  if (what.cron.empty() && what.every != duration::zero() && what.every < 1s)
    return wrong("an interval must be at least 1 s");
  if (what.every >= duration_max)
    return wrong("an interval must be shorter than " + to_text(duration_max));
  if (present && repeats_as_before(present->spec, what))
    return changed_job{std::move(*present)};
  const auto when = schedule_of(what, zones);
  if (!when)
    return when.error();
  auto result = std::move(present).value_or(job{});
  result.spec = what;
  result.paused = false;
  result.next = when->next_after(std::max(now, result.last));
  if (!result.next)
    return wrong("this time is over; say when the job is to run");
  return changed_job{std::move(result)};
}

expected<changed_job> order_job_late(
  const job_spec& what, std::optional<job> present, wall_point now, time_zones& zones) {
  if (!what.cron.empty() || what.every != duration::zero())
    return order_job(what, std::move(present), true, now, zones);
  if (present && present->spec == what)
    return changed_job{std::move(*present)};
  const auto before = wall_point{what.at - 1ms};
  if (present)
    present->last = std::min(present->last, before);
  return order_job(what, std::move(present), true, std::min(now, before), zones);
}

expected<changed_job> run_now(std::optional<job> x, wall_point now) {
  if (!x)
    return none();
  if (x->asked.size() >= asked_max)
    return fail(ec::busy, "100 runs of this job wait already");
  // An odd number of milliseconds is never the due time of a cron expression.
  auto due = std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch());
  if (!x->asked.empty())
    due = std::max(
      due,
      std::chrono::floor<std::chrono::milliseconds>(x->asked.back().time_since_epoch())
        + 1ms);
  auto unused = wall_point{due + (due.count() % 2 == 0 ? 1ms : 0ms)};
  while (is_taken(*x, unused))
    unused += 2ms;
  x->asked.push_back(unused);
  return changed_job{std::move(*x)};
}

expected<changed_job> pause(std::optional<job> x) {
  if (!x)
    return none();
  x->paused = true;
  return changed_job{std::move(*x)};
}

expected<changed_job> resume(std::optional<job> x, wall_point now, time_zones& zones) {
  if (!x)
    return none();
  if (std::exchange(x->paused, false)) {
    const auto when = schedule_of(x->spec, zones);
    if (!when)
      return when.error();
    x->next = when->next_after(std::max(now, x->last));
    if (!x->next)
      return wrong("the time of this job is over; 'jobs run' runs it now");
  }
  return changed_job{std::move(*x)};
}

expected<changed_job> remove(std::optional<job> x, wall_point now) {
  if (!x)
    return none();
  x->removed = true;
  return changed_job{std::move(*x), now + removed_retention};
}

} // namespace troupe::jobs
