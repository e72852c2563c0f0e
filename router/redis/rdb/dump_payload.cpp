#include "router/redis/rdb/dump_payload.hpp"

#include "actors/base/bytes.hpp"
#include "router/redis/rdb/value_reader.hpp"

#include <algorithm>
#include <bit>

namespace troupe::router::redis {

namespace {

// As Redis cuts the nodes of a stream by default.
constexpr auto node_size_max = std::int64_t{100};
constexpr auto node_bytes_max = std::size_t{4'096};

constexpr auto raw_id_bytes = std::size_t{16};

/// The type, and the first version of the format that has it and a checksum.
std::pair<rdb_code, unsigned> dump_form_of(value_type x) {
  switch (x) {
    case value_type::hash:
      return {rdb_code::hash, 6};
    case value_type::list:
      return {rdb_code::list, 6};
    case value_type::set:
      return {rdb_code::set, 6};
    case value_type::sorted_set:
      return {rdb_code::sorted_set, 8};
    case value_type::stream:
      return {rdb_code::stream_2, 10};
    default:
      return {rdb_code::string, 6};
  }
}

} // namespace

bool is_dump(std::string_view bytes) {
  if (bytes.size() < dump_footer_bytes)
    return false;
  const auto at = bytes.size() - 8;
  return load_u64(as_bytes(bytes).data() + at) == rdb_checksum(bytes.substr(0, at));
}

error read_dump(std::string_view bytes, const rdb_limits& limits, const item_sink& each) {
  auto in = rdb_input{bytes.substr(0, bytes.size() - dump_footer_bytes), limits};
  auto footer = rdb_input{bytes.substr(bytes.size() - dump_footer_bytes), {}};
  const auto dialect = footer.little_endian(2) >= first_valkey_version
                         ? rdb_dialect::valkey
                         : rdb_dialect::redis;
  auto has_items = false;
  read_rdb_value(in, dialect, rdb_code{in.byte()}, [&](const value_item& x) {
    has_items = true;
    return each(x);
  });
  if (in.is_good() && !in.refusal().empty())
    return fail(ec::too_large, in.refusal());
  if (!has_items)
    in.damaged("the collection is empty");
  return in.failure();
}

rdb_code dump_writer::code_of(value_type x) { return dump_form_of(x).first; }

void dump_writer::add(const value_item& x) {
  type_ = value_type_of(x.kind);
  switch (x.kind) {
    case item_kind::entry:
      return add_entry(x);
    case item_kind::history:
      return add_history(x);
    case item_kind::group:
      end_group();
      ++group_count_;
      put_rdb_text(groups_, x.name);
      put_rdb_id(groups_, x.id);
      return put_rdb_length(groups_, x.count);
    case item_kind::consumer:
      end_consumer();
      ++consumer_count_;
      put_rdb_text(consumers_, x.value);
      return append_little_endian(consumers_, x.time_ms, 8);
    case item_kind::pending:
      deliveries_.push_back({x.id, x.time_ms, x.count});
      return put_raw_id(owned_ids_, x.id);
    default:
      ++count_;
      put_rdb_text(body_, x.name);
      if (x.kind == item_kind::field)
        put_rdb_text(body_, x.value);
      else if (x.kind == item_kind::scored)
        append_little_endian(body_, std::bit_cast<std::uint64_t>(x.score), 8);
  }
}

void dump_writer::add_entry(const value_item& x) {
  if (entry_count_++ == 0)
    first_id_ = x.id;
  if (node_size_ == node_size_max || node_.bytes() > node_bytes_max)
    end_node();
  const auto field_count = x.fields.size() / 2;
  if (node_size_++ == 0) {
    node_id_ = x.id;
    for (std::size_t i = 0; i < field_count; ++i)
      node_names_.emplace_back(x.fields[2 * i]);
  }
  auto is_same = field_count == node_names_.size();
  for (std::size_t i = 0; is_same && i < field_count; ++i)
    is_same = x.fields[2 * i] == node_names_[i];
  node_.add(is_same ? entry_has_same_fields : 0);
  node_.add(static_cast<std::int64_t>(x.id.ms - node_id_.ms));
  node_.add(static_cast<std::int64_t>(x.id.sequence - node_id_.sequence));
  if (!is_same)
    node_.add(static_cast<std::int64_t>(field_count));
  for (std::size_t i = is_same ? 1 : 0; i < x.fields.size(); i += is_same ? 2 : 1)
    node_.add(x.fields[i]);
  node_.add(static_cast<std::int64_t>(is_same ? field_count + 3 : 2 * field_count + 4));
}

void dump_writer::end_node() {
  if (node_size_ == 0)
    return;
  auto all = listpack_writer{};
  all.add(std::exchange(node_size_, 0));
  all.add(std::int64_t{0}); // Deleted entries.
  all.add(static_cast<std::int64_t>(node_names_.size()));
  for (const auto& name : std::exchange(node_names_, {}))
    all.add(name);
  all.add(std::int64_t{0});
  all.append(std::exchange(node_, {}));
  put_rdb_length(body_, raw_id_bytes);
  put_raw_id(body_, node_id_);
  put_rdb_text(body_, all.finish());
  ++count_;
}

void dump_writer::add_history(const value_item& x) {
  end_node();
  put_rdb_length(body_, entry_count_);
  put_rdb_id(body_, x.id);
  put_rdb_id(body_, first_id_);
  put_rdb_id(body_, x.deleted_id);
  put_rdb_length(body_, x.count);
}

void dump_writer::end_consumer() {
  if (consumer_count_ == 0)
    return;
  put_rdb_length(consumers_, owned_ids_.size() / raw_id_bytes);
  consumers_ += std::exchange(owned_ids_, {});
}

void dump_writer::end_group() {
  if (group_count_ == 0)
    return;
  end_consumer();
  std::sort(
    deliveries_.begin(), deliveries_.end(),
    [](const delivery& a, const delivery& b) { return a.id < b.id; });
  put_rdb_length(groups_, deliveries_.size());
  for (const auto& x : std::exchange(deliveries_, {})) {
    put_raw_id(groups_, x.id);
    append_little_endian(groups_, x.time_ms, 8);
    put_rdb_length(groups_, x.count);
  }
  put_rdb_length(groups_, std::exchange(consumer_count_, 0));
  groups_ += std::exchange(consumers_, {});
}

std::string dump_writer::finish() {
  const auto form = dump_form_of(type_);
  auto result = std::string(1, static_cast<char>(form.first));
  if (type_ != value_type::string)
    put_rdb_length(result, count_);
  result += body_;
  if (type_ == value_type::stream) {
    end_group();
    put_rdb_length(result, group_count_);
    result += groups_;
  }
  append_little_endian(result, form.second, 2);
  append_little_endian(result, rdb_checksum(result), 8);
  return result;
}

} // namespace troupe::router::redis
