#include "storage/slots/slot_mover.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "storage/model/record.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

slot_transfer first_part(slot_transfer x, std::size_t slot_count_max) {
  const auto count = std::min(x.slots.size(), slot_count_max);
  x.slots.last = slot{static_cast<std::uint16_t>(x.slots.first.value() + count - 1)};
  return x;
}

std::uint64_t row_bytes_of(const slot_data& x) {
  auto result = std::uint64_t{0};
  for (const auto& each : x.rows)
    result += page_bytes_of(each.effects);
  return result;
}

duration time_to_copy(std::uint64_t bytes, byte_size per_second) {
  return std::chrono::microseconds{bytes * 1'000'000 / per_second.bytes};
}

// Simulated clients have few rows in few slots, so their moves seldom need a window.
bool forces_window() {
  return buggify<"moves: several pages, also empty ones, are under way">();
}

constexpr auto forced_page_count = std::size_t{4};

std::string reason_of(slot_status x, shard_id of) {
  const auto shard = "shard " + to_string(of);
  if (x == slot_status::old_format)
    return "a replica of " + shard
           + " does not answer, or runs a version that cannot move these slots";
  if (x == slot_status::overtaken)
    return "the slots change faster than they are copied (storage.move_tail_bytes), or the "
           "master of their shard has changed";
  if (x == slot_status::incomplete)
    return "the master of " + shard
           + " has read other rows than it counts; compare its replicas with 'shard digest'";
  return shard + " has refused a step, because another node has taken the move over";
}

} // namespace

const std::vector<config_key>& mover_config::keys() {
  using namespace std::chrono_literals;
  using c = mover_config;
  constexpr auto key = config_section<c>{"slots"};
  static const auto result = std::vector{
    key(
      "at_once", &c::slots_at_once, {1, slot_count},
      "Number of slots that move to another shard together. Their clients wait for some "
      "milliseconds at the end. More finish sooner; with fewer, less is copied again after "
      "a failure."),
    key(
      "page_bytes", &c::page_bytes, {kib(1), mib(1)},
      "Amount of rows that is copied with one request. Larger copies faster; smaller delays "
      "the clients of both shards less."),
    key(
      "window_bytes", &c::window_bytes, {kib(1), mib(32)},
      "Largest amount of rows that is under way at once, in at most 32 requests. Larger "
      "copies faster between distant nodes. Keep it below link.queue_bytes_max, which the "
      "requests of clients need too."),
    key(
      "rate", &c::rate, {kib(64), gib(64)},
      "Largest amount of stored rows that is copied in a second while slots move."),
    key(
      "step_max", &c::step_max, {100ms, 1min},
      "If a shard does not answer for this long, the move is aborted and begun again later. "
      "Clients of the moving slots may wait for as long, so keep it below resp.deadline."),
    key(
      "retry_after", &c::retry_after, {10ms, 1min},
      "Pause before a move that has failed is tried again.")};
  return result;
}

// -- events

slot_mover::output slot_mover::mastership(bool held) {
  return std::exchange(is_master_, held) == held ? output{.wake_at = wake_at_}
                                                 : entries_changed();
}

slot_mover::output slot_mover::entries_changed() {
  may_have_changed_ = true;
  return stage_ == stage::idle ? read() : output{.wake_at = wake_at_};
}

slot_mover::output slot_mover::entries_read(slot_entries x) {
  known_ = std::move(x);
  if (auto next = known_.plan; next.move) {
    moving_ = next.move->what;
    if (next.move->stage != move_stage::copying) {
      mark<"moves: a mover finds a decided move">();
      return release();
    }
    mark<"moves: a mover finds a move that was copying">();
    next.move->stage = move_stage::aborted; // Nobody knows how far it has come.
    return write(std::move(next), stage::releasing);
  }
  const auto all = transfers(known_.plan.owners, known_.wanted.value_or(slot_map{}));
  if (!all.empty()) {
    // A shard that does not answer must not keep other slots from moving.
    moving_ = first_part(all[failure_count_ % all.size()], config_.slots_at_once);
    return ask(stage::preparing_catalog, catalog_shard, prepare_move{});
  }
  if (!known_.plan.failure.empty())
    return write({known_.plan.owners, known_.plan.move_count}, stage::reading);
  stage_ = stage::idle;
  auto out = may_have_changed_ ? read() : output{};
  if (std::exchange(has_moved_, false))
    out.done = "the slots have moved";
  return out;
}

