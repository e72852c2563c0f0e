#include "router/data/lost_records_actor.hpp"

#include "router/data/ask_data.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <tuple>
#include <utility>

namespace troupe::router {

using namespace storage;

namespace {

/// Long enough for an election.
constexpr auto replay_deadline = duration{std::chrono::seconds{5}};

constexpr auto records_at_once = std::size_t{100};

} // namespace

void lost_records_state::start(
  disk* files, std::string shards_directory, data_client_actor data,
  std::shared_ptr<damage_alarm> alarm) {
  alarm_ = std::move(alarm);
  files_ = files;
  shards_directory_ = std::move(shards_directory);
  data_ = std::move(data);
}

caf::result<lost_found> lost_records_state::on(const list_lost& x) {
  const auto ranges = list_lost_records(*files_, shards_directory_);
  if (!ranges)
    return ranges.error();
  auto result = lost_found{};
  for (const auto& range : *ranges) {
    if (x.shard && range.of.shard != *x.shard)
      continue;
    auto records
      = read_lost_range(*files_, shards_directory_, range, range.first.seq, x.read_max);
    if (!records)
      return std::move(records.error());
    result.ranges.push_back({range, std::move(*records)});
  }
  return result;
}

expected<std::uint64_t> lost_records_state::on(const dismiss_lost& x) {
  const auto ranges = list_lost_records(*files_, shards_directory_);
  if (!ranges)
    return ranges.error();
  auto result = std::uint64_t{0};
  for (const auto& range : *ranges) {
    if (range.dismissed || (x.shard && range.of.shard != *x.shard))
      continue;
    if (auto why = dismiss_lost_range(*files_, shards_directory_, range))
      return why;
    result += range.last.seq.value() - range.first.seq.value() + 1;
  }
  alarm_->look_for_lost_records();
  return result;
}

caf::result<lost_replayed> lost_records_state::on(const replay_lost& x) {
  if (now_)
    return fail(
      ec::busy,
      "this node is writing lost records already; try again when that has ended");
  auto ranges = list_lost_records(*files_, shards_directory_);
  if (!ranges)
    return std::move(ranges.error());
  std::erase_if(*ranges, [&](const lost_range& y) { return y.of.shard != x.shard; });
  std::ranges::sort(*ranges, std::greater{}, [](const lost_range& y) {
    return std::tuple{y.origin, y.of.replica, y.first};
  });
  auto& started = now_.emplace(replay{});
  started.promise = self_->make_response_promise<lost_replayed>();
  started.shard = x.shard;
  started.left = std::move(*ranges);
  auto result = started.promise;
  go_on();
  return result;
}

/// Begins with the next record.
void lost_records_state::go_on() {
  while (now_->records.empty()) {
    if (now_->left.empty())
      return end({});
    if (auto why = read_more())
      return end(std::move(why));
  }
  now_->rows.clear();
  if (now_->records.back()->is_write())
    read_versions();
  else
    finish_record(false, {}); // The shard's own records have no content for people.
}

error lost_records_state::read_more() {
  const auto& range = now_->left.back();
  if (now_->next == lsn{}) {
    now_->next = range.first.seq;
    const auto previous = std::exchange(now_->begun, range);
    if (previous.of != range.of || previous.origin != range.origin)
      now_->core = lost_replay{before(range.origin.seq)};
  }
  auto some
    = read_lost_range(*files_, shards_directory_, range, now_->next, records_at_once);
  if (!some)
    return std::move(some.error());
  if (some->empty()) {
    now_->left.pop_back();
    now_->next = {};
    return {};
  }
  now_->next = some->back()->at.seq.next();
  std::ranges::reverse(*some);
  now_->records = std::move(*some);
  return {};
}

/// Asks for the version of the next row. A record rarely has more than one.
void lost_records_state::read_versions() {
  const auto& record = std::get<write_record>(now_->records.back()->payload());
  const auto rows = lost_replay::rows_of(record);
  if (now_->rows.size() == rows.size())
    return write();
  const auto& next = rows[now_->rows.size()];
  auto request = data_read_request{};
  request.in = next.in.slot;
  request.keys = {next.key};
  request.what = row_fetch{next.in.space, !lost_replay::needs_bytes(record)};
  request.time_left = replay_deadline;
  ask_data(self_, data_, std::move(request), [this](expected<data_reply> reply) {
    if (!reply)
      return end(std::move(reply.error()));
    const auto found = decode_rows(reply->reply);
    if (!found || found->size() != 1)
      return end(fail(ec::malformed, "the versions of rows are malformed"));
    now_->rows.push_back(found->front());
    read_versions();
  });
}

void lost_records_state::write() {
  const auto& record = std::get<write_record>(now_->records.back()->payload());
  auto what = now_->core.again(record, now_->records.back()->at.seq, now_->rows);
  if (!what) {
    ++now_->result.changed;
    return finish_record(false, {});
  }
  auto request = data_write_request{};
  request.in = record.in;
  const auto refusal = what->refusal;
  request.what = std::move(*what);
  request.time_left = replay_deadline;
  ask_data(self_, data_, std::move(request), [this, refusal](expected<data_reply> reply) {
    if (!reply)
      return end(std::move(reply.error()));
    const auto is_written = reply->reply != refusal;
    ++(is_written ? now_->result.written : now_->result.changed);
    finish_record(is_written, reply->version);
  });
}

void lost_records_state::finish_record(bool written, std::uint64_t version) {
  const auto record = now_->records.back();
  now_->records.pop_back();
  if (written) {
    now_->core.written(std::get<write_record>(record->payload()), version);
    if (
      auto why
      = remove_lost_record(*files_, shards_directory_, now_->left.back().of, record->at))
      return end(std::move(why));
  } else if (record->is_write()) {
    now_->core.left_out(std::get<write_record>(record->payload()));
  }
  go_on();
}

void lost_records_state::end(error why) {
  auto ended = std::move(*now_);
  now_.reset();
  // What is left are the shard's own records, which have no content for people.
  if (!why && ended.result.changed == 0) {
    if (auto dismissed = on(dismiss_lost{ended.shard}); !dismissed)
      why = std::move(dismissed.error());
    else
      why = delete_replayed_records(*files_, shards_directory_, ended.shard);
  }
  alarm_->look_for_lost_records();
  if (why)
    ended.promise.deliver(std::move(why));
  else
    ended.promise.deliver(ended.result);
}

lost_records_actor::behavior_type make_lost_records(
  lost_records_actor::stateful_pointer<lost_records_state> self,
  const actors::actor_context* context, disk* files, std::string shards_directory,
  data_client_actor data, std::shared_ptr<damage_alarm> alarm) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(files, std::move(shards_directory), std::move(data), std::move(alarm));
  return {
    [state](const list_lost& x) { return state->on(x); },
    [state](const dismiss_lost& x) -> caf::result<std::uint64_t> { return state->on(x); },
    [state](const replay_lost& x) { return state->on(x); },
  };
}

} // namespace troupe::router
