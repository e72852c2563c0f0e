#include "storage/replica/row_loads.hpp"

#include "actors/base/assert.hpp"
#include "storage/replica/row_index.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <set>
#include <string>
#include <utility>

namespace troupe::storage {

namespace {

/// Rows that a request may read from the store before other requests get their turn.
constexpr auto stored_rows_max = std::size_t{1'000};

/// Bytes of rows that are loaded for one request. One that needs more is refused.
constexpr auto loaded_bytes_max = std::size_t{256} << 20;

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

void ask_for_rows(turn& t, slot in, waiting_slot& waiting, rows_at_hand& lacking) {
  waiting.load = ++t.s.load_count;
  t.out.loads.push_back({waiting.load, in, lacking.take_missing()});
}

void keep_row(row_table& table, const row_place& place, const std::optional<row>& value) {
  if (table.find(place.in, place.key) == nullptr)
    table.keep(place.in, place.key, value);
}

/// Keeps the rows for the next attempt of the same request. The table may drop them by then.
void remember_rows(waiting_slot& waiting, const finished_load& x) {
  for (auto i = std::size_t{0}; i < x.rows.size(); ++i) {
    const auto& place = x.asked.rows.at(i);
    waiting.rows.insert_or_assign(place, x.rows[i]);
    waiting.row_bytes += place.key.size() + (x.rows[i] ? x.rows[i]->bytes.size() : 0);
  }
}

} // namespace

rows_at_hand::~rows_at_hand() { table_->settle(); }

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
  auto result = std::exchange(missing_, {});
  if (result.size() < 2)
    return result;
  auto seen = std::set<row_place>{};
  std::erase_if(result, [&](const row_place& x) { return !seen.insert(x).second; });
  return result;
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

bool is_loading(const mastership& m, slot in) { return m.loads.contains(in); }

void load_rows_for(turn& t, client_request&& request, rows_at_hand& lacking) {
  const auto in = slot_of(request);
  auto& waiting = t.s.master->loads[in];
  TROUPE_ASSERT(waiting.requests.empty());
  waiting.requests.push_back(std::move(request));
  t.s.master->deadline
    = std::min(t.s.master->deadline, deadline_of(waiting.requests.front()));
  ask_for_rows(t, in, waiting, lacking);
}

void wait_for_load(turn& t, client_request&& request) {
  auto& m = *t.s.master;
  auto& requests = m.loads.at(slot_of(request)).requests;
  if (requests.size() >= t.s.self.waiting_count_max) {
    refuse(t, ticket_of(request), answer_status::busy);
    return;
  }
  m.deadline = std::min(m.deadline, deadline_of(request));
  requests.push_back(std::move(request));
}

void on_rows_loaded(turn& t, const finished_load& x) {
  if (!t.s.master)
    return;
  auto& m = *t.s.master;
  const auto which = m.loads.find(x.asked.in);
  // A load of an earlier mastership may have missed changes since then.
  if (which == m.loads.end() || which->second.load != x.asked.number)
    return;
  auto& waiting = which->second;
  for (const auto& [place, value] : waiting.rows)
    keep_row(m.rows, place, value);
  for (auto i = std::size_t{0}; i < x.rows.size(); ++i)
    keep_row(m.rows, x.asked.rows.at(i), x.rows[i]);
  auto is_for_first = true;
  while (!waiting.requests.empty()) {
    const auto& request = waiting.requests.front();
    if (auto rows = rows_at_hand{m.rows}; !attempt(t, request, rows)) {
      if (is_for_first)
        remember_rows(waiting, x);
      if (waiting.row_bytes < loaded_bytes_max) {
        ask_for_rows(t, x.asked.in, waiting, rows);
        return;
      }
      refuse(t, ticket_of(request), answer_status::busy);
    }
    waiting.requests.pop_front();
    // The request may have changed the rows.
    is_for_first = false;
    waiting.rows.clear();
    waiting.row_bytes = 0;
  }
  m.loads.erase(which);
}

} // namespace troupe::storage
