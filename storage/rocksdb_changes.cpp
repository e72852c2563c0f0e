#include "storage/rocksdb_changes.hpp"

#include "actors/base/assert.hpp"
#include "storage/store_wire.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <rocksdb/iterator.h>

namespace troupe::storage {

namespace {

rocksdb::Slice to_slice(std::string_view x) { return {x.data(), x.size()}; }

void must(const rocksdb::Status& status) { TROUPE_ASSERT(status.ok()); }

struct row_change {
  slot in;
  const effect* what = nullptr;
};

/// Returns the last change of each row that the records change. They are in the order of
/// RocksDB's keys, because an ascending batch takes a third less time to write.
std::vector<row_change> last_changes(const std::vector<record_ptr>& records) {
  auto result = std::vector<row_change>{};
  for (const auto& x : records) {
    if (const auto* dropped = dropped_by(*x))
      std::erase_if(result, [&](const row_change& y) { return dropped->contains(y.in); });
    for_each_effect(*x, [&](slot in, const effect& e) { result.push_back({in, &e}); });
  }
  const auto place = [](const row_change& x) {
    return std::pair<slot_space, std::string_view>{{x.in, x.what->space}, x.what->key};
  };
  std::ranges::reverse(result);
  std::ranges::stable_sort(result, {}, place);
  const auto older = std::ranges::unique(result, {}, place);
  result.erase(older.begin(), older.end());
  return result;
}

} // namespace

rocksdb::Status rocksdb_changes::take(const apply_batch& batch, rocksdb::DB& rows) {
  // First, because `last_changes` has only the changes behind it.
  for (const auto& x : batch.records)
    if (const auto* dropped = dropped_by(*x))
      must(batch_.DeleteRange(
        row_prefix({dropped->first, space::keys}),
        row_end({dropped->last, space::fields})));
  auto ended = row_place{};
  for (const auto& x : last_changes(batch.records)) {
    const auto in = slot_space{x.in, x.what->space};
    if (!ended.key.empty() && in == ended.in && x.what->key.starts_with(ended.key))
      continue; // An earlier change: no family is used again after its end.
    if (ends_family(*x.what)) {
      ended = {in, x.what->key};
      if (auto status = remove_family(ended, rows); !status.ok())
        return status;
    } else {
      take(in, *x.what);
    }
  }
  take(batch.dedup);
  return rocksdb::Status::OK();
}

void rocksdb_changes::put_own(const std::string& key, const std::string& value) {
  must(batch_.Put(key, value));
}

void rocksdb_changes::remove(const std::string& key) { must(batch_.Delete(key)); }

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
  if (i->status().IsIncomplete() || found.size() > single_rows_max)
    return batch_.DeleteRange(begin, end);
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
