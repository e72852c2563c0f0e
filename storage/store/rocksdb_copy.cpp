#include "storage/store/rocksdb_copy.hpp"

#include "storage/model/store_rows.hpp"
#include "storage/store/rocksdb_failure.hpp"
#include "storage/store/rocksdb_iterator.hpp"
#include "storage/store/rocksdb_read_watch.hpp"
#include "storage/store/rocksdb_store.hpp"
#include "storage/store/store_wire.hpp"

#include <memory>
#include <utility>

#include <rocksdb/db.h>
#include <rocksdb/options.h>
#include <rocksdb/utilities/checkpoint.h>

namespace troupe::storage {

namespace {

expected<std::unique_ptr<rocksdb::DB>> open_copy(const std::string& path) {
  auto options = watched_options();
  options.max_open_files = 256;
  rocksdb::DB* opened = nullptr;
  if (auto failure = to_error(rocksdb::DB::OpenForReadOnly(options, path, &opened), path))
    return failure;
  return std::unique_ptr<rocksdb::DB>{opened};
}

expected<position> position_of(rocksdb::DB& copy, const std::string& path) {
  auto bytes = std::string{};
  const auto status = copy.Get({}, own_key(own_row::applied), &bytes);
  if (status.IsNotFound())
    return position{}; // Nothing was applied.
  if (auto failure = to_error(status, path))
    return failure;
  const auto found = decode_applied(bytes);
  return found ? expected<position>{found->at} : found.error();
}

expected<slot_ownership> slots_in(rocksdb::DB& copy, const std::string& path) {
  auto bytes = std::string{};
  const auto status = copy.Get({}, own_key(own_row::slots), &bytes);
  if (auto failure = status.IsNotFound() ? error{} : to_error(status, path))
    return failure;
  return decode_slots(bytes);
}

class rows_of_copy final : public row_view {
public:
  rows_of_copy(rocksdb::DB& copy, std::string path)
      : copy_{&copy}, path_{std::move(path)} {}

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override {
    auto bytes = std::string{};
    const auto status = copy_->Get({}, row_key(in, key), &bytes);
    if (status.IsNotFound())
      return std::nullopt;
    check(status);
    return row_of(bytes);
  }

  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override {
    const auto end = row_end(in);
    const auto bound = rocksdb::Slice{end};
    auto options = rocksdb::ReadOptions{};
    options.iterate_upper_bound = &bound;
    auto i = checked_iterator{*copy_, options};
    for (i.seek(row_key(in, from)); i.is_valid(); i.next())
      if (!visit(key_in_slot(i.key()), row_of(i.value())))
        return;
    check(i.status());
  }

private:
  void check(const rocksdb::Status& status) const {
    if (!status.ok())
      throw unreadable_row{to_error(status, path_)};
  }

  [[nodiscard]] row row_of(std::string_view stored) const {
    auto result = row{};
    if (!read_row(stored, result))
      throw unreadable_row{fail(ec::corrupt, path_ + ": a row is malformed")};
    return result;
  }

  rocksdb::DB* copy_;
  std::string path_;
};

} // namespace

expected<store_copy> rocksdb_store::copy_to(const std::string& name) {
  const auto path = directory_ + "/" + name;
  auto result = store_copy{};
  if (auto flushed = flush(); !flushed)
    return std::move(flushed.error());
  if (auto failure = to_error(rows_->GetDbIdentity(result.database), directory_))
    return failure;
  rocksdb::Checkpoint* made = nullptr;
  if (auto failure = to_error(rocksdb::Checkpoint::Create(rows_.get(), &made), path))
    return failure;
  const auto checkpoint = std::unique_ptr<rocksdb::Checkpoint>{made};
  if (auto failure = to_error(checkpoint->CreateCheckpoint(path, 0), path))
    return failure;
  // The store may be flushed again during the checkpoint, so read the position from the copy.
  const auto copy = open_copy(path);
  const auto at = copy ? position_of(**copy, path) : copy.error();
  if (!at) {
    // The store shares the named file, but may have the damaged block in the cache. Without this, it
    // would stay in service, and each copy would fail until the next scrub.
    for (const auto& x : files())
      if (
        sentence_of(at.error()).find(x.path.substr(x.path.rfind('/')))
        != std::string::npos)
        if (auto damage = check_file(x); damage == ec::corrupt)
          return failure_->note(std::move(damage));
    return at.error();
  }
  result.at = *at;
  result.path = path;
  return result;
}

expected<position> check_copy(const std::string& path) {
  const auto copy = open_copy(path);
  if (!copy)
    return copy.error();
  if (auto failure = to_error((*copy)->VerifyChecksum(), path))
    return failure;
  return position_of(**copy, path);
}

expected<slot_ownership> slots_of_copy(const std::string& path) {
  const auto copy = open_copy(path);
  return copy ? slots_in(**copy, path) : copy.error();
}

expected<std::uint32_t> format_of_copy(const std::string& path) {
  const auto copy = open_copy(path);
  if (!copy)
    return copy.error();
  auto bytes = std::string{};
  const auto status = (*copy)->Get({}, own_key(own_row::config), &bytes);
  if (status.IsNotFound())
    return shard_config{}.format;
  if (auto failure = to_error(status, path))
    return failure;
  const auto config = decode_config(bytes);
  return config ? expected<std::uint32_t>{config->format} : config.error();
}

error read_copy(const std::string& path, const copied_row_visitor& visit) {
  const auto copy = open_copy(path);
  if (!copy)
    return copy.error();
  const auto slots = slots_in(**copy, path);
  if (!slots)
    return slots.error();
  const auto end = own_key(own_row::epochs);
  return visit_all_rows(
    **copy, nullptr, [&](std::string_view key, std::string_view stored) {
      if (key >= end)
        return error{};
      auto value = row{};
      const auto in = place_of(key);
      if (!in || !read_row(stored, value))
        return fail(ec::corrupt, path + ": a row is malformed");
      return slots->serves(in->slot) ? visit(*in, key_in_slot(key), std::move(value))
                                     : error{};
    });
}

error with_rows_of_copy(
  const std::string& path, const std::function<error(const row_view&)>& use) {
  const auto copy = open_copy(path);
  if (!copy)
    return copy.error();
  try {
    return use(rows_of_copy{**copy, path});
  } catch (const unreadable_row& failure) {
    return failure.why();
  }
}

} // namespace troupe::storage
