#include "storage/store/rocksdb_rows.hpp"

#include "actors/base/bytes.hpp"
#include "storage/model/row_census.hpp"
#include "storage/model/row_scan.hpp"
#include "storage/model/store_rows.hpp"
#include "storage/store/rocksdb_page_cache.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

std::uint64_t add_to_digest(std::uint64_t digest, std::string_view bytes) {
  // Two checksums with different seeds, both over the length as well.
  auto length = std::array<std::byte, 8>{};
  store_u64(length.data(), bytes.size());
  auto add
    = [&](std::uint32_t seed) { return crc32c(as_bytes(bytes), crc32c(length, seed)); };
  auto low = add(static_cast<std::uint32_t>(digest));
  auto high = add(static_cast<std::uint32_t>(digest >> 32) ^ 0x5bd1e995U);
  return std::uint64_t{high} << 32 | low;
}

class slot_iterator final : public row_iterator {
public:
  explicit slot_iterator(const rocksdb_rows& rows) : rows_{&rows}, all_{rows} {}

  bool seek(slot_space in, std::string_view from, std::string_view end) override {
    return all_.seek(row_key(in, from), end.empty() ? row_end(in) : row_key(in, end));
  }
  bool next() override { return all_.next(); }

  [[nodiscard]] std::string_view key() const override { return key_in_slot(all_.key()); }
  [[nodiscard]] row value(bool with_bytes) const override {
    return rows_->row_of(all_.value(), with_bytes);
  }

private:
  const rocksdb_rows* rows_;
  merged_iterator all_;
};

} // namespace

// -- single rows

void rocksdb_rows::give_up(const rocksdb::Status& status, const char* doing) const {
  throw unreadable_row{failure->note(status, doing)};
}

void rocksdb_rows::give_up(error why) const {
  throw unreadable_row{failure->note(std::move(why))};
}

row rocksdb_rows::row_of(std::string_view value, bool with_bytes) const {
  auto result = row{};
  if (!(with_bytes ? read_row : read_row_header)(value, result))
    give_up(fail(ec::corrupt, "a row is too short"));
  return result;
}

buffered_value rocksdb_rows::find_buffered(std::string_view key) const {
  for (const auto& [changes, as_of] : buffers)
    if (changes && as_of > 0)
      if (const auto found = changes->find(key, as_of); found.is_known)
        return found;
  return {};
}

std::optional<row> rocksdb_rows::get_row(std::string_view key) const {
  if (const auto found = find_buffered(key); found.is_known)
    return found.bytes ? std::optional{row_of(*found.bytes)} : std::nullopt;
  return get_stored(key, read_reach::disk).value;
}

memory_read rocksdb_rows::get_stored(std::string_view key, read_reach reach) const {
  auto how = rocksdb::ReadOptions{};
  how.snapshot = snapshot;
  auto cache = std::optional<page_cache_only>{};
  if (reach == read_reach::page_cache)
    cache.emplace();
  else if (reach == read_reach::block_cache)
    how.read_tier = rocksdb::kBlockCacheTier;
  auto value = rocksdb::PinnableSlice{};
  const auto status = files->Get(how, files->DefaultColumnFamily(), key, &value);
  if (cache && cache->has_missed())
    return {.is_cold = true};
  if (status.IsNotFound())
    return {};
  // Errors are for a reader that may wait, because damage is noted on disk. If the file with the
  // key is not open, RocksDB reports success and no value.
  if (reach != read_reach::disk && (!status.ok() || value.size() < row_header_bytes))
    return {.is_cold = true};
  if (!status.ok())
    give_up(status, "reading a row");
  return {false, row_of(value.ToStringView())};
}

// In pieces, because all values of a piece are in memory at once.
void rocksdb_rows::get_many(
  std::span<const std::string_view> keys, const value_visitor& visit) const {
  constexpr auto piece = std::size_t{16};
  auto how = rocksdb::ReadOptions{};
  how.snapshot = snapshot;
  for (std::size_t first = 0; first < keys.size(); first += piece) {
    const auto count = std::min(piece, keys.size() - first);
    auto buffered = std::array<buffered_value, piece>{};
    auto asked = std::array<rocksdb::Slice, piece>{};
    auto asked_count = std::size_t{0};
    for (std::size_t i = 0; i < count; ++i) {
      buffered.at(i) = find_buffered(keys[first + i]);
      if (!buffered.at(i).is_known)
        asked.at(asked_count++) = keys[first + i];
    }
    auto values = std::array<rocksdb::PinnableSlice, piece>{};
    auto statuses = std::array<rocksdb::Status, piece>{};
    files->MultiGet(
      how, files->DefaultColumnFamily(), asked_count, asked.data(), values.data(),
      statuses.data());
    // Before any value is used: a failure can spoil the result for a repeated key.
    for (const auto& x : std::span{statuses}.first(asked_count))
      if (!x.ok() && !x.IsNotFound())
        give_up(x, "reading a row");
    for (std::size_t i = 0, stored = 0; i < count; ++i) {
      auto value = buffered.at(i).bytes;
      if (!buffered.at(i).is_known) {
        if (statuses.at(stored).ok())
          value = values.at(stored).ToStringView();
        ++stored;
      }
      if (!visit(first + i, value))
        return;
    }
  }
}

