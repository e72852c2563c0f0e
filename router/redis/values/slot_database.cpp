#include "router/redis/values/slot_database.hpp"

#include "actors/base/sip_hash.hpp"
#include "router/redis/values/row_types.hpp"
#include "storage/model/byte_fields.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::redis {

namespace {

// The letter after `database_row_prefix`.
constexpr auto head_letter = 'h';
constexpr auto key_letter = 'k';
constexpr auto old_head_letter = 'o';
constexpr auto eviction_letter = 'e';
constexpr auto creation_letter = 'w';

/// What a row counts besides its key and its bytes.
constexpr auto counted_row_bytes = std::size_t{32};

constexpr auto creation_rows_count = 4'096U;

// One step of deleting an old generation.
constexpr auto swept_pages_max = 256;
constexpr auto swept_bytes_max = std::size_t{1} << 20;

constexpr auto listed_bytes_max = std::size_t{1} << 20;

std::string database_row(char letter) {
  auto result = std::string{database_row_prefix};
  result += letter;
  return result;
}

template <class Number>
std::string database_row(char letter, Number number) {
  return storage::written_by([&](auto& out) {
    out.raw(as_bytes(database_row_prefix));
    out.number(static_cast<std::uint8_t>(letter));
    out.number(number);
  });
}

std::string creation_row(std::string_view key) {
  return database_row(
    creation_letter,
    static_cast<std::uint16_t>(storage::crc16(key) % creation_rows_count));
}

std::string counts_key(const std::string& family) { return family + 'c'; }

/// The key counts twice, because the index has it too.
std::uint64_t counted_bytes(std::string_view key, std::string_view bytes) {
  return counted_row_bytes + 2 * key.size() + bytes.size();
}

std::uint64_t grown_by(std::uint64_t count, std::int64_t growth) {
  return static_cast<std::uint64_t>(
    std::max<std::int64_t>(0, static_cast<std::int64_t>(count) + growth));
}

} // namespace

slot_database::slot_database(
  changed_rows& rows, std::uint64_t wall_ms, std::uint64_t seed)
    : rows_{&rows}, wall_ms_{wall_ms}, seed_{seed} {
  if (const auto found = rows.peek(database_row(head_letter)))
    head_ = read_head(found->bytes);
  prefix_ = prefix_of(head_.generation);
}

// -- its own rows

slot_database::head_row slot_database::read_head(std::string_view bytes) {
  auto result = head_row{std::string{bytes.substr(0, storage::family_id_bytes)}};
  auto in = storage::byte_reader{as_bytes(bytes.substr(result.family.size()))};
  result.generation = in.number<std::uint32_t>();
  result.seed = in.number<std::uint64_t>();
  return result;
}

storage::row slot_database::row_of_head(const head_row& x, std::uint64_t expire_at_ms) {
  return {database_head_row, 0, expire_at_ms, storage::written_by([&](auto& out) {
            out.raw(as_bytes(x.family));
            out.number(x.generation);
            out.number(x.seed);
          })};
}

std::string slot_database::prefix_of(std::uint32_t generation) {
  return database_row(key_letter, generation);
}

slot_database::counts_row slot_database::read_counts(const head_row& of) const {
  auto result = counts_row{};
  const auto found
    = of.family.empty() ? std::nullopt : rows_->find_part(counts_key(of.family));
  if (!found)
    return result;
  auto in = storage::byte_reader{as_bytes(*found)};
  for (auto& x : result.indexes) {
    x.keys = in.number<std::uint64_t>();
    x.pages = in.number<std::uint32_t>();
  }
  result.bytes = in.number<std::uint64_t>();
  result.hand = in.number<std::uint64_t>();
  result.evicts_later = in.number<std::uint8_t>() != 0;
  return result;
}

void slot_database::write_counts(const head_row& of, const counts_row& x) {
  rows_->put_part(counts_key(of.family), storage::written_by([&](auto& out) {
                    for (const auto& index : x.indexes) {
                      out.number(index.keys);
                      out.number(index.pages);
                    }
                    out.number(x.bytes);
                    out.number(x.hand);
                    out.number(static_cast<std::uint8_t>(x.evicts_later));
                  }));
}

slot_database::counts_row& slot_database::counts() {
  if (!counts_)
    counts_ = read_counts(head_);
  return *counts_;
}

key_index
slot_database::index_of(const head_row& of, counts_row& sizes, bool expiring) const {
  return {
    *rows_, of.family + (expiring ? 'x' : 'p'), of.seed, sizes.indexes[expiring ? 1 : 0]};
}

void slot_database::begin_generation(std::uint32_t number) {
  head_ = {rows_->add_family(), number, sip_hash({seed_, number}, "index")};
  prefix_ = prefix_of(number);
  counts_ = counts_row{};
  rows_->put(database_row(head_letter), row_of_head(head_, 0));
}

