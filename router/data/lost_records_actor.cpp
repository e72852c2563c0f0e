#include "router/data/lost_records_actor.hpp"

#include "actors/base/marks.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/lost_case.hpp"
#include "router/data/lost_export.hpp"
#include "storage/replica/lost_writes.hpp"
#include "storage/shards/log_writer_actor.hpp"
#include "storage/shards/messages.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::router {

using namespace storage;

namespace {

/// Long enough for an election.
constexpr auto replay_deadline = duration{std::chrono::seconds{5}};
/// A replay waits for this long until the node's replica has caught up with its master.
constexpr auto replay_patience = duration{std::chrono::seconds{3}};
constexpr auto replay_pause = duration{std::chrono::milliseconds{20}};
constexpr auto own_replica_deadline = duration{std::chrono::seconds{2}};

/// A listing has no further records beyond this size. The latest losses get the room first.
constexpr auto shown_bytes_max = std::size_t{4} << 20;

// The pause doubles with each audit. So the alert comes after about 8 s, which leaves time to catch
// up and to repeat requests. Later audits, for about 8 minutes, can end it.
constexpr auto first_audit_pause = duration{std::chrono::milliseconds{500}};
constexpr auto audits_before_alert = 4;
constexpr auto audits_max = 10;

error error_of_replay(std::string_view reply) {
  if (reply == replay_no_room)
    return fail(ec::busy, "too few disks of the shard have room");
  if (reply == replay_outdated)
    return fail(ec::busy, "its replica is too far behind the master; try again");
  return fail(
    ec::version_mismatch, "the shard's master cannot check a replay; upgrade it first");
}

} // namespace

class lost_records_keeper : public noncopyable {
public:
  lost_records_keeper(lost_records_actor::pointer self, lost_records_environment in)
      : self_{self}, in_{std::move(in)} {
    in_.alarm->tell_losses_to([to = caf::actor_cast<lost_records_actor>(self)] {
      caf::anon_send(to, caf::update_atom_v);
    });
  }
  ~lost_records_keeper() { in_.alarm->tell_losses_to({}); }

  expected<std::uint64_t> on(const dismiss_lost& x);
  expected<lost_exported> on(const export_lost& x);
  caf::result<lost_found> on(const list_lost& x);
  caf::result<lost_replayed> on(const replay_lost& x);
  void on(const records_listed& x);
  void begin_audits();
  void tick(std::uint64_t number);

private:
  using case_ptr = std::shared_ptr<lost_case>;
  using step = std::function<void()>;
  using sequel = std::function<void(const error&)>;
  using case_visitor = std::function<void(const case_ptr&, const sequel&)>;

  struct awaited_log {
    case_ptr of;
    lsn committed;
  };

  struct replay {
    lost_replayed result;
    std::map<slot, std::vector<lsn>> left; // Of the present range.
    time_point give_up_at;
  };

  [[nodiscard]] expected<std::vector<lost_range>>
  ranges_of(std::optional<shard_id> shard) const;
  std::uint64_t after(duration pause, step then);
  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }

  void examine_all(
    std::vector<lost_range> left, const case_visitor& visit, const sequel& done,
    const error& first_failure = {});
  void examine(const case_ptr& x, const step& done);
  void with_replica(
    const case_ptr& x, const std::function<void(const replica_status&)>& use,
    const step& otherwise);
  void search_log(const case_ptr& x, const step& done);
  void audit(std::uint64_t series, int count);
  [[nodiscard]] error add_records(
    lost_case& x, std::size_t count_max, std::size_t& room, lost_found& to) const;

  void plan_replay(const case_ptr& x, const sequel& done);
  void plan_replay_later(const case_ptr& x, const sequel& done);
  void replay_slot(const case_ptr& x, const sequel& done);
  void send_slot(const case_ptr& x, const sequel& done);
  void take_reply(const case_ptr& x, std::string_view reply, const sequel& done);

  lost_records_actor::pointer self_;
  lost_records_environment in_;
  std::uint64_t timer_count_ = 0;
  std::map<std::uint64_t, step> timers_;
  std::map<std::uint64_t, awaited_log> awaited_; // By the timers of their deadlines.
  std::uint64_t audit_series_ = 0;
  std::optional<replay> replay_;
};

