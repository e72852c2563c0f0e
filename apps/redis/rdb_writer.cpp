#include "apps/redis/rdb_writer.hpp"

#include "actors/base/bytes.hpp"
#include "router/redis/commands/stored_items.hpp"
#include "router/redis/rdb/format.hpp"
#include "router/redis/values/stored_stream.hpp"
#include "storage/model/row_scan.hpp"

#include <limits>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::apps::redis {

using namespace router::redis;

namespace {

/// Reads in pages, because `each` may use the view, which the visitor of a scan must not.
/// @param end empty: behind all keys
error visit_stored_rows(
  const stored_database& x, std::string from, std::string_view end,
  const stored_database::key_visitor& each) {
  constexpr auto page_bytes_max = std::size_t{1} << 20;
  auto page = std::vector<std::pair<std::string, storage::row>>{};
  for (;; page.clear()) {
    auto bytes = std::size_t{0};
    x.stored->scan(x.in, from, [&](std::string_view key, const storage::row& value) {
      if (!end.empty() && key >= end)
        return false;
      page.emplace_back(key, value);
      bytes += sizeof(page.back()) + key.size() + value.bytes.size();
      return bytes < page_bytes_max;
    });
    for (const auto& row : page)
      if (auto why = each(row.first, storage::ref_to(row.second)))
        return why;
    if (bytes < page_bytes_max)
      return {};
    from = page.back().first + '\0';
  }
}

} // namespace

error stored_database::for_each_key(const key_visitor& each) const {
  auto now = rows();
  const auto prefix = std::string{id == 0 ? "" : now.in_one_slot().row_of("")};
  const auto pass = [&](std::string_view row, const storage::row_ref& value) {
    const auto key = row.substr(prefix.size());
    const auto is_hidden = now.has_expired(value.expire_at_ms) || is_staging_key(key);
    return is_hidden ? error{} : each(key, value);
  };
  if (id != 0 || database_in(in) == 0)
    return visit_stored_rows(*this, prefix, storage::key_behind(prefix), pass);
  // The keys of the spread database lie before and behind the rows of the other one.
  if (auto why = visit_stored_rows(*this, "", database_row_prefix, pass))
    return why;
  return visit_stored_rows(*this, storage::key_behind(database_row_prefix), "", pass);
}

namespace {

constexpr auto written_bytes_max = std::size_t{256} << 10;
constexpr auto written_count_max = std::uint64_t{1'024};

} // namespace

void rdb_writer::flush() {
  if (!failure_)
    failure_ = file_->append(buffer_);
  buffer_.clear();
}

void rdb_writer::flush_if_full() {
  if (buffer_.size() >= written_bytes_max)
    flush();
}

error rdb_writer::add(
  std::uint32_t number, const stored_database& from, std::string_view key,
  const storage::row_ref& value) {
  const auto type = value_type_of(value.type);
  if (type == value_type::unknown)
    return fail(
      ec::version_mismatch,
      fmt::format(
        "the key {} has a type that this program does not know; use the version of the nodes",
        quoted_name(key)));
  if (std::exchange(selected_, number) != number) {
    put_code(rdb_code::select_database);
    put_rdb_length(buffer_, number);
  }
  if (value.expire_at_ms != 0) {
    put_code(rdb_code::expiry_ms);
    append_little_endian(buffer_, value.expire_at_ms, 8);
  }
  put_code(dump_writer::code_of(type));
  put_rdb_text(buffer_, key);
  from_ = &from;
  key_ = key;
  if (type == value_type::string)
    put_rdb_text(buffer_, value.bytes);
  else
    put_value(value);
  flush_if_full();
  return failure_;
}

void rdb_writer::put_value(const storage::row_ref& value) {
  auto at = walk_cursor{};
  for (auto is_done = false; !is_done && !failure_;) {
    auto rows = from_->rows();
    auto bytes = std::size_t{0};
    const auto put = [&](const value_item& x) {
      if (x.kind <= item_kind::history)
        put_element(x);
      if (x.kind >= item_kind::history)
        put_group_item(x);
      flush_if_full();
      bytes += x.bytes();
      return bytes < written_bytes_max;
    };
    is_done = walk_value(rows, key_, value, at, {written_count_max}, put);
  }
  if (value_type_of(value.type) != value_type::stream)
    end_elements();
}

void rdb_writer::put_element(const value_item& x) {
  elements_.add(x);
  if (x.kind == item_kind::history)
    return end_elements();
  if (elements_.body_bytes() < written_bytes_max)
    return;
  // The count comes first, but is known last. The longest form of a length has room for any.
  if (!count_offset_) {
    put_rdb_length(buffer_, std::numeric_limits<std::uint64_t>::max());
    count_offset_ = file_->size() + buffer_.size() - 8;
  }
  buffer_ += elements_.take_body();
  flush();
}

void rdb_writer::end_elements() {
  auto ended = std::exchange(elements_, {});
  if (const auto offset = std::exchange(count_offset_, std::nullopt); !offset) {
    put_rdb_length(buffer_, ended.count());
  } else if (!failure_) {
    auto bytes = std::string{};
    append_big_endian(bytes, ended.count(), 8);
    failure_ = file_->write_at(*offset, bytes);
  }
  buffer_ += ended.take_body();
}

/// `dump_writer` would hold a whole group, to count and to sort its pending entries. Here the
/// stored stream has the counts and the order.
void rdb_writer::put_group_item(const value_item& x) {
  if (x.kind == item_kind::pending)
    return put_raw_id(buffer_, x.id);
  auto rows = from_->rows();
  const auto stream = stored_stream{rows, key_};
  const auto& groups = stream.groups();
  if (x.kind == item_kind::history)
    return put_rdb_length(buffer_, groups.size());
  const auto group = groups.find(x.name).value();
  if (x.kind == item_kind::consumer) {
    put_rdb_text(buffer_, x.value);
    append_little_endian(buffer_, x.time_ms, 8);
    const auto consumer = groups.find_consumer(group, x.value).value();
    return put_rdb_length(buffer_, groups.pending_count(group, consumer));
  }
  put_rdb_text(buffer_, x.name);
  put_rdb_id(buffer_, x.id);
  put_rdb_length(buffer_, x.count);
  put_rdb_length(buffer_, groups.pending_count(group));
  put_deliveries(x.name);
  put_rdb_length(buffer_, groups.consumer_count(group));
}

void rdb_writer::put_deliveries(std::string_view group_name) {
  for (auto next = std::optional{stream_id{}}; next && !failure_; flush_if_full()) {
    auto rows = from_->rows();
    const auto stream = stored_stream{rows, key_};
    const auto& groups = stream.groups();
    const auto put = [&](const pending_entry& x) {
      put_raw_id(buffer_, x.id);
      append_little_endian(buffer_, x.delivered_ms, 8);
      put_rdb_length(buffer_, x.delivery_count);
      if (buffer_.size() >= written_bytes_max)
        next = id_after(x.id);
      return !next;
    };
    groups.visit_pending(
      groups.find(group_name).value(), *std::exchange(next, std::nullopt), put);
  }
}

error rdb_writer::finish() {
  put_code(rdb_code::end);
  flush();
  auto checksum = std::uint64_t{0};
  for (auto offset = std::uint64_t{0}; offset < file_->size() && !failure_;) {
    const auto bytes = file_->read(offset);
    if (!bytes)
      return bytes.error();
    checksum = rdb_checksum(*bytes, checksum);
    offset += bytes->size();
  }
  append_little_endian(buffer_, checksum, 8);
  flush();
  return failure_;
}

} // namespace troupe::apps::redis