// -- keys

std::string_view slot_database::row_of(std::string_view key) {
  rows_->forget_key(); // It may be `row_`.
  if (key_of(row_) != key) {
    row_.resize(prefix_.size() + key.size());
    key.copy(&row_[prefix_.copy(row_.data(), prefix_.size())], key.size());
  }
  return row_;
}

std::string_view slot_database::row_to_change(std::string_view key) {
  const auto result = row_of(key);
  const auto found = rows_->find(result);
  if (const auto next = unlisted_.lower_bound(key);
      next == unlisted_.end() || next->first != key)
    unlisted_.emplace_hint(next, key, listing_of(found));
  has_changed_ = true;
  return result;
}

std::optional<std::string_view> slot_database::key_of(std::string_view row) const {
  return row.starts_with(prefix_) ? std::optional{row.substr(prefix_.size())}
                                  : std::nullopt;
}

slot_database::listing
slot_database::listing_of(const std::optional<storage::row_ref>& x) {
  return x ? listing{true, x->expire_at_ms != 0, storage::owns_family(x->type)}
           : listing{};
}

void slot_database::update_index() {
  if (unlisted_.empty())
    return;
  for (const auto& [key, before] : std::exchange(unlisted_, {})) {
    // Most commands change one key, whose row has been named last.
    const auto now
      = listing_of(key_of(row_) == key ? rows_->peek(row_) : rows_->peek(prefix_ + key));
    if (now == before)
      continue;
    if (head_.family.empty())
      begin_generation(0);
    if (before.exists && (!now.exists || now.expires != before.expires))
      index_of(head_, counts(), before.expires).remove(key);
    if (now.exists)
      index_of(head_, counts(), now.expires).put(key, now.owns_family);
    if (!before.exists) {
      const auto mark = creation_row(key);
      rows_->remove_unread(mark);
      rows_->put(mark, {database_mark_row, 0, 0, {}});
    }
  }
}

std::uint64_t slot_database::creation_version(std::string_view key) {
  const auto found = rows_->original(creation_row(key));
  return found ? found->version : 0;
}

database_size slot_database::size() {
  update_index();
  const auto& x = counts();
  return {x.indexes[0].keys + x.indexes[1].keys, x.indexes[1].keys, x.bytes};
}

std::size_t slot_database::rows_in(std::size_t bytes) {
  const auto all = size();
  const auto average = all.bytes / std::max<std::uint64_t>(all.keys, 1);
  return std::max<std::size_t>(1, bytes / std::max<std::uint64_t>(average, 1));
}

listed_keys
slot_database::list(std::uint64_t from, std::size_t count, bool only_expiring) {
  update_index();
  const auto indexes
    = std::array{index_of(head_, counts(), false), index_of(head_, counts(), true)};
  auto found = std::vector<std::pair<index_entry, bool>>{};
  // Pages that are only on disk seem empty.
  for (auto steps = count / 4 + 4;
       steps > 0 && from < key_position_end && found.size() < count; --steps) {
    auto end = indexes[1].end_of_page(from);
    if (!only_expiring) {
      end = std::min(end, indexes[0].end_of_page(from));
      for (auto& x : indexes[0].entries(from, end))
        found.emplace_back(std::move(x), false);
    }
    for (auto& x : indexes[1].entries(from, end))
      found.emplace_back(std::move(x), true);
    from = end;
  }
  std::ranges::stable_sort(found, {}, [](const auto& x) { return x.first.position; });
  auto result = listed_keys{{}, from < key_position_end ? from : 0};
  auto bytes = std::size_t{0};
  for (auto i = std::size_t{0}; i < found.size(); ++i) {
    const auto& [entry, expires] = found[i];
    const auto has_enough = i >= count || bytes > listed_bytes_max;
    if (i > 0 && has_enough && entry.position != found[i - 1].first.position) {
      result.next = entry.position;
      break;
    }
    result.keys.push_back({indexes[expires ? 1 : 0].key_of(entry), expires});
    bytes += result.keys.back().name.size();
  }
  return result;
}

// -- generations

void slot_database::flush() {
  if (size().keys == 0)
    return;
  save();
  rows_->put(
    database_row(old_head_letter, head_.generation), row_of_head(head_, wall_ms_));
  // A small record that deletes a row is accepted even if the disks are full.
  rows_->remove_unread(database_row(eviction_letter));
  begin_generation(head_.generation + 1);
}

