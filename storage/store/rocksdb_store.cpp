#include "storage/store/rocksdb_store.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/bytes.hpp"
#include "storage/model/row_iterator.hpp"
#include "storage/model/store_rows.hpp"
#include "storage/store/rocksdb_changes.hpp"
#include "storage/store/rocksdb_error.hpp"
#include "storage/store/store_wire.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include <rocksdb/iterator.h>
#include <rocksdb/snapshot.h>
#include <rocksdb/write_batch.h>

namespace troupe::storage {

namespace {

rocksdb::Slice slice_of(std::string_view x) { return {x.data(), x.size()}; }
std::string_view view_of(const rocksdb::Slice& x) { return {x.data(), x.size()}; }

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

error no_expiry_row() {
  return fail(ec::corrupt, "the key of an expiry time is malformed");
}

[[noreturn]] void give_up(const error& why) { throw unreadable_row{why}; }

/// One iterator of RocksDB for all slots, because a new one costs more than a search.
class bounded_iterator final : public row_iterator {
public:
  bounded_iterator(rocksdb::DB& rows, rocksdb::ReadOptions when, rocksdb_failure& failure)
      : failure_{&failure} {
    // Without it, a search that finds nothing steps through all deleted rows behind it.
    when.iterate_upper_bound = &bound_;
    rows_.reset(rows.NewIterator(when));
  }

  bool seek(slot_space in, std::string_view from, std::string_view end) override {
    end_ = end.empty() ? row_end(in) : row_key(in, end);
    bound_ = slice_of(end_);
    const auto start = row_key(in, from);
    if (start >= end_)
      return false;
    rows_->Seek(start);
    return is_valid();
  }
  bool next() override {
    rows_->Next();
    return is_valid();
  }

  [[nodiscard]] std::string_view key() const override {
    return key_in_slot(view_of(rows_->key()));
  }
  [[nodiscard]] row value(bool with_bytes) const override {
    auto result = row{};
    if (!(with_bytes ? read_row : read_row_header)(view_of(rows_->value()), result))
      give_up(failure_->note(fail(ec::corrupt, "a row is too short")));
    return result;
  }

private:
  [[nodiscard]] bool is_valid() const {
    if (!rows_->Valid() && !rows_->status().ok())
      give_up(failure_->note(rows_->status(), "scanning rows"));
    return rows_->Valid();
  }

  rocksdb_failure* failure_;
  std::string end_;
  rocksdb::Slice bound_;
  std::unique_ptr<rocksdb::Iterator> rows_;
};

} // namespace

/// A snapshot.
class rocksdb_store::moment final : public row_view {
public:
  explicit moment(const rocksdb_store& rows) : rows_{&rows}, snapshot_{rows.rows_.get()} {
    when_.snapshot = snapshot_.snapshot();
  }

