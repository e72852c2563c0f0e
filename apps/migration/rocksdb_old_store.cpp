#include "apps/migration/rocksdb_old_store.hpp"

#include "actors/base/assert.hpp"
#include "actors/os/posix_disk.hpp"
#include "storage/model/store_rows.hpp"
#include "storage/store/directory.hpp"
#include "storage/store/rocksdb_failure.hpp"
#include "storage/store/rocksdb_iterator.hpp"
#include "storage/store/rocksdb_read_watch.hpp"
#include "storage/store/store_wire.hpp"

#include <memory>
#include <string_view>
#include <utility>

#include <rocksdb/db.h>
#include <rocksdb/options.h>
#include <rocksdb/snapshot.h>
#include <rocksdb/write_batch.h>

namespace troupe::migration {

namespace {

using storage::own_key;
using storage::own_row;
using storage::to_error;

constexpr auto written_batch_bytes = std::size_t{4} << 20;

/// Copies one database. The keys of both formats are the same, and so are the values of all
/// rows of slots.
class store_copier {
public:
  store_copier(
    rocksdb::DB& from, rocksdb::DB& to, conversion& rules,
    const std::function<error()>& go_on)
      : from_{&from}, to_{&to}, rules_{&rules}, go_on_{&go_on} {}

  [[nodiscard]] expected<storage::position> run() {
    if (auto failure = for_each(*from_, &store_copier::take))
      return failure;
    // In a pass of their own, because they are behind all other rows. Between those, they
    // would make all new files overlap, and RocksDB would write everything again.
    if (expires_)
      if (auto failure = for_each(*to_, &store_copier::note_expiry))
        return failure;
    // Last, so that an incomplete store never has a position.
    if (applied_.seq > lsn{0}) {
      put(
        own_key(own_row::epochs), storage::encode_epochs({{applied_.at, applied_.seq}}));
      put(own_key(own_row::applied), storage::encode_applied({applied_, 1}));
    }
    if (auto failure = write())
      return failure;
    if (auto failure = to_error(to_->Flush({}), to_->GetName()))
      return failure;
    return applied_;
  }

private:
  using row_taker = error (store_copier::*)(std::string_view key, std::string_view value);

  [[nodiscard]] error for_each(rocksdb::DB& rows, row_taker taker) {
    auto before = rocksdb::ManagedSnapshot{&rows};
    const auto visit = [&](std::string_view key, std::string_view value) {
      if (auto failure = (this->*taker)(key, value))
        return failure;
      return batch_.GetDataSize() >= written_batch_bytes ? write() : error{};
    };
    if (auto failure = storage::visit_all_rows(rows, before.snapshot(), visit))
      return failure;
    return write();
  }

  [[nodiscard]] error take(std::string_view key, std::string_view value) {
    const auto in = storage::place_of(key);
    if (!in)
      return take_own(key, value);
    auto found = storage::effect{std::string{storage::key_in_slot(key)}, storage::row{}};
    if (!storage::read_row(value, *found.value))
      return fail(ec::corrupt, "a row is too short");
    for (const auto& x : rules_->convert(std::move(found))) {
      if (!x.value)
        continue;
      const auto header = storage::row_header(*x.value);
      put(
        storage::row_key({in->slot, x.space}, x.key),
        std::string{header.data(), header.size()} + x.value->bytes);
      expires_ = expires_ || x.value->expire_at_ms != 0;
    }
    return {};
  }

  [[nodiscard]] error take_own(std::string_view key, std::string_view value) {
    if (key == own_key(own_row::applied)) {
      const auto at = decode_old_applied(value);
      if (!at)
        return at.error();
      applied_ = *at;
      return {};
    }
    if (key == own_key(own_row::config))
      return put_decoded(key, decode_old_config(value), storage::encode_config);
    if (key == own_key(own_row::slots))
      return put_decoded(key, storage::decode_slots(value), storage::encode_slots);
    if (key.starts_with(own_key(own_row::node)))
      return put_decoded(key, storage::decode_node(value), storage::encode_node);
    if (key.starts_with(own_key(own_row::client)))
      return put_decoded(key, storage::decode_client(value), [](const auto& x) {
        return storage::encode_client(conversion::convert(x));
      });
    return fail(ec::corrupt, "the key of a row is malformed");
  }

  template <class Value, class Encoder>
  [[nodiscard]] error
  put_decoded(std::string_view key, const expected<Value>& value, Encoder encoder) {
    if (!value)
      return value.error();
    put(key, encoder(*value));
    return {};
  }

  [[nodiscard]] error note_expiry(std::string_view key, std::string_view value) {
    const auto in = storage::place_of(key);
    auto found = storage::row{};
    if (in && storage::read_row_header(value, found) && found.expire_at_ms != 0)
      put(
        own_key(storage::expiry_row{
          found.expire_at_ms, {*in, std::string{storage::key_in_slot(key)}}}),
        "");
    return {};
  }

  void put(std::string_view key, std::string_view value) {
    const auto status = batch_.Put(key, value);
    TROUPE_ASSERT(status.ok());
  }

  [[nodiscard]] error write() {
    auto options = rocksdb::WriteOptions{};
    options.disableWAL = true;
    if (auto failure = to_error(to_->Write(options, &batch_), to_->GetName()))
      return failure;
    batch_.Clear();
    return (*go_on_)();
  }

  rocksdb::DB* from_;
  rocksdb::DB* to_;
  conversion* rules_;
  const std::function<error()>* go_on_;
  rocksdb::WriteBatch batch_;
  storage::position applied_;
  bool expires_ = false;
};

} // namespace

expected<storage::position> migrate_rocksdb_store(
  const storage::rocksdb_engine& engine, const std::string& from, const std::string& to,
  conversion& rules, const std::function<error()>& go_on) {
  auto reading = storage::watched_options();
  reading.max_open_files = 256;
  rocksdb::DB* opened = nullptr;
  if (auto failure = to_error(rocksdb::DB::OpenForReadOnly(reading, from, &opened), from))
    return failure;
  const auto source = std::unique_ptr<rocksdb::DB>{opened};

  // The store becomes the current one only when it is complete.
  auto result = expected<storage::position>{storage::position{}};
  const auto fill = [&](const std::string& name, bool is_new) -> error {
    auto options = engine.options();
    options.create_if_missing = is_new;
    const auto path = to + "/" + name;
    if (auto failure = to_error(rocksdb::DB::Open(options, path, &opened), path))
      return failure;
    const auto target = std::unique_ptr<rocksdb::DB>{opened};
    result = store_copier{*source, *target, rules, go_on}.run();
    return result ? error{} : result.error();
  };
  auto files = actors::posix_disk{to};
  if (auto failure = storage::open_current_store(files, {}, {}, fill))
    return failure;
  return result;
}

} // namespace troupe::migration
