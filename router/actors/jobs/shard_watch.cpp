#include "router/actors/jobs/shard_watch.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/data/messages.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <variant>

namespace troupe::jobs {

namespace {

// A shard with more jobs and slots is checked after every few events.
constexpr auto checked_rows_per_event = std::size_t{8};

using shard_reply = expected<router::data_reply>;

/// The due times of the runs that a write begins.
std::vector<wall_point>
begun_runs(const job& before, const job& after, const shard_jobs::write& x) {
  auto result = std::vector<wall_point>{};
  for (const auto& run : x.messages)
    result.push_back(run.due);
  for (const auto& run : after.running)
    if (std::ranges::count(before.running, run.due, &job_run::due) == 0)
      result.push_back(run.due);
  return result;
}

} // namespace

shard_watch::shard_watch(
  std::uint64_t mastership, router::row_tools rows, std::function<void()> answered)
    : mastership_{mastership}, rows_{std::move(rows)}, answered_{std::move(answered)} {
  watched_.read = [this](router::data_read_request x, router::rows_answered done) {
    read(std::move(x), std::move(done));
  };
  watched_.write = [this](router::data_write_request x, router::rows_answered done) {
    write(std::move(x), std::move(done));
  };
}

// -- what is stored

void shard_watch::page_begins(const storage::outbox_place& from) {
  const auto page_follows_the_last_one
    = unread_ && unread_->in == from.in && unread_->key == from.key;
  TROUPE_ASSERT(page_follows_the_last_one);
  awaits_page_ = true;
}

void shard_watch::page_ends(const storage::outbox_page* page) {
  awaits_page_ = false;
  if (page == nullptr)
    return;
  unread_ = page->next;
  found(page->rows);
}

void shard_watch::found(const std::vector<storage::outbox_row>& rows) {
  for (const auto& x : rows)
    if (x.key.starts_with(router::timer_mark)) {
      timers_.found(x.in, x.key);
    } else if (x.key.starts_with(router::job_mark)) {
      auto& known = stored_[x.key.substr(1)];
      if (x.version <= known.version)
        continue;
      const auto what = decode_job(x.bytes);
      known = {x.version, what && !what->removed && !is_finished(*what)};
    }
}

void shard_watch::keep_only(const std::vector<storage::slot_range>& slots) {
  const auto is_here = [&](slot in) {
    return std::ranges::any_of(slots, [in](const auto& x) { return x.contains(in); });
  };
  timers_.keep_only(is_here);
  std::erase_if(
    stored_, [&](const auto& x) { return !is_here(storage::key_slot(x.first)); });
}

// -- reads and writes

router::rows_answered shard_watch::noting(note first, router::rows_answered done) {
  return [weak = weak_from_this(), first = std::move(first),
          done = std::move(done)](shard_reply reply) {
    const auto self = weak.lock();
    if (self)
      first(reply);
    done(std::move(reply));
    if (self)
      self->answered_();
  };
}

void shard_watch::read(router::data_read_request x, router::rows_answered done) {
  auto ends = note{};
  if (const auto* command = std::get_if<storage::command>(&x.what)) {
    const auto scan = storage::decode_scan(*command);
    TROUPE_ASSERT(scan);
    timers_.scan_begins(x.in);
    ends = [this, in = x.in, from = scan->from](const shard_reply& reply) {
      const auto page = reply ? storage::decode_page(reply->reply)
                              : expected<storage::row_page>{reply.error()};
      timers_.scan_ends(in, from, page ? &*page : nullptr);
    };
  } else {
    const auto name = x.keys.front().substr(1);
    unanswered_.rows.insert(name);
    if (auto* known = find_or_null(stored_, name))
      known->needs_master = false;
    ends = [this, name](const shard_reply& reply) { fetch_ends(name, reply); };
  }
  rows_.read(std::move(x), noting(std::move(ends), std::move(done)));
}

void shard_watch::fetch_ends(const std::string& name, const shard_reply& reply) {
  unanswered_.rows.erase(unanswered_.rows.find(name));
  auto* known = find_or_null(stored_, name);
  if (!reply || known == nullptr)
    return;
  if (const auto rows = storage::decode_rows(reply->reply))
    if (const auto& row = rows->front(); !row || row->version >= known->version)
      known->needs_master = false;
}

void shard_watch::write(router::data_write_request x, router::rows_answered done) {
  const auto& what = std::get<storage::conditional_write>(x.what);
  auto ends = note{};
  if (const auto& key = what.effects.front().key; key.starts_with(router::job_mark)) {
    unanswered_.rows.insert(key.substr(1));
    ends = [this, name = key.substr(1)](const shard_reply& /*reply*/) {
      unanswered_.rows.erase(unanswered_.rows.find(name));
    };
  } else {
    timers_.firing_begins(x.in);
    ends = [this, in = x.in, firing = what](const shard_reply& reply) {
      timers_.firing_ends(in, firing, reply && reply->reply == router::write_done);
    };
  }
  rows_.write(std::move(x), noting(std::move(ends), std::move(done)));
}

void shard_watch::check_write(const job& before, const shard_jobs::write& x, moment at) {
  const auto after = decode_job(x.bytes);
  TROUPE_ASSERT(after);
  const auto only_a_finished_job_expires = !x.expires || is_finished(*after);
  TROUPE_ASSERT(only_a_finished_job_expires);
  const auto runs_overlap_only_if_allowed
    = after->spec.overlap == overlap_rule::allow
      || after->running.size() <= std::max<std::size_t>(before.running.size(), 1);
  TROUPE_ASSERT(runs_overlap_only_if_allowed);
  const auto begun = begun_runs(before, *after, x);
  for (const auto due : begun) {
    const auto is_asked = has_element(before.asked, due);
    const auto run_is_due = is_asked || (!before.paused && due <= at.wall);
    TROUPE_ASSERT(run_is_due);
    const auto run_cannot_begin_again
      = is_asked ? !has_element(after->asked, due)
                 : due <= after->last && (!after->next || due < *after->next);
    TROUPE_ASSERT(run_cannot_begin_again);
  }
  for (const auto due : before.asked) {
    const auto asked_run_waits_or_begins
      = has_element(after->asked, due) || has_element(begun, due);
    TROUPE_ASSERT(asked_run_waits_or_begins);
  }
}

// -- requests

void shard_watch::request_begins(const shard_jobs::request& x) {
  const auto run = std::pair{x.name, x.run.due};
  const auto run_in_doubt_may_be_repeated
    = x.spec->on_crash == crash_rule::repeat
      || (x.run.master == mastership_ && !runs_in_doubt_.contains(run));
  TROUPE_ASSERT(run_in_doubt_may_be_repeated);
  unanswered_.requests.insert(run);
}

void shard_watch::request_ends(
  const std::string& name, const job_run& run, request_result how) {
  unanswered_.requests.erase(unanswered_.requests.find({name, run.due}));
  if (how == request_result::unknown)
    runs_in_doubt_.emplace(name, run.due);
}

// -- the check

void shard_watch::check(const plans& of, moment at) {
  const auto unread_rows_will_be_read
    = !unread_ || awaits_page_
      || (of.next_page_at && *of.next_page_at != time_point::max() && of.next_tick_at <= *of.next_page_at);
  TROUPE_ASSERT(unread_rows_will_be_read);

  for (const auto wait : {of.jobs.wait(at), of.timers.wait(at.now, at.wall)}) {
    const auto actor_wakes_in_time
      = !wait
        || (of.next_tick_at != time_point::max() && of.next_tick_at - at.now <= std::max(*wait, duration{}));
    TROUPE_ASSERT(actor_wakes_in_time);
  }
  if (++unchecked_events_ * checked_rows_per_event < of.jobs.size() + timers_.size())
    return;
  unchecked_events_ = 0;
  timers_.check(of.timers, at);
  of.jobs.check_invariants(unanswered_, at);
  for (const auto& [name, x] : stored_) {
    const auto master_knows_stored_job
      = !x.needs_master || of.jobs.knows(name, x.version);
    TROUPE_ASSERT(master_knows_stored_job);
  }
}

} // namespace troupe::jobs
