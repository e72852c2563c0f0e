// Tells a follower to finish, through the record of its run, or finishes in its place.
#include "apps/backup/progress.hpp"
#include "apps/base/connection.hpp"
#include "apps/redis/import_run.hpp"
#include "apps/redis/orders.hpp"

#include <thread>

#include <fmt/format.h>

namespace troupe::apps::redis {

namespace {

/// A follower learns of a new owner before its next round. The present one has ended after this.
constexpr auto last_round_time = std::chrono::seconds{5};

error finish_by_force(import_run& run) {
  if (auto why = run.take_over())
    return why;
  const auto& record = run.record();
  const auto is_loading = record.stage() == ImportRecord::LOADING;
  if (is_loading)
    backup::warn("the first copy has not ended, so keys are missing");
  if (is_loading || record.sent_offset() > record.offset())
    std::this_thread::sleep_for(last_round_time);
  return run.release();
}

error wait_for_follower(import_run& run, const order& x) {
  const auto want = [&run](ImportRecord::Finish how) {
    return run.change([how](ImportRecord& record) {
      record.set_finish(how);
      record.clear_objection();
      return error{};
    });
  };
  if (auto why = want(x.no_compare ? ImportRecord::UNCOMPARED : ImportRecord::COMPARED))
    return why;
  backup::say(
    "waiting for the follower to catch up"
    + std::string{x.no_compare ? "" : " and compare"});
  auto heard_at = std::chrono::steady_clock::now();
  while (run.is_following()) {
    const auto pulse = run.record().pulse();
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
    if (auto why = run.load())
      return why;
    if (run.is_following() && run.record().finish() == ImportRecord::NOT_WANTED)
      return fail(
        ec::wrong_state,
        "not finished, and still following: " + run.record().objection());
    const auto now = std::chrono::steady_clock::now();
    if (run.record().pulse() != pulse)
      heard_at = now;
    if (now - heard_at < x.deadline)
      continue;
    if (auto why = want(ImportRecord::NOT_WANTED))
      return why;
    return fail(
      ec::deadline_exceeded,
      "no follower has answered; start 'troupe redis follow' again, or add --force to take "
      "what has arrived");
  }
  return {};
}

} // namespace

error finish_following(const order& x) {
  auto client = connection{};
  auto cluster = target{client, x.deadline};
  auto run = import_run{cluster, x};
  auto why = cluster.connect(x.address());
  if (!why)
    why = run.load();
  if (why)
    return why;
  if (!run.record().follows())
    return fail(
      ec::not_found,
      fmt::format(
        "database {} follows no Redis; use the --set, --into and --map of 'troupe redis follow'",
        to_string(x.databases.anchor())));
  // Success would be taken for that of a new follower which still waits for its copy.
  if (!run.is_following())
    return fail(
      ec::wrong_state,
      fmt::format(
        "the last follower of database {} has finished already; if you have started a new "
        "one, wait until it says 'following'",
        to_string(x.databases.anchor())));
  why = x.force ? finish_by_force(run) : wait_for_follower(run, x);
  if (!why)
    backup::say("finished: clients can write now");
  return why;
}

} // namespace troupe::apps::redis
