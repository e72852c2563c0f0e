#include "storage/shards/log_workers_actor.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

namespace {

constexpr auto segment_retry = duration{std::chrono::milliseconds{250}};

/// Reusing an old segment needs no space. The disk is measured in any case: the log has just
/// begun its last prepared segment, and must learn of a full disk before that one ends.
bool has_room_for_segment(const do_segments& x, time_point now) {
  return x.room == nullptr || x.room->has_room_for(*x.files, x.segment_bytes, now)
         || !x.what.make || !x.what.remove.empty() || !x.what.keep.empty();
}

} // namespace

segment_maker_actor::behavior_type make_segment_maker(
  segment_maker_actor::pointer self, const actors::actor_context* context) {
  actors::install_defaults(self, context);
  return {[self, context](const do_segments& x) {
    if (!has_room_for_segment(x, context->clock->now())) {
      // The job is done without a result, so the log asks again.
      context->clock->schedule(
        caf::actor_cast<caf::strong_actor_ptr>(x.to), segment_retry,
        caf::make_message(segments_done{}));
      return;
    }
    if (auto why = perform(*x.files, x.directory, x.what, x.segment_bytes)) {
      context->log.error("a file for the log cannot be made", "why", why);
      self->quit(std::move(why));
      return;
    }
    self->send(x.to, segments_done{x.what});
  }};
}

log_worker_actor::behavior_type make_log_worker(
  log_worker_actor::pointer self, const actors::actor_context* context, disk_room* room,
  log_waiter who) {
  actors::install_defaults(self, context);
  return {[self, context, room, who](log_work& x) {
    if (room != nullptr)
      room->log_waits_since(who, context->clock->now());
    auto why = std::exchange(x.run, {})();
    if (room != nullptr)
      room->log_waits_since(who, std::nullopt);
    if (!x.to)
      self->quit();
    else if (x.then || why)
      self->send(x.to, log_work_done{std::move(x.then), std::move(why)});
  }};
}

} // namespace troupe::storage