// -- ranges

merged_iterator::merged_iterator(const rocksdb_rows& rows, rocksdb::ReadOptions how)
    : rows_{&rows} {
  for (std::size_t i = 0; i < cursors_.size(); ++i)
    if (const auto& x = rows.buffers.at(i); x.changes)
      cursors_.at(i) = {&x, x.changes->in_order()};
  how.snapshot = rows.snapshot;
  // Without it, a search that finds nothing steps through all deleted rows behind it.
  how.iterate_upper_bound = &bound_;
  stored_.emplace(*rows.files, how);
}

bool merged_iterator::seek(std::string_view from, std::string end) {
  end_ = std::move(end);
  bound_ = end_;
  if (from >= end_)
    return false;
  stored_->seek(from);
  for (auto& x : cursors_)
    if (x.entries)
      x.index = change_buffer::lower_bound(*x.entries, from);
  return settle();
}

bool merged_iterator::next() {
  leave_key();
  return settle();
}

/// Goes on to the first key that is not deleted.
bool merged_iterator::settle() {
  for (; find_least_key(); leave_key())
    if (const auto found = value_at_key()) {
      value_ = *found;
      return true;
    }
  return false;
}

bool merged_iterator::find_least_key() {
  if (!stored_->is_valid() && !stored_->status().ok())
    rows_->give_up(stored_->status(), "scanning rows");
  stored_is_at_key_ = stored_->is_valid();
  key_ = stored_is_at_key_ ? stored_->key() : std::string_view{end_};
  for (const auto& x : cursors_)
    if (const auto* entry = x.current(); entry != nullptr && entry->key() < key_) {
      key_ = entry->key();
      stored_is_at_key_ = false;
    }
  for (auto& x : cursors_) {
    const auto* entry = x.current();
    x.at_key = entry != nullptr && entry->key() == key_ ? entry : nullptr;
  }
  return key_ < end_;
}

std::optional<std::string_view> merged_iterator::value_at_key() const {
  for (const auto& x : cursors_)
    if (x.entries)
      if (const auto found = x.of->changes->value_of(key_, x.at_key, x.of->as_of);
          found.is_known)
        return found.bytes;
  if (stored_is_at_key_)
    return stored_->value();
  return std::nullopt;
}

void merged_iterator::leave_key() {
  for (auto& x : cursors_)
    if (x.at_key != nullptr)
      ++x.index;
  if (stored_is_at_key_)
    stored_->next();
}

// -- snapshots

rocksdb_snapshot::rocksdb_snapshot(rocksdb_rows rows)
    : snapshot_{rows.files}, rows_{std::move(rows)} {
  rows_.snapshot = snapshot_.snapshot();
}

std::optional<row> rocksdb_snapshot::get(slot_space in, std::string_view key) const {
  return rows_.get_row(row_key(in, key));
}

void rocksdb_snapshot::scan(
  slot_space in, std::string_view from, const row_visitor& visit) const {
  auto i = slot_iterator{rows_};
  for (auto found = i.seek(in, from, {}); found && visit(i.key(), i.value(true));)
    found = i.next();
}

std::unique_ptr<row_iterator> rocksdb_snapshot::iterate() const {
  return std::make_unique<slot_iterator>(rows_);
}

// Without `merged_iterator`, whose result it confirms.
row_census rocksdb_snapshot::census(const row_span& of) const {
  const auto from = row_key(of.from.in, of.from.key);
  const auto end = row_key(of.end.in, of.end.key);
  auto result = row_census{};
  if (from >= end)
    return result;
  auto newer = rocksdb_rows{}; // The buffers that are counted already.
  const auto count = [&](std::string_view key, std::string_view value) {
    if (
      !newer.find_buffered(key).is_known
      && rows_.row_of(value, false).version < of.version_end)
      result.add(key, value);
  };
  for (std::size_t i = 0; i < rows_.buffers.size(); ++i) {
    const auto& buffer = rows_.buffers.at(i);
    if (!buffer.changes)
      continue;
    const auto entries = buffer.changes->in_order();
    const auto behind = change_buffer::lower_bound(*entries, end);
    for (auto at = change_buffer::lower_bound(*entries, from); at < behind; ++at) {
      const auto* x = (*entries)[at].what;
      if (const auto value = buffer.changes->value_of(x->key(), x, buffer.as_of).bytes)
        count(x->key(), *value);
    }
    newer.buffers.at(i) = buffer;
  }
  if (const auto status = visit_backwards(*rows_.files, rows_.snapshot, from, end, count);
      !status.ok())
    rows_.give_up(status, "counting rows");
  return result;
}

std::uint64_t rocksdb_snapshot::digest() const {
  auto how = rocksdb::ReadOptions{};
  how.fill_cache = false;
  auto i = merged_iterator{rows_, how};
  auto result = std::uint64_t{0};
  const auto add = [&](std::string_view from, own_row end) {
    for (auto found = i.seek(from, own_key(end)); found; found = i.next())
      result = add_to_digest(add_to_digest(result, i.key()), i.value());
  };
  add({}, own_row::epochs);
  // What it notes about itself differs between replicas, and so do the expiry times that
  // they have already removed.
  add(own_key(own_row::config), own_row::expiry);
  return result;
}

} // namespace troupe::storage