slot_mover::output slot_mover::written(std::uint64_t version, time_point now) {
  known_.plan = *std::exchange(writing_, std::nullopt);
  known_.version = version;
  switch (stage_) {
    case stage::exporting:
      return ask_rows(now);
    case stage::releasing:
      return release();
    case stage::reading:
      return read();
    default:
      return rest(now);
  }
}

slot_mover::output slot_mover::answered(
  std::size_t index, slot_reply x, const position& at, time_point now) {
  TROUPE_ASSERT(index < replies_.size());
  if (stage_ == stage::receiving && x.status == slot_status::done) {
    copied_.received_at = at;
    page_stored(index, x, now);
  }
  replies_[index] = std::move(x);
  return question_ended(now);
}

slot_mover::output slot_mover::question_ended(time_point now) {
  if (--open_count_ > 0)
    return {};
  auto replies = std::exchange(replies_, {});
  if (const auto why = std::exchange(unanswered_, std::nullopt))
    return give_up(*why, now);
  if (stage_ == stage::receiving && replies.front().status == slot_status::done)
    return received(replies, now);
  for (const auto& x : replies) {
    if (x.status == slot_status::old_format && x.format() > copied_.target_format)
      return raise_target(x.format(), now);
    if (x.status != slot_status::done)
      return give_up(reason_of(x.status, asked_), now);
  }
  return advance(std::move(replies), now);
}

slot_mover::output slot_mover::advance(std::vector<slot_reply> replies, time_point now) {
  auto& x = replies.front();
  const auto copies_rows = copied_.kind == export_kind::rows;
  switch (stage_) {
    case stage::preparing_catalog:
      return ask(stage::preparing_target, moving_.to, prepare_move{});
    case stage::preparing_target:
      target_format_max_ = x.format();
      return ask(stage::preparing_source, moving_.from, prepare_move{});
    case stage::preparing_source:
      copied_ = {.cursor = {.after = x.next.after}};
      return begin();
    case stage::raising_target:
      return copies_rows ? ask_rows(now) : ask_page(copied_.kind);
    case stage::exporting:
      return copies_rows ? rows_exported(std::move(replies), now)
                         : exported(std::move(x), now);
    case stage::counting:
      return counted(replies, now);
    case stage::freezing:
      copied_.frozen_at = x.next.after;
      copied_.version_max = x.version_max;
      return ask_page(export_kind::changes);
    case stage::releasing: {
      const auto is_committed = known_.plan.move->stage == move_stage::committed;
      return ask_step(
        stage::dropping, is_committed ? moving_.from : moving_.to, move_step::drop);
    }
    default:
      TROUPE_ASSERT(stage_ == stage::dropping);
      return close();
  }
}

slot_mover::output slot_mover::failed(const std::string& why, time_point now) {
  if (open_count_ > 0) {
    unanswered_ = why;
    return question_ended(now);
  }
  writing_.reset();
  if (copied_.frozen_at)
    mark<"moves: the catalog fails while slots are frozen">();
  // The catalog may or may not have the write. Clients may be waiting for frozen slots.
  return copied_.frozen_at ? read() : rest(now);
}

slot_mover::output slot_mover::tick(time_point now) {
  if (now < wake_at_)
    return {.wake_at = wake_at_};
  wake_at_ = time_point::max();
  return stage_ == stage::throttled ? ask_rows(now) : read();
}