  [[nodiscard]] const rocksdb::ReadOptions& when() const { return when_; }

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override {
    return rows_->get(when_, in, key);
  }
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override {
    rows_->scan(when_, in, from, visit);
  }
  [[nodiscard]] std::unique_ptr<row_iterator> iterate() const override {
    return std::make_unique<bounded_iterator>(*rows_->rows_, when_, *rows_->failure_);
  }

private:
  const rocksdb_store* rows_;
  rocksdb::ManagedSnapshot snapshot_;
  rocksdb::ReadOptions when_;
};

expected<std::shared_ptr<rocksdb_store>> rocksdb_store::open(
  rocksdb::Options options, const std::string& directory, const std::string& name) {
  auto failure = std::make_shared<rocksdb_failure>(directory);
  options.listeners.push_back(failure);
  auto path = directory + "/" + name;
  rocksdb::DB* opened = nullptr;
  if (auto trouble = to_error(rocksdb::DB::Open(options, path, &opened), path))
    return trouble;
  auto result = std::shared_ptr<rocksdb_store>{new rocksdb_store{
    directory, std::unique_ptr<rocksdb::DB>{opened}, std::move(failure)}};
  if (auto trouble = result->load_first_rows())
    return trouble;
  if (auto trouble = result->load_next_expiry())
    return trouble;
  return result;
}

// -- reading

std::optional<row> rocksdb_store::get(slot_space in, std::string_view key) const {
  return get(rocksdb::ReadOptions{}, in, key);
}

std::optional<row>
rocksdb_store::get_from_memory(slot_space in, std::string_view key) const {
  auto when = rocksdb::ReadOptions{};
  when.read_tier = rocksdb::kBlockCacheTier;
  return get(when, in, key);
}

std::optional<row> rocksdb_store::get(
  const rocksdb::ReadOptions& when, slot_space in, std::string_view key) const {
  auto value = rocksdb::PinnableSlice{};
  auto status = rows_->Get(when, rows_->DefaultColumnFamily(), row_key(in, key), &value);
  if (status.IsNotFound())
    return std::nullopt;
  // If the file with the key is not open, RocksDB reports success and no value.
  if (
    status.IsIncomplete()
    || (status.ok() && value.empty() && when.read_tier == rocksdb::kBlockCacheTier))
    throw cold_row{};
  if (!status.ok())
    give_up(failure_->note(status, "reading a row"));
  auto result = row{};
  if (!read_row(view_of(value), result))
    give_up(failure_->note(fail(ec::corrupt, "a row is too short")));
  return result;
}

void rocksdb_store::scan(
  slot_space in, std::string_view from, const row_visitor& visit) const {
  scan(rocksdb::ReadOptions{}, in, from, visit);
}

void rocksdb_store::scan(
  rocksdb::ReadOptions when, slot_space in, std::string_view from,
  const row_visitor& visit) const {
  auto end = row_end(in);
  auto bound = slice_of(end);
  when.iterate_upper_bound = &bound;
  auto i = std::unique_ptr<rocksdb::Iterator>{rows_->NewIterator(when)};
  auto value = row{};
  for (i->Seek(row_key(in, from)); i->Valid(); i->Next()) {
    if (!read_row(view_of(i->value()), value))
      give_up(failure_->note(fail(ec::corrupt, "a row is too short")));
    if (!visit(key_in_slot(view_of(i->key())), value))
      return;
  }
  if (auto status = i->status(); !status.ok())
    give_up(failure_->note(status, "scanning rows"));
}

std::unique_ptr<row_view> rocksdb_store::snapshot() const {
  return std::make_unique<moment>(*this);
}

std::function<std::uint64_t()> rocksdb_store::digest_of_now() const {
  return [this, now = std::make_shared<moment>(*this)] { return digest(now->when()); };
}

std::uint64_t rocksdb_store::digest(rocksdb::ReadOptions when) const {
  when.fill_cache = false;
  auto result = std::uint64_t{0};
  auto i = std::unique_ptr<rocksdb::Iterator>{rows_->NewIterator(when)};
  const auto add_until = [&](const std::string& end) {
    for (; i->Valid() && view_of(i->key()) < end; i->Next()) {
      result = add_to_digest(result, view_of(i->key()));
      result = add_to_digest(result, view_of(i->value()));
    }
  };
  i->SeekToFirst();
  add_until(own_key(own_row::epochs));
  // What it notes about itself differs between replicas, and so do the expiry times that
  // they have already removed.
  i->Seek(own_key(own_row::config));
  add_until(own_key(own_row::expiry));
  if (auto status = i->status(); !status.ok())
    give_up(failure_->note(status, "reading all rows"));
  return result;
}

// -- what it has applied

position rocksdb_store::applied() const {
  auto lock = std::scoped_lock{mutex_};
  return applied_;
}

expected<std::string> rocksdb_store::read_own(const std::string& key) const {
  auto result = std::string{};
  auto status = rows_->Get({}, key, &result);
  if (status.IsNotFound())
    return std::string{};
  if (!status.ok())
    return failure_->note(status, "reading its own rows");
  return result;
}

error rocksdb_store::load_first_rows() {
  auto at = read_own(own_key(own_row::applied));
  auto config = read_own(own_key(own_row::config));
  auto slots = read_own(own_key(own_row::slots));
  auto epochs = read_own(own_key(own_row::epochs));
  for (const auto* found : {&at, &config, &slots, &epochs})
    if (!*found)
      return found->error();
  if (at->empty())
    return {}; // Nothing was ever flushed. The log is applied from its beginning.
  const auto applied = decode_applied(*at);
  if (!applied)
    return applied.error();
  applied_ = applied->at;
  auto known = decode_epochs(*epochs);
  if (!known)
    return std::move(known.error());
  epochs_ = std::move(*known);
  // An earlier version has written to the store, and did not note the epochs.
  if (epochs_.size() != applied->epoch_count || epochs_.empty())
    epochs_ = {{applied_.at, applied_.seq}};
  if (!config->empty()) {
    auto decoded = decode_config(*config);
    if (!decoded)
      return std::move(decoded.error());
    config_ = std::move(*decoded);
  }
  auto decoded = decode_slots(*slots);
  if (!decoded)
    return std::move(decoded.error());
  slots_ = std::move(*decoded);
  return {};
}

error rocksdb_store::load_dedup(dedup_table& out) const {
  auto i = std::unique_ptr<rocksdb::Iterator>{rows_->NewIterator({})};
  auto end = own_key(own_row::expiry);
  i->Seek(own_key(own_row::client));
  for (; i->Valid() && view_of(i->key()) < end; i->Next()) {
    auto client = client_id{};
    auto node = node_id{};
    if (read_own_key(view_of(i->key()), client)) {
      auto row = decode_client(view_of(i->value()));
      if (!row)
        return std::move(row.error());
      out.restore(client, std::move(*row));
    } else if (read_own_key(view_of(i->key()), node)) {
      auto row = decode_node(view_of(i->value()));
      if (!row)
        return std::move(row.error());
      out.restore(node, std::move(*row));
    } else if (view_of(i->key()) == own_key(own_row::replies)) {
      auto limits = decode_limits(view_of(i->value()));
      if (!limits)
        return std::move(limits.error());
      out.restore(*limits);
    } else {
      return fail(ec::corrupt, "the key of a store's own row is malformed");
    }
  }
  return failure_->note(i->status(), "reading its own rows");
}

expected<applied_state> rocksdb_store::load() {
  auto result = applied_state{applied(), config_, slots_, {}, epochs_};
  if (auto trouble = load_dedup(result.dedup))
    return failure_->note(std::move(trouble));
  return result;
}

error rocksdb_store::apply(const apply_batch& batch) {
  if (auto trouble = failure_->first())
    return trouble;
  auto all = rocksdb_changes{bytes_of(batch)};
  if (auto trouble = failure_->note(all.take(batch, *rows_), "deleting rows"))
    return trouble;
  auto at = applied();
  const auto epoch_count = epochs_.size();
  for (const auto& x : batch.records) {
    TROUPE_ASSERT(x->at.seq == at.seq.next());
    at = x->at;
    if (epochs_.empty() || epochs_.back().at < at.at)
      epochs_.push_back({at.at, at.seq});
    if (const auto* config = x->get_if<shard_config>()) {
      config_ = *config;
      all.put_own(own_key(own_row::config), encode_config(config_));
    } else if (slots_.apply(*x)) {
      all.put_own(own_key(own_row::slots), encode_slots(slots_));
    }
  }
  if (epochs_.size() > epoch_count)
    all.put_own(own_key(own_row::epochs), encode_epochs(epochs_));
  all.put_own(own_key(own_row::applied), encode_applied({at, epochs_.size()}));

  if (auto trouble = write(all.batch(), "applying records"))
    return trouble;
  next_expiry_ms_ = std::min(next_expiry_ms_, all.next_expiry_ms());
  auto lock = std::scoped_lock{mutex_};
  applied_ = at;
  return {};
}

error rocksdb_store::write(rocksdb::WriteBatch& what, const char* doing) {
  auto options = rocksdb::WriteOptions{};
  options.disableWAL = true;
  return failure_->note(rows_->Write(options, &what), doing);
}

// -- rows that expire

error rocksdb_store::load_next_expiry() {
  auto i = std::unique_ptr<rocksdb::Iterator>{rows_->NewIterator({})};
  i->Seek(own_key(own_row::expiry));
  if (i->Valid()) {
    auto first = expiry_row{};
    if (!read_own_key(view_of(i->key()), first))
      return failure_->note(no_expiry_row());
    next_expiry_ms_ = first.at_ms;
  }
  return failure_->note(i->status(), "reading its own rows");
}

expected<bool> rocksdb_store::add_expired(const expiry_row& x, expired_rows& to) const {
  auto value = rocksdb::PinnableSlice{};
  auto status
    = rows_->Get({}, rows_->DefaultColumnFamily(), row_key(x.of.in, x.of.key), &value);
  if (status.IsNotFound())
    return false;
  if (!status.ok())
    return failure_->note(status, "reading a row");
  auto found = row{};
  if (!read_row_header(view_of(value), found))
    return failure_->note(fail(ec::corrupt, "a row is too short"));
  if (found.expire_at_ms != x.at_ms)
    return false;
  if (found.type == owner_row)
    found.bytes = view_of(value).substr(row_header_bytes);
  to.add(x.of, found);
  return true;
}

expected<expired_rows>
rocksdb_store::find_expired(std::uint64_t wall_ms, std::size_t count_max) {
  auto result = expired_rows{applied().seq, {}};
  auto outdated = rocksdb::WriteBatch{};
  auto next = expiry_row{next_expiry_ms_, {}};
  auto i = std::unique_ptr<rocksdb::Iterator>{rows_->NewIterator({})};
  i->Seek(own_key(next));
  next_expiry_ms_ = no_expiry;
  for (; i->Valid(); i->Next(), --count_max) {
    if (!read_own_key(view_of(i->key()), next))
      return failure_->note(no_expiry_row());
    if (next.at_ms > wall_ms || count_max == 0) {
      next_expiry_ms_ = std::min(next_expiry_ms_, next.at_ms);
      break;
    }
    auto current = add_expired(next, result);
    if (!current)
      return std::move(current.error());
    if (*current) {
      next_expiry_ms_ = std::min(next_expiry_ms_, next.at_ms);
    } else {
      auto status = outdated.Delete(i->key());
      TROUPE_ASSERT(status.ok());
    }
  }
  if (auto trouble = failure_->note(i->status(), "reading its own rows"))
    return trouble;
  if (outdated.Count() > 0)
    if (auto trouble = write(outdated, "removing expiry times"))
      return trouble;
  return result;
}

// -- durability

expected<position> rocksdb_store::flush() {
  // Read before flushing: later batches may or may not be part of the flush.
  auto result = applied();
  auto status = rows_->Flush(rocksdb::FlushOptions{});
  if (auto trouble = failure_->note(status, "flushing"))
    return trouble;
  return result;
}

} // namespace troupe::storage
