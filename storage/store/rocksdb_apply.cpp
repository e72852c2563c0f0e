// Puts the changes of records into the open buffer. Part of `rocksdb_store`.
#include "actors/base/assert.hpp"
#include "storage/model/patch.hpp"
#include "storage/model/record_view.hpp"
#include "storage/model/store_rows.hpp"
#include "storage/store/rocksdb_store.hpp"
#include "storage/store/store_wire.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::storage {

error rocksdb_store::apply(const apply_batch& batch) {
  if (auto failure = make_room())
    return failure;
  const auto lock = std::scoped_lock{change_mutex_};
  if (auto failure = failure_->first())
    return failure;
  // After an error, nobody sees the changes: they are never published or flushed.
  return unless_unreadable([&] {
    for (const auto& x : batch.records)
      take(*x);
    take_group();
    std::string{}.swap(patched_.bytes); // The row may have been large.
    take(batch.dedup);
    put_own(own_key(own_row::applied), encode_applied({applied_, epochs_.size()}));
    publish();
    return error{};
  });
}

void rocksdb_store::take(const record& x) {
  TROUPE_ASSERT(x.at.seq == applied_.seq.next());
  applied_ = x.at;
  if (epochs_.empty() || epochs_.back().at < x.at.at) {
    epochs_.push_back({x.at.at, x.at.seq});
    put_own(own_key(own_row::epochs), encode_epochs(epochs_));
  }
  if (!x.is_write()) {
    take_group();
    if (const auto* config = x.get_if<shard_config>()) {
      config_ = *config;
      put_own(own_key(own_row::config), encode_config(config_));
    } else if (slots_.apply(x)) {
      put_own(own_key(own_row::slots), encode_slots(slots_));
    }
    if (const auto* dropped = dropped_by(x))
      open_->drop(*dropped);
  }
  for_each_change(x, [this](slot in, const effect_view& change) {
    const auto i = group_.count++;
    write_row_key({in, change.space}, change.key, group_.texts.at(i));
    group_.keys.at(i) = group_.texts.at(i);
    group_.changes.at(i) = change;
    if (group_.count == change_group::count_max)
      take_group();
  });
}

void rocksdb_store::take_group() {
  const auto keys = std::span{group_.keys}.first(std::exchange(group_.count, 0));
  open_->prefetch(keys);
  for (std::size_t i = 0; i < keys.size(); ++i)
    take(keys[i], group_.changes.at(i));
}

void rocksdb_store::take(const hashed_key& key, const effect_view& x) {
  if (!x.has_value) {
    open_->remove(key);
    return;
  }
  const auto header = row_header(x.type, x.version, x.expire_at_ms);
  const auto start = std::string_view{header.data(), header.size()};
  if (x.patch)
    open_->put(key, start, patched(key, x), x.expire_at_ms);
  else
    open_->put(key, start, x.bytes, x.expire_at_ms);
  if (x.expire_at_ms != 0)
    expiries_.buffered(x.expire_at_ms);
}

// Most patches are for rows of the open buffer. These need no allocation.
std::string_view rocksdb_store::patched(const hashed_key& key, const effect_view& x) {
  const auto buffered = open_->find(key, all_changes);
  auto exists = buffered.bytes && read_row(*buffered.bytes, patched_);
  if (!buffered.is_known) {
    if (auto old = published_rows().get_row(key.text)) {
      patched_ = *std::move(old);
      exists = true;
    }
  }
  if (!exists || !apply_patch(x, patched_))
    published_rows().give_up(fail(
      ec::corrupt, fmt::format(
                     "a patch of version {} of a row does not fit the stored row",
                     x.patch->base_version)));
  return patched_.bytes;
}

void rocksdb_store::take(const dedup_changes& x) {
  for (const auto& [client, row] : x.clients) {
    if (row)
      put_own(own_key(client), encode_client(*row));
    else
      open_->remove(own_key(client));
  }
  for (const auto& [node, row] : x.nodes)
    put_own(own_key(node), encode_node(row));
  if (x.limits)
    put_own(own_key(own_row::replies), encode_limits(*x.limits));
}

void rocksdb_store::put_own(const std::string& key, const std::string& value) {
  open_->put(key, {}, value);
}

void rocksdb_store::publish() {
  open_->publish();
  open_bytes_ = open_->bytes();
  memory_.set(open_bytes_ + flushing_bytes_);
}

expected<expired_rows>
rocksdb_store::find_expired(std::uint64_t wall_ms, std::size_t count_max) {
  if (auto failure = make_room())
    return failure;
  const auto lock = std::scoped_lock{change_mutex_};
  if (auto failure = failure_->first())
    return failure;
  return unless_unreadable([&]() -> expected<expired_rows> {
    auto result
      = expiries_.find(published_rows(), *open_, flushing_.get(), wall_ms, count_max);
    result.as_of = applied_.seq;
    publish();
    return result;
  });
}

} // namespace troupe::storage