// -- requests

slot_mover::output slot_mover::read() {
  copied_ = {};
  may_have_changed_ = false;
  stage_ = is_master_ ? stage::reading : stage::idle;
  return {.read = is_master_};
}

slot_mover::output slot_mover::rest(time_point now) {
  stage_ = stage::resting;
  wake_at_ = now + config_.retry_after;
  return {.wake_at = wake_at_};
}

slot_mover::output slot_mover::write(slot_plan next, stage then) {
  stage_ = then;
  writing_ = next;
  return {.write = plan_write{std::move(next), known_.version}};
}

slot_mover::output slot_mover::ask(stage next, shard_id to, slot_request what) {
  return ask_all(next, to, {std::move(what)});
}

slot_mover::output
slot_mover::ask_all(stage next, shard_id to, std::vector<slot_request> what) {
  TROUPE_ASSERT(open_count_ == 0 && !what.empty());
  stage_ = next;
  asked_ = to;
  open_count_ = what.size();
  replies_.resize(what.size());
  auto out = output{};
  for (auto& x : what)
    out.asks.push_back({to, std::move(x), out.asks.size()});
  return out;
}

slot_mover::output slot_mover::ask_step(stage next, shard_id to, move_step step) {
  auto what = slot_move_record{known_.plan.move_count, step, moving_.slots};
  if (step == move_step::own)
    what.version_base = known_.plan.move->version_base;
  return ask(next, to, std::move(what));
}

// -- copying

slot_mover::output slot_mover::begin() {
  copied_.unread = {unread_range{moving_.slots}};
  // A window may be why the last attempt was too slow, so the next one goes without.
  if (known_.plan.failure.empty())
    copied_.window = transfer_window{std::min<std::size_t>(
      config_.window_bytes.bytes / config_.page_bytes.bytes, move_pages_max)};
  auto next = known_.plan;
  ++next.move_count;
  next.move = slot_move{moving_};
  return write(std::move(next), stage::exporting);
}

// More pages than the rate allows in the time of a round would only make longer bursts and pauses.
std::size_t slot_mover::round_page_count() const {
  // A page with a large row exceeds the setting.
  const auto page_bytes = std::max(config_.page_bytes.bytes, copied_.page_bytes_max);
  const auto page_time = std::max(time_to_copy(page_bytes, config_.rate), duration{1});
  const auto for_rate = static_cast<std::size_t>(copied_.round_time / page_time) + 1;
  const auto for_bytes
    = std::max<std::size_t>(config_.window_bytes.bytes / page_bytes, 1);
  return std::min({copied_.window.size(), for_rate, for_bytes});
}

// An export begins where the last one of its range has ended. So each page of a round needs a
// range of its own.
void slot_mover::split_unread(std::size_t count) {
  auto& all = copied_.unread;
  while (all.size() < count) {
    auto& widest = std::ranges::max_element(all, {}, [](const unread_range& x) {
                     return x.slots.size();
                   })->slots;
    if (widest.size() == 1)
      return;
    const auto middle = slot{
      static_cast<std::uint16_t>((widest.first.value() + widest.last.value()) / 2)};
    const auto upper = slot_range{middle.next(), widest.last};
    widest.last = middle;
    all.push_back({upper});
  }
}

slot_mover::output slot_mover::ask_rows(time_point now) {
  const auto count = forces_window() ? forced_page_count : round_page_count();
  split_unread(count);
  copied_.kind = export_kind::rows;
  copied_.round_began_at = now;
  auto exports = std::vector<slot_request>{};
  for (std::size_t i = 0; i < std::min(count, copied_.unread.size()); ++i) {
    const auto& range = copied_.unread[i];
    exports.emplace_back(slot_export{
      export_kind::rows,
      range.slots,
      {copied_.cursor.after, range.from},
      config_.page_bytes.bytes,
      copied_.target_format});
  }
  return ask_all(stage::exporting, moving_.from, std::move(exports));
}

