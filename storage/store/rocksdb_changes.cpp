#include "storage/store/rocksdb_changes.hpp"

#include "actors/base/assert.hpp"
#include "storage/store/store_wire.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include <rocksdb/iterator.h>
#include <rocksdb/slice_transform.h>

namespace troupe::storage {

namespace {

rocksdb::Slice to_slice(std::string_view x) { return {x.data(), x.size()}; }

void must(const rocksdb::Status& status) { TROUPE_ASSERT(status.ok()); }

/// Whether a deleted range may begin with this key: it names a space or a family.
bool may_begin_range(const rocksdb::Slice& key) {
  return key.size() == row_key_prefix_bytes
         || key.size() == row_key_prefix_bytes + family_id_bytes;
}

/// Gives all keys the same insert hint, except those of deleted ranges. RocksDB 7.8 keeps
/// ranges in another skip list, and a shared hint corrupts both lists (its issue 5118).
class one_hint final : public rocksdb::SliceTransform {
public:
  [[nodiscard]] const char* Name() const override { return "troupe.one_hint"; }
  [[nodiscard]] rocksdb::Slice Transform(const rocksdb::Slice&) const override {
    return {};
  }
  [[nodiscard]] bool InDomain(const rocksdb::Slice& key) const override {
    return !may_begin_range(key);
  }
};

struct row_change {
  slot_space in;
  std::string_view key; // Views `what->key`, so that sorting need not read `what`.
  const effect* what = nullptr;
};

/// Returns the last change of each row that the records change. They are in the order of
/// RocksDB's keys, because RocksDB writes a sorted batch faster (see `speed_up`).
std::vector<row_change> last_changes(const std::vector<record_ptr>& records) {
  auto result = std::vector<row_change>{};
  result.reserve(records.size());
  for (const auto& x : records) {
    if (const auto* dropped = dropped_by(*x))
      std::erase_if(
        result, [&](const row_change& y) { return dropped->contains(y.in.slot); });
    for_each_effect(*x, [&](slot in, const effect& e) {
      result.push_back({{in, e.space}, e.key, &e});
    });
  }
  const auto place = [](const row_change& x) { return std::tie(x.in, x.key); };
  std::ranges::reverse(result);
  std::ranges::stable_sort(result, {}, place);
  const auto same_place
    = [&place](const row_change& x, const row_change& y) { return place(x) == place(y); };
  result.erase(std::unique(result.begin(), result.end(), same_place), result.end());
  return result;
}

} // namespace

// A batch is sorted by key. With an insert hint, RocksDB searches its skip list from the
// previous row instead of from the top. That saves a third of the time to insert.
void rocksdb_changes::speed_up(rocksdb::Options& out) {
  out.allow_concurrent_memtable_write = false; // One thread writes to a store.
  out.memtable_insert_with_hint_prefix_extractor = std::make_shared<one_hint>();
}

rocksdb::Status rocksdb_changes::take(const apply_batch& batch, rocksdb::DB& rows) {
  // First, because `last_changes` has only the changes behind it.
  for (const auto& x : batch.records)
    if (const auto* dropped = dropped_by(*x))
      remove_range(
        row_prefix({dropped->first, space::keys}),
        row_end({dropped->last, space::fields}));
  auto ended = row_place{};
  for (const auto& x : last_changes(batch.records)) {
    if (!ended.key.empty() && x.in == ended.in && x.key.starts_with(ended.key))
      continue; // An earlier change: no family is used again after its end.
    if (ends_family(*x.what)) {
      ended = {x.in, x.what->key};
      if (auto status = remove_family(ended, rows); !status.ok())
        return status;
    } else {
      take(x.in, *x.what);
    }
  }
  take(batch.dedup);
  return rocksdb::Status::OK();
}

void rocksdb_changes::put_own(const std::string& key, const std::string& value) {
  must(batch_.Put(key, value));
}

void rocksdb_changes::remove(const std::string& key) { must(batch_.Delete(key)); }

void rocksdb_changes::remove_range(const std::string& begin, const std::string& end) {
  TROUPE_ASSERT(may_begin_range(begin));
  must(batch_.DeleteRange(begin, end));
}

/// Deletes the rows of a small family one by one. RocksDB can delete a range at once, but
/// every such range slows down all reads until it is compacted away.
rocksdb::Status rocksdb_changes::remove_family(const row_place& id, rocksdb::DB& rows) {
  constexpr auto single_rows_max = std::size_t{256};
  const auto begin = row_key(id.in, id.key);
  const auto end = row_key(id.in, family_after(id.key));
  const auto bound = rocksdb::Slice{end};
  auto when = rocksdb::ReadOptions{};
  when.iterate_upper_bound = &bound;
  when.max_skippable_internal_keys = 4 * single_rows_max; // Rows deleted earlier.
  const auto i = std::unique_ptr<rocksdb::Iterator>{rows.NewIterator(when)};
  auto found = std::vector<std::string>{};
  for (i->Seek(begin); i->Valid() && found.size() <= single_rows_max; i->Next())
    found.push_back(i->key().ToString());
  if (i->status().IsIncomplete() || found.size() > single_rows_max) {
    remove_range(begin, end);
    return rocksdb::Status::OK();
  }
  for (const auto& key : found)
    remove(key);
  return i->status();
}

void rocksdb_changes::take(slot_space in, const effect& x) {
  put(row_prefix(in), x);
  if (!x.value || x.value->expire_at_ms == 0)
    return;
  put_own(own_key(expiry_row{x.value->expire_at_ms, {in, x.key}}), {});
  next_expiry_ms_ = std::min(next_expiry_ms_, x.value->expire_at_ms);
}

/// Writes key and value from their parts, so that the bytes of a row are copied only once.
void rocksdb_changes::put(const std::string& prefix, const effect& x) {
  auto key = std::array{to_slice(prefix), to_slice(x.key)};
  auto key_parts = rocksdb::SliceParts{key.data(), static_cast<int>(key.size())};
  if (!x.value) {
    must(batch_.Delete(key_parts));
    return;
  }
  auto header = row_header(*x.value);
  auto value
    = std::array{to_slice({header.data(), header.size()}), to_slice(x.value->bytes)};
  must(batch_.Put(key_parts, {value.data(), static_cast<int>(value.size())}));
}

void rocksdb_changes::take(const dedup_changes& x) {
  for (const auto& [client, row] : x.clients) {
    if (row)
      put_own(own_key(client), encode_client(*row));
    else
      remove(own_key(client));
  }
  for (const auto& [node, row] : x.nodes)
    put_own(own_key(node), encode_node(row));
  if (x.limits)
    put_own(own_key(own_row::replies), encode_limits(*x.limits));
}

} // namespace troupe::storage
