#include "apps/kit/entity_jobs.hpp"

#include "router/entities/entity_rows.hpp"
#include "router/jobs/job_changes.hpp"
#include "storage/model/key_slot.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

constexpr auto job_check_time = duration{std::chrono::seconds{10}};

struct stored_job_change : std::enable_shared_from_this<stored_job_change> {
  stored_job_change(
    timer_tools& tools, router::v1::DueTimer timer, wall_point wall,
    std::function<void(const error&)> to)
      : with{tools}, change{std::move(timer)}, now{wall}, done{std::move(to)} {}

  [[nodiscard]] std::string name() const { return change.name().substr(1); }

  void read_job() {
    jobs::fetch_row(
      with.rows, name(),
      [self = shared_from_this()](const expected<std::optional<jobs::job_row>>& x) {
        if (!x)
          return self->done(x.error());
        self->found = *x;
        self->check_entity();
      });
  }

  void check_entity() {
    auto request = router::data_read_request{};
    request.in = storage::key_slot(change.key());
    request.keys = router::keys_of({with.service, change.key()}, true, {});
    request.what = storage::row_fetch{storage::space::app};
    request.time_left = job_check_time;
    with.rows.read(
      std::move(request),
      [self = shared_from_this()](const expected<router::data_reply>& x) {
        const auto entity = x ? router::read_entity(x->reply, true)
                              : expected<router::fetched_entity>{x.error()};
        if (!entity)
          self->done(entity.error());
        else if (router::is_stored(self->change, entity->state.timers))
          self->write_job();
        else
          self->done({});
      });
  }

  void write_job() {
    auto present = found ? jobs::decode_job(found->bytes) : std::nullopt;
    const auto wanted
      = change.job().empty() ? jobs::job{} : jobs::decode_job(change.job());
    if ((found && !present) || !wanted)
      return done(troupe::fail(
        ec::version_mismatch,
        fmt::format(
          "a newer version of troupe has written the job '{}'; update this node",
          name())));
    if (present && present->removed)
      present.reset();
    const auto next = change.job().empty()
                        ? jobs::remove(present.value_or(jobs::job{}), now)
                        : jobs::order_job_late(wanted->order, present, now, with.zones);
    if (!next)
      return done(next.error());
    if (next->what == present && is_finished(*present))
      return done({}); // This change has been performed. The row keeps its expiry.
    const auto version = found ? std::optional{found->version} : std::nullopt;
    auto request = jobs::write_of(name(), version, encode(next->what), next->expires);
    request.mode = storage::ack_mode::quorum; // The entity forgets the change afterwards.
    with.rows.write(
      std::move(request),
      [self = shared_from_this()](const expected<router::data_reply>& x) {
        if (!x)
          self->done(x.error());
        else if (x->reply == router::write_done)
          self->done({});
        else
          self->done(troupe::fail(
            ec::busy,
            fmt::format("others change the job '{}'; try again", self->name())));
      });
  }

  timer_tools& with;
  router::v1::DueTimer change;
  wall_point now;
  std::function<void(const error&)> done;
  std::optional<jobs::job_row> found;
};

} // namespace

void change_job(
  timer_tools& with, const router::v1::DueTimer& change, wall_point now,
  std::function<void(const error&)> done) {
  std::make_shared<stored_job_change>(with, change, now, std::move(done))->read_job();
}

} // namespace troupe::apps