slot_mover::output slot_mover::ask_page(export_kind what) {
  copied_.kind = what;
  return ask(
    stage::exporting, moving_.from,
    slot_export{
      what, moving_.slots, copied_.cursor, config_.page_bytes.bytes,
      copied_.target_format});
}

slot_mover::output slot_mover::raise_target(std::uint32_t format, time_point now) {
  if (format > target_format_max_) // It could not even read the request.
    return give_up(reason_of(slot_status::old_format, moving_.to), now);
  copied_.target_format = format;
  mark<"moves: the target must raise its format level">();
  return ask(stage::raising_target, moving_.to, prepare_move{format});
}

// The target may have a row that has arrived as a change, and not yet its deletion. So the census
// leaves out such versions.
void slot_mover::plan_census(const slot_reply& x, const unread_range& of) {
  auto span = span_of(x, of.slots, of.from);
  for (const auto& [in, version] : copied_.changed_from)
    if (span.from.in.slot <= in && in <= span.end.in.slot)
      span.version_end = std::min(span.version_end, version);
  const auto digest = census_of(x.page.data, span.version_end).digest;
  copied_.censuses.push_back({std::move(span), digest});
}

void slot_mover::note_versions(const slot_data& changes) {
  for (const auto& each : changes.rows)
    for (const auto& change : each.effects)
      if (change.value) {
        auto& least = copied_.changed_from.try_emplace(each.in, change.value->version)
                        .first->second;
        least = std::min(least, change.value->version);
      }
}

slot_mover::output
slot_mover::rows_exported(std::vector<slot_reply> replies, time_point now) {
  const auto is_forced = replies.size() > round_page_count(); // See `forces_window`.
  copied_.rows_at = now;
  copied_.page_bytes_max = 0;
  copied_.censuses.clear();
  auto range = copied_.unread.begin();
  for (auto& x : replies) {
    const auto bytes = row_bytes_of(x.page.data);
    copied_.rows_at += time_to_copy(bytes, config_.rate);
    copied_.page_bytes_max = std::max(copied_.page_bytes_max, bytes);
    if (!x.page.data.rows.empty() || is_forced) {
      plan_census(x, *range);
      add_page(std::move(x.page.data));
    }
    if (x.more) {
      range->slots.first
        = std::clamp(x.next.row.in.slot, range->slots.first, range->slots.last);
      range->from = std::move(x.next.row);
      ++range;
    } else {
      range = copied_.unread.erase(range);
    }
  }
  return send_pages(now);
}

slot_mover::output slot_mover::exported(slot_reply x, time_point now) {
  note_versions(x.page.data);
  copied_.cursor = std::move(x.next);
  copied_.more = x.more;
  // Pages of clients are sent even if they are empty: `own` must follow a `receive`.
  if (!x.page.data.rows.empty() || copied_.kind == export_kind::clients)
    add_page(std::move(x.page.data));
  return send_pages(now);
}

void slot_mover::add_page(slot_data x) {
  copied_.unconfirmed.push_back(
    {known_.plan.move_count, move_step::receive, moving_.slots, copied_.page_count++, 0,
     std::move(x)});
}

slot_mover::output slot_mover::send_pages(time_point now) {
  auto pages = std::vector<slot_request>{};
  auto bytes = std::uint64_t{0};
  for (const auto& x : copied_.unconfirmed) {
    bytes += row_bytes_of(x.data);
    if (!pages.empty() && bytes > config_.window_bytes.bytes)
      break;
    pages.emplace_back(x);
  }
  if (pages.empty())
    return copy_more(now);
  auto out = ask_all(stage::receiving, moving_.to, std::move(pages));
  if (out.asks.size() > 1 && forces_window()) // Later pages overtake the first.
    std::ranges::reverse(out.asks);
  return out;
}