void slot_database::sweep(std::string_view row, const head_row& old) {
  auto sizes = read_counts(old);
  const auto prefix = prefix_of(old.generation);
  const auto bytes_max = rows_->changed_bytes() + swept_bytes_max;
  for (auto pages = 0; pages < swept_pages_max && rows_->changed_bytes() < bytes_max;
       ++pages) {
    const auto expiring = sizes.indexes[0].pages == 0;
    if (expiring && sizes.indexes[1].pages == 0)
      return rows_->remove(row); // With the index.
    auto index = index_of(old, sizes, expiring);
    for (const auto& x : index.take_last_page())
      if (x.owns_family)
        rows_->remove(prefix + index.key_of(x));
      else
        rows_->remove_unread(prefix + index.key_of(x));
  }
  write_counts(old, sizes);
  rows_->put(row, row_of_head(old, wall_ms_));
}

std::optional<database_terms>
slot_database::take_expired(std::string_view row, const storage::row_ref& found) {
  if (found.type == database_head_row) {
    // Several old generations share the time of one step.
    if (rows_->changed_bytes() < swept_bytes_max)
      sweep(row, read_head(found.bytes));
    return std::nullopt;
  }
  rows_->remove(row);
  if (row != database_row(eviction_letter))
    return std::nullopt; // A key of an old generation.
  auto in = storage::byte_reader{as_bytes(found.bytes)};
  auto result = database_terms{};
  result.policy = eviction_policy{in.number<std::uint8_t>()};
  result.bytes_max = in.number<std::uint64_t>();
  return result;
}

// -- evictions

std::uint64_t slot_database::stored_bytes_of(std::string_view family) const {
  const auto found
    = family.empty()
        ? std::nullopt
        : rows_->original_part(std::string{family}.append(family_bytes_suffix));
  return found ? storage::byte_reader{as_bytes(*found)}.number<std::uint64_t>() : 0;
}

std::uint64_t
slot_database::bytes_of(std::string_view key, const storage::row_ref& x) const {
  return counted_bytes(key, x.bytes) + stored_bytes_of(storage::family_of(x));
}

void slot_database::move_hand(std::uint64_t to) {
  counts().hand = to;
  has_changed_ = true;
}

std::uint64_t slot_database::last_version() {
  if (head_.family.empty())
    return 0;
  auto copies = storage::row_copies{};
  const auto found = rows_->stored().read(
    {rows_->in(), storage::space::fields}, counts_key(head_.family), copies);
  return found ? found->version : 0;
}

void slot_database::unlist(const listed_key& x) {
  index_of(head_, counts(), x.expires).remove(x.name);
  has_changed_ = true;
}

void slot_database::evict_later(const std::optional<database_terms>& terms) {
  if (!terms && !counts().evicts_later)
    return;
  counts().evicts_later = terms.has_value();
  has_changed_ = true;
  const auto row = database_row(eviction_letter);
  rows_->remove_unread(row);
  if (terms)
    rows_->put(row, {database_mark_row, 0, wall_ms_, storage::written_by([&](auto& out) {
                       out.number(static_cast<std::uint8_t>(terms->policy));
                       out.number(terms->bytes_max);
                     })});
}

// -- the end of an evaluation

// The counts are written with each change, even if they stay the same. So a lost record is never
// written again behind a later one, whose index it would not fit (`lost_replay`).
void slot_database::save() {
  update_index();
  if (std::exchange(has_changed_, false) && !head_.family.empty())
    write_counts(head_, counts());
}

void slot_database::count_bytes() {
  auto growth = std::int64_t{0};
  rows_->for_each_value(
    [&](const std::string& row, const std::optional<storage::row>& now) {
      const auto key = key_of(row);
      if (!key)
        return;
      has_changed_ = true;
      const auto before = rows_->original(row);
      const auto old_family = before ? storage::family_of(*before) : std::string_view{};
      const auto old_bytes = stored_bytes_of(old_family);
      if (before)
        growth
          -= static_cast<std::int64_t>(counted_bytes(*key, before->bytes) + old_bytes);
      if (!now)
        return;
      growth += static_cast<std::int64_t>(counted_bytes(*key, now->bytes));
      const auto family = storage::family_of(*now);
      if (family.empty())
        return;
      const auto stored = family == old_family ? old_bytes : stored_bytes_of(family);
      const auto bytes = grown_by(stored, rows_->growth_of(family, counted_row_bytes));
      growth += static_cast<std::int64_t>(bytes);
      if (bytes != stored)
        rows_->put_part(
          std::string{family}.append(family_bytes_suffix),
          storage::written_by([&](auto& out) { out.number(bytes); }));
    });
  if (has_changed_)
    counts().bytes = size().keys == 0 ? 0 : grown_by(counts().bytes, growth);
}

void slot_database::finish() {
  update_index();
  count_bytes();
  save();
}

} // namespace troupe::router::redis