expected<std::vector<lost_range>>
lost_records_keeper::ranges_of(std::optional<shard_id> shard) const {
  auto result = list_lost_records(*in_.files, shards_directory);
  if (result && shard)
    std::erase_if(*result, [&](const lost_range& x) { return x.of.shard != *shard; });
  return result;
}

std::uint64_t lost_records_keeper::after(duration pause, step then) {
  timers_.emplace(++timer_count_, std::move(then));
  in_.context->clock->after(self_, pause, caf::tick_atom_v, timer_count_);
  return timer_count_;
}

void lost_records_keeper::tick(std::uint64_t number) {
  awaited_.erase(number);
  if (const auto timer = timers_.extract(number))
    timer.mapped()();
}

// -- examining

/// Begins with the last range. One that fails does not keep the others from being visited.
void lost_records_keeper::examine_all(
  std::vector<lost_range> left, const case_visitor& visit, const sequel& done,
  const error& first_failure) {
  if (left.empty())
    return done(first_failure);
  const auto x = std::make_shared<lost_case>(*in_.files, left.back());
  left.pop_back();
  const auto go_on = [=, this](const error& why) {
    const auto unsaved = x->save();
    const auto& failure = why ? why : unsaved;
    after({}, [=, this] {
      examine_all(left, visit, done, first_failure ? first_failure : failure);
    });
  };
  if (const auto why = x->load())
    return go_on(why);
  examine(x, [=] { visit(x, go_on); });
}

void lost_records_keeper::examine(const case_ptr& x, const step& done) {
  if (x->open_count() == 0)
    return done();
  const auto hear = [=, this](const std::vector<loss_witness>& witnesses) {
    const auto judge = [=](const replica_status& own) {
      x->hear(own, witnesses);
      done();
    };
    with_replica(x, judge, done);
  };
  search_log(x, [=, this] { in_.ask_witnesses(self_, x->range().of.shard, hear); });
}

void lost_records_keeper::with_replica(
  const case_ptr& x, const std::function<void(const replica_status&)>& use,
  const step& otherwise) {
  const auto own
    = caf::actor_cast<replica_actor>(in_.names->find(shard_name(x->range().of.shard)));
  if (!own)
    return otherwise();
  self_->request(own, own_replica_deadline, storage::atom::status_v)
    .then(
      [=](const replica_status& status) {
        status.quarantined ? otherwise() : use(status);
      },
      [=](const error&) { otherwise(); });
}

void lost_records_keeper::search_log(const case_ptr& x, const step& done) {
  const auto ask_log = [=, this](const replica_status& own) {
    const auto log = caf::actor_cast<log_writer_actor>(in_.names->find(log_writer_name));
    if (!log)
      return done();
    // Beyond `durable`, the files may still have records that the replica has given up.
    awaited_.emplace(
      after(own_replica_deadline, done),
      awaited_log{x, std::min(own.commit, own.durable)});
    self_->send(
      log, list_records{own.shard, caf::actor_cast<record_list_listener>(self_)});
  };
  with_replica(x, ask_log, done);
}

void lost_records_keeper::on(const records_listed& x) {
  const auto found = std::ranges::find_if(awaited_, [&x](const auto& each) {
    return each.second.of->range().of.shard == x.of.shard;
  });
  if (found == awaited_.end())
    return;
  found->second.of->search(x.of, x.records, found->second.committed);
  tick(found->first);
}

// -- the alert

void lost_records_keeper::begin_audits() {
  after(first_audit_pause, [this, series = ++audit_series_] { audit(series, 1); });
}

