#include "router/jobs/job_rows.hpp"

#include "router/entities/entity_rows.hpp"
#include "storage/model/key_slot.hpp"

#include <chrono>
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

} // namespace troupe::jobs
