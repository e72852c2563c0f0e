#include "storage/replica/row_loads.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "storage/replica/rests.hpp"
#include "storage/replica/row_index.hpp"
#include "storage/replica/slot_locks.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>
#include <string>
#include <utility>

namespace troupe::storage {

namespace {

/// Rows that a request may read from the store before other requests get their turn.
constexpr auto stored_rows_max = std::size_t{1'000};

/// Bytes of rows that are loaded for one request. One that needs more is refused.
constexpr auto loaded_bytes_max = std::size_t{256} << 20;

// Each attempt takes time for all rows so far. So a command with more of one of these goes to a
// worker.
constexpr auto attempted_rows_max = std::size_t{4'096};
constexpr auto attempted_bytes_max = std::size_t{32} << 20;
constexpr auto load_rounds_max = std::size_t{16};

/// More rows would displace each other from the processor's cache before they are used.
constexpr auto prefetched_rows_max = std::size_t{256};

/// Returns the row that a request uses first. Its key is empty if that is not known.
std::pair<slot_space, std::string_view>
first_row_of(const client_request& request, const evaluator* commands) {
  const auto in = slot_of(request);
  const command* what = nullptr;
  if (const auto* write = std::get_if<write_request>(&request)) {
    what = std::get_if<command>(&write->what);
    const auto* plain = std::get_if<conditional_write>(&write->what);
    if (plain != nullptr && !plain->effects.empty())
      return {{in, plain->effects.front().space}, plain->effects.front().key};
  } else {
    what = std::get_if<command>(&std::get<read_request>(request).what);
  }
  if (what == nullptr || commands == nullptr)
    return {in, {}};
  return {in, commands->first_key(*what)};
}

/// Returns false if the load has the row already.
bool add_to_load(mastership& m, waiting_lane& waiting, const row_place& place) {
  const auto [found, is_new] = waiting.rows.try_emplace(place);
  auto& x = found->second;
  if (is_new) {
    x.watch = m.watched.try_emplace(place).first;
    ++x.watch->second.lane_count;
  } else if (x.load == waiting.load) {
    return false;
  }
  x = {x.watch, waiting.load};
  waiting.loading.push_back(&x);
  return true;
}

void ask_for_rows(turn& t, lane_id lane, waiting_lane& waiting, rows_at_hand& lacking) {
  auto& m = *t.s.master;
  waiting.load = ++t.s.load_count;
  ++waiting.round_count;
  if (m.lane_of_load.empty())
    m.loads_moved_at = t.now;
  m.lane_of_load.emplace(waiting.load, lane);
  waiting.loading.clear();
  auto places = lacking.take_missing();
  std::erase_if(places, [&](const row_place& x) { return !add_to_load(m, waiting, x); });
  t.out.loads.push_back({waiting.load, lane.first, std::move(places)});
}

/// Keeps the rows for further attempts of the same request. The table may drop them by then.
void remember_rows(waiting_lane& waiting, const finished_load& x) {
  for (auto i = std::size_t{0}; i < x.rows.size(); ++i) {
    const auto& place = x.asked.rows.at(i);
    auto& asked = *waiting.loading.at(i);
    asked.has_arrived = true;
    asked.value = x.rows[i];
    waiting.row_bytes += place.key.size() + (x.rows[i] ? x.rows[i]->bytes.size() : 0);
  }
}

void fill_table(mastership& m, const waiting_lane& waiting) {
  for (const auto& [place, x] : waiting.rows) {
    const auto is_valid = x.has_arrived && x.load > x.watch->second.outdated_loads;
    if (x.has_arrived && !is_valid)
      mark<"storage: a row has changed during its load">();
    if (is_valid && m.rows.find(place.in, place.key) == nullptr)
      m.rows.keep(place.in, place.key, x.value);
  }
}

void drop_asked_rows(mastership& m, waiting_lane& waiting) {
  for (const auto& [place, x] : waiting.rows)
    if (--x.watch->second.lane_count == 0)
      m.watched.erase(x.watch);
  waiting.loading.clear();
  waiting.rows.clear();
  waiting.row_bytes = 0;
  waiting.round_count = 0;
}

bool has_loaded_enough(const waiting_lane& x) {
  return x.rows.size() > attempted_rows_max || x.row_bytes > attempted_bytes_max
         || x.round_count >= load_rounds_max;
}

/// Adds the lane to the held ones if its first request must wait.
bool holds_again(turn& t, lane_id lane, waiting_lane& waiting) {
  auto& m = *t.s.master;
  auto& arrivals = waiting.arrivals;
  // The oldest requests are executed or have expired.
  while (arrivals.size() > waiting.requests.size())
    arrivals.pop_front();
  const auto arrival = arrivals.empty() ? std::nullopt : std::optional{arrivals.front()};
  // Among the deferred requests, it would lose its time.
  const auto rests = arrival && !may_take_older(t);
  if (!rests && !must_hold(t, waiting.requests.front(), arrival))
    return false;
  drop_asked_rows(m, waiting);
  arrivals.resize(waiting.requests.size(), t.now);
  auto& lanes = m.held[lane.first];
  lanes.emplace_hint(lanes.lower_bound(arrivals.front()), arrivals.front(), lane);
  return true;
}

/// Executes the requests of a lane until one must wait again.
void resume_lane(turn& t, lane_id lane) {
  auto& m = *t.s.master;
  auto& waiting = m.loads.at(lane);
  const auto in = lane.first;
  while (!waiting.requests.empty() && !is_locked(m, in)) {
    if (holds_again(t, lane, waiting))
      return;
    if (!may_take_older(t))
      break;
    auto& request = waiting.requests.front();
    if (auto rows = rows_at_hand{t.s}; !attempt(t, request, rows)) {
      mark<"storage: a resumed request lacks further rows">();
      if ((rows.is_overtaxed() || has_loaded_enough(waiting)) && suits_worker(request))
        lock_slot(t, std::move(request));
      else if (waiting.row_bytes < loaded_bytes_max)
        return ask_for_rows(t, lane, waiting, rows);
      else
        refuse(t, ticket_of(request), answer_status::busy);
    }
    waiting.requests.pop_front();
    drop_asked_rows(m, waiting);
  }
  if (!waiting.requests.empty())
    mark<"storage: requests change their queue after a load">();
  put_in_front(is_locked(m, in) ? m.locks.at(in).waiting : m.deferred, waiting.requests);
  drop_asked_rows(m, waiting); // All requests may have expired.
  m.loads.erase(lane);
}

} // namespace

rows_at_hand::~rows_at_hand() { table_->settle(); }

bool rows_at_hand::has_time(duration ahead) const {
  return of_ == nullptr || budget_.allows(ahead, of_->evaluation_budget());
}

bool rows_at_hand::is_overtaxed() const {
  return budget_.is_spent() || missing_.size() > attempted_rows_max;
}

const row_block* rows_at_hand::block_of(slot_space in, std::string_view key) const {
  if (const auto* found = table_->find(in, key)) {
    newest_ = std::max(newest_, table_->pending(*found));
    return found;
  }
  // If the host must load a row anyway, it can load this one as well.
  if (lacks_rows() || fetch_count_ == stored_rows_max)
    return nullptr;
  ++fetch_count_;
  return table_->fetch(in, key);
}

std::optional<row_ref> rows_at_hand::look_up(slot_space in, std::string_view key) const {
  if (const auto* found = block_of(in, key))
    return found->value();
  missing_.push_back({in, std::string{key}});
  return std::nullopt;
}

std::optional<row> rows_at_hand::get(slot_space in, std::string_view key) const {
  const auto found = look_up(in, key);
  return found ? std::optional{found->copy()} : std::nullopt;
}

std::optional<row_ref>
rows_at_hand::read(slot_space in, std::string_view key, row_copies& /*copies*/) const {
  return look_up(in, key);
}

memory_read rows_at_hand::try_get(slot_space in, std::string_view key) const {
  const auto* found = block_of(in, key);
  if (found == nullptr)
    return {.is_cold = true};
  const auto value = found->value();
  return {false, value ? std::optional{value->copy()} : std::nullopt};
}

void rows_at_hand::prefetch(
  slot_space in, std::string_view prefix,
  std::span<const std::string_view> suffixes) const {
  table_->index()->prefetch(in, prefix, suffixes);
}

void rows_at_hand::scan(
  slot_space in, std::string_view from, const row_visitor& visit) const {
  newest_ = lsn{std::numeric_limits<std::uint64_t>::max()};
  table_->scan(in, from, visit);
}

std::vector<row_place> rows_at_hand::take_missing() {
  return std::exchange(missing_, {});
}

void prefetch_rows(const turn& t, std::span<const client_request> requests) {
  if (!t.s.master || requests.size() < 2)
    return;
  const auto& index = *t.s.master->rows.index();
  auto hashes = std::array<std::uint32_t, prefetched_rows_max>{};
  auto count = std::size_t{0};
  for (const auto& x : requests.first(std::min(requests.size(), hashes.size()))) {
    if (const auto [in, key] = first_row_of(x, t.s.commands); !key.empty()) {
      hashes[count] = index.hash_of(in, key);
      index.prefetch_cell(hashes[count++]);
    }
  }
  for (const auto hash : std::span{hashes}.first(count))
    index.prefetch_block(hash);
}

lane_id lane_of(const replica_state& s, const client_request& request) {
  const auto* what = command_of(request);
  if (ticket_of(request) == no_client)
    return {slot_of(request), std::numeric_limits<std::uint64_t>::max()};
  return {
    slot_of(request),
    what != nullptr && s.commands != nullptr ? s.commands->lane_of(*what) : 0};
}

bool is_loading(const replica_state& s, const client_request& request) {
  return !s.master->loads.empty() && s.master->loads.contains(lane_of(s, request));
}

void load_rows_for(turn& t, client_request&& request, rows_at_hand& lacking) {
  if (lacking.is_overtaxed() && suits_worker(request))
    return lock_slot(t, std::move(request));
  const auto lane = lane_of(t.s, request);
  auto& waiting = t.s.master->loads[lane];
  TROUPE_ASSERT(waiting.requests.empty());
  waiting.requests.push_back(std::move(request));
  t.s.master->deadline
    = std::min(t.s.master->deadline, deadline_of(waiting.requests.front()));
  ask_for_rows(t, lane, waiting, lacking);
}

void wait_for_load(turn& t, client_request&& request) {
  auto& m = *t.s.master;
  auto& waiting = m.loads.at(lane_of(t.s, request));
  // A hold is short, and a refused request would be overtaken. The host limits their number.
  if (waiting.arrivals.empty() && waiting.requests.size() >= t.s.self.waiting_count_max) {
    refuse(t, ticket_of(request), answer_status::busy);
    return;
  }
  m.deadline = std::min(m.deadline, deadline_of(request));
  waiting.requests.push_back(std::move(request));
  if (!waiting.arrivals.empty())
    waiting.arrivals.push_back(t.now);
}

void on_rows_loaded(turn& t, const finished_load& x) {
  if (!t.s.master)
    return;
  auto& m = *t.s.master;
  m.loads_moved_at = t.now;
  // A load of an earlier mastership may have missed changes since then.
  const auto lane = m.lane_of_load.extract(x.asked.number);
  if (lane.empty()) {
    mark<"storage: nobody waits for a finished load">();
    return;
  }
  auto& waiting = m.loads.at(lane.mapped());
  remember_rows(waiting, x);
  fill_table(m, waiting);
  resume_lane(t, lane.mapped());
}

bool must_hold(
  const turn& t, const client_request& request, std::optional<time_point> arrival) {
  const auto* what = command_of(request);
  if (t.s.order == nullptr || what == nullptr || ticket_of(request) == no_client)
    return false;
  const auto in = slot_of(request);
  const auto held = t.s.master->held.find(in);
  const auto is_behind_others
    = held != t.s.master->held.end() && !held->second.empty()
      && held->second.begin()->first < arrival.value_or(time_point::max());
  return t.s.order->must_wait(
    *what, in, is_behind_others, t.now - arrival.value_or(t.now));
}

void hold_lane(turn& t, client_request&& request) {
  mark<"storage: a request is held back for an earlier one">();
  auto& m = *t.s.master;
  const auto lane = lane_of(t.s, request);
  m.deadline = std::min(m.deadline, deadline_of(request));
  m.held[lane.first].emplace(t.now, lane);
  m.loads[lane].arrivals.push_back(t.now);
  m.loads[lane].requests.push_back(std::move(request));
}

void release_held_lanes(turn& t) {
  auto& m = *t.s.master;
  for (auto i = m.held.begin(); i != m.held.end();) {
    auto& [in, lanes] = *i;
    while (!lanes.empty() && !is_resting(m) && !is_locked(m, in)) {
      const auto lane = lanes.begin()->second;
      lanes.erase(lanes.begin());
      resume_lane(t, lane);
      if (!lanes.empty() && lanes.begin()->second == lane)
        break;
    }
    i = lanes.empty() ? m.held.erase(i) : std::next(i);
  }
}

void outdate_loads(replica_state& s, const write_record& x) {
  auto& watched = s.master->watched;
  const auto first = watched.lower_bound({x.in, {}});
  if (first == watched.end() || first->first.in.slot != x.in)
    return;
  for (const auto& e : x.effects)
    if (const auto found = watched.find({{x.in, e.space}, e.key}); found != watched.end())
      found->second.outdated_loads = s.load_count;
}

void forget_loads(mastership& m, const slot_range& slots) {
  m.held.erase(m.held.lower_bound(slots.first), m.held.upper_bound(slots.last));
  auto i = m.loads.lower_bound({slots.first, 0});
  for (; i != m.loads.end() && i->first.first <= slots.last; i = m.loads.erase(i)) {
    mark<"moves: a step interrupts a load">();
    m.lane_of_load.erase(i->second.load);
    drop_asked_rows(m, i->second);
    std::ranges::move(i->second.requests, std::back_inserter(m.early));
  }
}

} // namespace troupe::storage