void lost_records_keeper::audit(std::uint64_t series, int count) {
  auto ranges = ranges_of(std::nullopt);
  const auto is_open = std::make_shared<bool>(false);
  const auto done = [=, this](const error& why) {
    const auto is_settled = !why && !*is_open;
    const auto is_latest = series == audit_series_;
    // An earlier series goes on until its alert, so that frequent losses cannot put that off.
    if (is_settled ? is_latest : count >= audits_before_alert)
      in_.alarm->look_for_lost_records();
    if (!is_settled && count < (is_latest ? audits_max : audits_before_alert))
      after(first_audit_pause * (1 << count), [=, this] { audit(series, count + 1); });
  };
  if (!ranges)
    return done(ranges.error());
  std::erase_if(*ranges, [](const lost_range& x) { return x.dismissed; });
  const auto visit = [is_open](const case_ptr& x, const sequel& go_on) {
    *is_open = *is_open || x->open_count() > 0;
    go_on({});
  };
  examine_all(std::move(*ranges), visit, done);
}

expected<std::uint64_t> lost_records_keeper::on(const dismiss_lost& x) {
  const auto ranges = ranges_of(x.shard);
  if (!ranges)
    return ranges.error();
  auto result = std::uint64_t{0};
  for (const auto& range : *ranges) {
    if (range.dismissed)
      continue;
    if (auto why = dismiss_lost_range(*in_.files, shards_directory, range))
      return why;
    result += range.size();
  }
  in_.alarm->look_for_lost_records();
  return result;
}

// -- showing

caf::result<lost_found> lost_records_keeper::on(const list_lost& x) {
  auto ranges = ranges_of(x.shard);
  if (!ranges)
    return std::move(ranges.error());
  const auto found = std::make_shared<lost_found>();
  if (x.read_max == 0) {
    for (const auto& range : *ranges)
      found->ranges.push_back({range});
    return std::move(*found);
  }
  auto promise = self_->make_response_promise<lost_found>();
  const auto room = std::make_shared<std::size_t>(shown_bytes_max);
  examine_all(
    std::move(*ranges),
    [=, this](const case_ptr& each, const sequel& go_on) {
      go_on(add_records(*each, x.read_max, *room, *found));
    },
    [=, this](const error& why) mutable {
      in_.alarm->look_for_lost_records();
      std::ranges::reverse(found->ranges);
      if (why)
        promise.deliver(why);
      else
        promise.deliver(std::move(*found));
    });
  return promise;
}

error lost_records_keeper::add_records(
  lost_case& x, std::size_t count_max, std::size_t& room, lost_found& to) const {
  auto& added = to.ranges.emplace_back(router::lost_records{x.range()}).records;
  for (const auto& each : x.core().entries()) {
    if (added.size() == count_max || room == 0)
      break;
    const auto one
      = read_lost_record(*in_.files, shards_directory, x.range(), each.at.seq);
    if (!one)
      return one.error();
    room -= std::min(room, bytes_of(**one));
    added.push_back({*one, x.core().verdict_of(each)});
  }
  return {};
}

expected<lost_exported> lost_records_keeper::on(const export_lost& x) {
  const auto ranges = ranges_of(x.shard);
  if (!ranges)
    return ranges.error();
  auto result = lost_exported{};
  for (const auto& range : *ranges) {
    auto path = export_lost_range(*in_.files, shards_directory, range);
    if (!path)
      return std::move(path.error());
    result.paths.push_back(std::move(*path));
  }
  return result;
}

// -- replaying

caf::result<lost_replayed> lost_records_keeper::on(const replay_lost& x) {
  if (replay_) {
    mark<"replay: a second replay is refused">();
    return fail(
      ec::busy,
      "this node is writing lost records already; try again when that has ended");
  }
  auto ranges = ranges_of(x.shard);
  if (!ranges)
    return std::move(ranges.error());
  replay_ = replay{};
  auto promise = self_->make_response_promise<lost_replayed>();
  const auto visit = [this](const case_ptr& each, const sequel& go_on) {
    replay_->give_up_at = now() + replay_patience;
    plan_replay(each, [=, this, earlier = replay_->result.written](const error& why) {
      auto& result = replay_->result;
      result.kept_back += each->open_count();
      result.needless
        += each->range().size() - each->open_count() - (result.written - earlier);
      go_on(why);
    });
  };
  examine_all(std::move(*ranges), visit, [this, promise](const error& why) mutable {
    in_.alarm->look_for_lost_records();
    replay_->result.why = why;
    promise.deliver(std::exchange(replay_, std::nullopt)->result);
  });
  return promise;
}