// The time includes the export, so that a slow source shrinks the window too.
void slot_mover::page_stored(std::size_t index, const slot_reply& x, time_point now) {
  if (!x.offers_census()) // Its master takes one page at a time.
    copied_.window.lost();
  else if (copied_.kind == export_kind::rows)
    copied_.window.answered(
      now - copied_.round_began_at,
      2 * row_bytes_of(copied_.unconfirmed[index].data) > config_.page_bytes.bytes);
}

// The target refuses a page that has overtaken an earlier one. Such pages are sent again.
slot_mover::output
slot_mover::received(const std::vector<slot_reply>& replies, time_point now) {
  const auto refused = std::ranges::find_if(
    replies, [](const slot_reply& x) { return x.status != slot_status::done; });
  if (refused != replies.end())
    mark<"moves: a page has overtaken an earlier one">();
  auto& pages = copied_.unconfirmed;
  pages.erase(pages.begin(), pages.begin() + (refused - replies.begin()));
  if (!pages.empty())
    return send_pages(now);
  if (copied_.kind != export_kind::rows || !replies.back().offers_census())
    return copy_more(now);
  auto censuses = std::vector<slot_request>{};
  for (const auto& x : copied_.censuses)
    censuses.emplace_back(slot_census{x.rows});
  return ask_all(stage::counting, moving_.to, std::move(censuses));
}

slot_mover::output
slot_mover::counted(const std::vector<slot_reply>& replies, time_point now) {
  for (std::size_t i = 0; i < replies.size(); ++i)
    if (replies[i].digest() != copied_.censuses[i].digest)
      return give_up("the target has stored other rows than the source has sent", now);
  return copy_more(now);
}

slot_mover::output slot_mover::copy_more(time_point now) {
  if (copied_.kind == export_kind::clients)
    return copied_.more ? ask_page(export_kind::clients) : commit();
  // The page may come from a deposed master, and end before `freeze`.
  const auto lacks_changes = copied_.kind == export_kind::rows || copied_.more
                             || copied_.cursor.after < copied_.frozen_at.value_or(lsn{0});
  if (lacks_changes)
    return ask_page(export_kind::changes);
  if (copied_.frozen_at)
    return ask_page(export_kind::clients);
  if (copied_.unread.empty())
    return ask_step(stage::freezing, moving_.from, move_step::freeze);
  copied_.round_time = now - copied_.round_began_at;
  stage_ = stage::throttled;
  wake_at_ = copied_.rows_at;
  return tick(now);
}

// -- deciding

slot_mover::output slot_mover::commit() {
  auto next = known_.plan;
  next.owners = with_owner(std::move(next.owners), moving_.slots, moving_.to);
  next.owners.arrivals[moving_.to] = copied_.received_at;
  next.move = slot_move{moving_, move_stage::committed, copied_.version_max};
  next.failure.clear();
  return write(std::move(next), stage::releasing);
}

slot_mover::output slot_mover::release() {
  if (known_.plan.move->stage == move_stage::committed)
    return ask_step(stage::releasing, moving_.to, move_step::own);
  return ask_step(stage::releasing, moving_.from, move_step::thaw);
}

slot_mover::output slot_mover::close() {
  auto next = known_.plan;
  const auto is_committed = next.move->stage == move_stage::committed;
  has_moved_ = has_moved_ || is_committed;
  next.move.reset();
  return write(std::move(next), is_committed ? stage::reading : stage::resting);
}

slot_mover::output slot_mover::give_up(const std::string& why, time_point now) {
  ++failure_count_;
  auto next = known_.plan;
  next.failure = to_string(moving_) + ": " + why;
  if (next.move && next.move->stage == move_stage::copying) {
    if (copied_.frozen_at)
      mark<"moves: a move is aborted while slots are frozen">();
    next.move->stage = move_stage::aborted;
    return write(std::move(next), stage::releasing);
  }
  return next == known_.plan ? rest(now) : write(std::move(next), stage::resting);
}

} // namespace troupe::storage