void lost_records_keeper::plan_replay(const case_ptr& x, const sequel& done) {
  if (x->open_count() > 0 && x->core().awaits_history() && now() < replay_->give_up_at) {
    mark<"replay: a replay waits for its replica to catch up">();
    return plan_replay_later(x, done);
  }
  replay_->left = x->core().replayable();
  replay_slot(x, done);
}

void lost_records_keeper::plan_replay_later(const case_ptr& x, const sequel& done) {
  after(replay_pause, [=, this] {
    const auto plan = [=, this] { plan_replay(x, done); };
    // A replica that has not caught up may not have known the shard's members either.
    x->core().awaits_history() ? examine(x, plan) : search_log(x, plan);
  });
}

void lost_records_keeper::replay_slot(const case_ptr& x, const sequel& done) {
  if (replay_->left.empty())
    return done({});
  const auto delay
    = buggify_delay<"replay: a planned replay is sent late">(replay_patience / 2);
  if (delay > duration{})
    after(delay, [=, this] { send_slot(x, done); });
  else
    send_slot(x, done);
}

void lost_records_keeper::send_slot(const case_ptr& x, const sequel& done) {
  const auto& [in, records] = *replay_->left.begin();
  auto what = x->command_for(records);
  if (!what)
    return done(what.error());
  // The request names the shard, because its position means nothing in the log of another one.
  ask_data(
    self_, in_.data,
    data_write_request{
      x->range().of.shard, in, std::move(*what), ack_mode::quorum, replay_deadline},
    [=, this](const expected<data_reply>& reply) {
      if (reply && !buggify<"replay: the answer to a replay is lost">())
        return take_reply(x, reply->reply, done);
      mark<"replay: a replay gets no answer">();
      done(
        reply ? fail(ec::deadline_exceeded, "the master has not answered")
              : reply.error());
    });
}

void lost_records_keeper::take_reply(
  const case_ptr& x, std::string_view reply, const sequel& done) {
  if (reply == replay_outdated && now() < replay_->give_up_at)
    return plan_replay_later(x, done);
  const auto sent = replay_->left.extract(replay_->left.begin());
  if (reply == replay_written) {
    for (const auto seq : sent.mapped())
      x->core().settle(seq, lost_fate::has_run);
    replay_->result.written += sent.mapped().size();
  } else if (reply == replay_unfit) {
    x->core().refuse(sent.key());
  } else {
    return done(error_of_replay(reply));
  }
  replay_->give_up_at = now() + replay_patience;
  replay_slot(x, done);
}

lost_records_actor::behavior_type make_lost_records(
  lost_records_actor::stateful_pointer<lost_records_state> self,
  lost_records_environment in) {
  actors::install_defaults(self, in.context);
  self->state.keeper = std::make_shared<lost_records_keeper>(self, std::move(in));
  auto* keeper = self->state.keeper.get();
  keeper->begin_audits();
  return {
    [keeper](const list_lost& x) { return keeper->on(x); },
    [keeper](const export_lost& x) -> caf::result<lost_exported> {
      return keeper->on(x);
    },
    [keeper](const dismiss_lost& x) -> caf::result<std::uint64_t> {
      return keeper->on(x);
    },
    [keeper](const replay_lost& x) { return keeper->on(x); },
    [keeper](const records_listed& x) { keeper->on(x); },
    [keeper](caf::update_atom) { keeper->begin_audits(); },
    [keeper](caf::tick_atom, std::uint64_t number) { keeper->tick(number); },
  };
}

} // namespace troupe::router
