#include "router/redis/rdb/value_reader.hpp"

#include "actors/base/text.hpp"
#include "router/redis/rdb/packed.hpp"
#include "router/redis/values/stored_hash.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <set>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

constexpr auto expiring_fields
  = "it is a hash whose fields expire, which troupe does not have";

/// Returns NaN for a text that is no number.
double score_in(std::string_view text) {
  return parse_number<double>(text).value_or(std::numeric_limits<double>::quiet_NaN());
}

class collection_reader {
public:
  collection_reader(rdb_input& in, const item_sink& each) : in_{in}, each_{each} {}

  void read_one(item_kind kind) { pass({.kind = kind, .name = in_.text(name_)}); }

  void read_plain(item_kind kind) {
    for (auto left = in_.length(); left > 0 && in_.is_good(); --left)
      read_one(kind);
  }

  void read_hash(bool has_times) {
    for (auto left = in_.length(); left > 0 && in_.is_good(); --left) {
      if (has_times && in_.length() != 0)
        in_.refuse(expiring_fields);
      pass(
        {.kind = item_kind::field, .name = in_.text(name_), .value = in_.text(value_)});
    }
  }

  void read_valkey_hash() {
    constexpr auto never = ~std::uint64_t{0};
    for (auto left = in_.length(); left > 0 && in_.is_good(); --left) {
      const auto x = value_item{item_kind::field, in_.text(name_), in_.text(value_)};
      if (in_.little_endian(8) != never)
        in_.refuse(expiring_fields);
      pass(x);
    }
  }

  void read_sorted_set(bool is_binary) {
    for (auto left = in_.length(); left > 0 && in_.is_good(); --left) {
      const auto name = in_.text(name_);
      const auto score
        = is_binary ? std::bit_cast<double>(in_.little_endian(8)) : read_score_text();
      pass({.kind = item_kind::scored, .name = name, .score = score});
    }
  }

  void read_packed(packing form, item_kind kind, bool has_times = false) {
    const auto bytes = in_.text(name_, in_.limits().packed_bytes_max);
    if (!in_.refusal().empty())
      return;
    auto elements = container_reader{form, bytes};
    auto digits = std::array<integer_digits, 2>{};
    while (!elements.at_end() && in_.is_good()) {
      auto x = value_item{.kind = kind, .name = elements.next(digits[0])};
      if (kind == item_kind::field)
        x.value = elements.next(digits[1]);
      else if (kind == item_kind::scored)
        x.score = score_in(elements.next(digits[1]));
      if (has_times && elements.next_integer() != 0)
        in_.refuse(expiring_fields);
      if (elements.is_good())
        pass(x);
    }
    if (!elements.is_good())
      in_.damaged("a packed collection is malformed, and ends");
  }

  void read_quicklist(bool has_containers) {
    constexpr auto plain_container = 1U;
    constexpr auto packed_container = 2U;
    for (auto left = in_.length(); left > 0 && in_.is_good(); --left) {
      if (!has_containers)
        read_packed(packing::ziplist, item_kind::element);
      else if (const auto container = in_.length(); container == plain_container)
        read_one(item_kind::element);
      else if (container == packed_container)
        read_packed(packing::listpack, item_kind::element);
      else
        in_.damaged("a list has an unknown container");
    }
  }

private:
  void pass(const value_item& x) { pass_item(in_, x, each_); }

  double read_score_text() {
    constexpr auto infinity = std::numeric_limits<double>::infinity();
    const auto size = in_.byte();
    if (size >= 254)
      return size == 254 ? infinity : -infinity;
    value_.clear();
    in_.take(size == 253 ? 0 : size, &value_); // 253 is NaN.
    return score_in(value_);
  }

  rdb_input& in_;
  const item_sink& each_;
  std::string name_;
  std::string value_;
};

/// Returns false if the type is not that of a single container.
bool read_container(collection_reader& from, rdb_code type) {
  struct container_type {
    rdb_code code;
    packing form;
    item_kind kind;
  };
  constexpr auto all = std::to_array<container_type>({
    {rdb_code::hash_zipmap, packing::zipmap, item_kind::field},
    {rdb_code::hash_ziplist, packing::ziplist, item_kind::field},
    {rdb_code::hash_listpack, packing::listpack, item_kind::field},
    {rdb_code::list_ziplist, packing::ziplist, item_kind::element},
    {rdb_code::set_intset, packing::intset, item_kind::member},
    {rdb_code::set_listpack, packing::listpack, item_kind::member},
    {rdb_code::sorted_set_ziplist, packing::ziplist, item_kind::scored},
    {rdb_code::sorted_set_listpack, packing::listpack, item_kind::scored},
  });
  for (const auto& x : all)
    if (x.code == type) {
      from.read_packed(x.form, x.kind);
      return true;
    }
  return false;
}

void skip_rdb_array(rdb_input& in) {
  auto left = in.length();
  if (in.length() != 0)
    in.length(); // Where ARINSERT continues.
  for (; left > 0 && in.is_good(); --left) {
    in.length();                                            // The index.
    if (const auto tag = in.length(); tag == 1 || tag == 2) // An integer, a double.
      in.take(8, nullptr);
    else if (tag <= 3)
      in.skip_text();
    else
      in.damaged("an array has an unknown kind of element");
  }
}

} // namespace

void stop_at_unknown_code(rdb_input& in, rdb_code type) {
  in.damaged(fmt::format(
    "the data is damaged, or of a server after Redis 8.8 or Valkey 9.1: the type {} is unknown",
    static_cast<int>(type)));
}

void pass_item(rdb_input& in, const value_item& x, const item_sink& each) {
  const auto bytes_max = in.limits().text_bytes_max;
  if (std::isnan(x.score))
    in.damaged("a score is not a number");
  if (x.kind == item_kind::field && x.name.size() > field_name_bytes_max)
    in.refuse("it has a field whose name is above 64 KiB");
  if (
    x.name.size() > bytes_max || x.value.size() > bytes_max
    || x.bytes() > bytes_max + field_name_bytes_max)
    in.refuse(fmt::format(
      "it has an element of {} bytes, and the limit is {}", x.bytes(), bytes_max));
  if (in.is_good() && in.refusal().empty() && !each(x))
    in.stop(fail(ec::cancelled, "the reader was stopped"));
}

std::string skip_module_data(rdb_input& in) {
  constexpr auto letters = std::string_view{
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"};
  const auto id = in.length();
  auto name = std::string{};
  for (auto shift = 58; shift >= 10; shift -= 6)
    name += letters[id >> shift & 63];
  for (auto part = in.length(); part != 0 && in.is_good(); part = in.length()) {
    if (part <= 2) // Integers.
      in.length();
    else if (part <= 4) // A float, a double.
      in.take(part == 3 ? 4 : 8, nullptr);
    else if (part == 5)
      in.skip_text();
    else
      in.damaged("the data of a module has an unknown part");
  }
  return name;
}

void read_rdb_value(
  rdb_input& in, rdb_dialect dialect, rdb_code type, const item_sink& each) {
  auto from = collection_reader{in, each};
  if (dialect == rdb_dialect::valkey && type > rdb_code::stream_3)
    return type == rdb_code::valkey_expiring_hash ? from.read_valkey_hash()
                                                  : stop_at_unknown_code(in, type);
  if (type == rdb_code::expiring_hash || type == rdb_code::expiring_hash_listpack)
    in.take(8, nullptr); // The earliest expiry.
  switch (type) {
    case rdb_code::string:
      return from.read_one(item_kind::text);
    case rdb_code::list:
      return from.read_plain(item_kind::element);
    case rdb_code::set:
      return from.read_plain(item_kind::member);
    case rdb_code::sorted_set_with_texts:
    case rdb_code::sorted_set:
      return from.read_sorted_set(type == rdb_code::sorted_set);
    case rdb_code::hash:
    case rdb_code::early_expiring_hash:
    case rdb_code::expiring_hash:
      return from.read_hash(type != rdb_code::hash);
    case rdb_code::early_expiring_hash_listpack:
    case rdb_code::expiring_hash_listpack:
      return from.read_packed(packing::listpack, item_kind::field, true);
    case rdb_code::list_quicklist:
    case rdb_code::list_quicklist_2:
      return from.read_quicklist(type == rdb_code::list_quicklist_2);
    case rdb_code::stream_1:
      return read_rdb_stream(in, 1, each);
    case rdb_code::stream_2:
      return read_rdb_stream(in, 2, each);
    case rdb_code::stream_3:
      return read_rdb_stream(in, 3, each);
    case rdb_code::stream_4:
      return read_rdb_stream(in, 4, each);
    case rdb_code::stream_5:
      return read_rdb_stream(in, 5, each);
    case rdb_code::array:
      skip_rdb_array(in);
      return in.refuse("it is an array, which troupe does not have");
    case rdb_code::module_value:
      return in.refuse(fmt::format(
        "its type {} belongs to a module, and troupe has no modules",
        skip_module_data(in)));
    case rdb_code::early_module:
      return in.damaged("a value of a module cannot be read without that module");
    default:
      if (!read_container(from, type))
        stop_at_unknown_code(in, type);
  }
}

// -- streams

// Reads a stream. Its entries are in listpacks, each with a first "master" entry whose id and
// field names the others refer to. A group lists its pending entries before it says who owns
// them, so those of one group are held in memory.
//
// Source: Redis 7.4, rdb.c and t_stream.c.

namespace {

/// Half of the arguments that a request may have.
constexpr auto entry_fields_max = std::int64_t{65'536};

class rdb_stream_reader {
public:
  rdb_stream_reader(rdb_input& in, int version, const item_sink& each)
      : in_{in}, version_{version}, each_{each} {}

  void read() {
    for (auto left = in_.length(); left > 0 && in_.is_good(); --left)
      read_node();
    read_history();
    auto names = name_set{};
    for (auto left = read_size(); left > 0 && in_.is_good(); --left)
      read_group(names);
    if (version_ >= 4)
      read_producers();
  }

private:
  using name_set = std::set<std::uint64_t>; // Digests, because names may be long.

  struct delivery {
    stream_id id{};
    std::uint64_t time_ms = 0;
    std::uint64_t count = 0;
    bool has_owner = false;
  };

  [[nodiscard]] bool is_refused() const { return !in_.refusal().empty(); }
  stream_id read_id() { return {in_.length(), in_.length()}; }
  stream_id read_raw_id() { return {in_.big_endian(8), in_.big_endian(8)}; }

  std::uint64_t read_size() {
    const auto result = in_.length();
    if (result > in_.limits().group_size_max)
      in_.damaged(fmt::format(
        "a stream has more than {} groups, consumers or pending entries",
        in_.limits().group_size_max));
    return result;
  }

  void read_node() {
    auto key = rdb_input{in_.text(buffer_, 16), {}};
    const auto base = stream_id{key.big_endian(8), key.big_endian(8)};
    auto node = container_reader{
      packing::listpack, in_.text(buffer_, in_.limits().packed_bytes_max)};
    if (!key.is_good())
      return in_.damaged("a node of a stream has no id");
    if (is_refused())
      return;
    auto left = node.next_integer();
    node.next_integer(); // Deleted entries.
    read_texts(node, node.next_integer(), 1, names_, name_digits_);
    auto is_intact = node.next_integer() == 0;
    while (is_intact && !node.at_end() && in_.is_good() && !is_refused())
      is_intact = read_entry(node, base, left);
    if (!is_refused() && (!is_intact || !node.is_good() || left != 0))
      in_.damaged("a node of a stream is malformed, and ends");
  }

  /// Reads `each_count` texts for each field.
  void read_texts(
    container_reader& node, std::int64_t field_count, std::size_t each_count,
    std::vector<std::string_view>& out, std::vector<integer_digits>& digits) {
    out.clear();
    if (field_count > entry_fields_max)
      in_.refuse(
        fmt::format("it has an entry with more than {} fields", entry_fields_max));
    if (field_count <= 0 || field_count > entry_fields_max)
      return;
    const auto count = static_cast<std::size_t>(field_count) * each_count;
    digits.resize(std::max(digits.size(), count));
    while (out.size() < count && node.is_good())
      out.push_back(node.next(digits[out.size()]));
  }

  /// Returns false if it is malformed.
  bool read_entry(container_reader& node, stream_id base, std::int64_t& left) {
    const auto flags = node.next_integer();
    auto id = base;
    id.ms += static_cast<std::uint64_t>(node.next_integer());
    id.sequence += static_cast<std::uint64_t>(node.next_integer());
    if ((flags & entry_has_same_fields) != 0) {
      read_texts(node, static_cast<std::int64_t>(names_.size()), 1, values_, digits_);
      fields_.clear();
      for (std::size_t i = 0; i < values_.size(); ++i)
        fields_.insert(fields_.end(), {names_[i], values_[i]});
    } else {
      read_texts(node, node.next_integer(), 2, fields_, digits_);
    }
    node.next_integer(); // The number of its elements, for readers from the end.
    if (!node.is_good() || fields_.empty())
      return false;
    if ((flags & entry_is_deleted) != 0)
      return true;
    if (id <= top_id_ || left <= 0)
      return false;
    --left;
    if (size_++ == 0)
      first_id_ = id;
    top_id_ = id;
    pass_item(in_, {.kind = item_kind::entry, .id = id, .fields = fields_}, each_);
    return true;
  }

  void read_history() {
    const auto size = in_.length();
    history_ = {.kind = item_kind::history, .id = read_id(), .count = size};
    if (version_ >= 2) {
      read_id(); // The first one.
      history_.deleted_id = read_id();
      history_.count = in_.length();
    }
    if (!is_refused() && (size != size_ || history_.id < top_id_))
      in_.damaged("the length or the last id of a stream does not match its entries");
    pass_item(in_, history_, each_);
  }

  /// Streams before Redis 7 have no such count. Where it follows from the ids, Redis sets it.
  [[nodiscard]] std::uint64_t entries_read_at(stream_id x) const {
    if (size_ == 0 || x == history_.id)
      return size_;
    if (x <= first_id_)
      return x == first_id_ ? 1 : 0;
    return unknown_count;
  }

  void check_new(name_set& names, std::string_view name) {
    auto digest = value_digest{};
    digest.add({.kind = item_kind::member, .name = name});
    if (!names.insert(digest.sum).second && !is_refused())
      in_.damaged("a stream has a group or a consumer twice");
  }

  void read_group(name_set& names) {
    auto x
      = value_item{.kind = item_kind::group, .name = in_.text(group_), .id = read_id()};
    x.count = version_ >= 2 ? in_.length() : entries_read_at(x.id);
    check_new(names, x.name);
    pass_item(in_, x, each_);
    deliveries_.clear();
    for (auto left = read_size(); left > 0 && in_.is_good(); --left) {
      const auto next = delivery{read_raw_id(), in_.little_endian(8), in_.length()};
      if (!deliveries_.empty() && next.id <= deliveries_.back().id)
        in_.damaged("the pending entries of a group are out of order");
      deliveries_.push_back(next);
    }
    auto consumers = name_set{};
    for (auto left = read_size(); left > 0 && in_.is_good(); --left)
      read_consumer(consumers);
    if (const auto released = version_ >= 5 ? read_size() : 0; released > 0) {
      in_.refuse("it has entries that XNACK has released, which troupe does not have; "
                 "claim or acknowledge them");
      in_.take(released * stream_id_bytes, nullptr);
    } else if (!std::ranges::all_of(deliveries_, &delivery::has_owner)) {
      in_.damaged("a pending entry has no consumer");
    }
  }

  /// Reads what XADD with IDMP remembers. Each stream has the settings and the counters.
  void read_producers() {
    in_.length(); // How long it remembers a message.
    in_.length(); // How many it remembers.
    for (auto left = in_.length(); left > 0 && in_.is_good(); --left) {
      in_.skip_text();
      for (auto messages = in_.length(); messages > 0 && in_.is_good(); --messages) {
        in_.refuse(
          "it has producers that use XADD with IDMP, which troupe does not have");
        in_.skip_text();
        read_id();
      }
    }
    in_.length(); // Messages added.
    in_.length(); // Duplicates found.
  }

  void read_consumer(name_set& names) {
    auto x = value_item{
      .kind = item_kind::consumer,
      .name = group_,
      .value = in_.text(buffer_),
      .time_ms = in_.little_endian(8)};
    if (version_ >= 3)
      in_.take(8, nullptr); // When it last got an entry. Redis 7.0 has no such time.
    check_new(names, x.value);
    pass_item(in_, x, each_);
    x.kind = item_kind::pending;
    for (auto left = read_size(); left > 0 && in_.is_good(); --left) {
      x.id = read_raw_id();
      const auto found = std::partition_point(
        deliveries_.begin(), deliveries_.end(),
        [&x](const delivery& each) { return each.id < x.id; });
      if (found == deliveries_.end() || found->id != x.id || found->has_owner)
        return in_.damaged("a consumer has an entry that is not pending");
      found->has_owner = true;
      x.time_ms = found->time_ms;
      x.count = found->count;
      pass_item(in_, x, each_);
    }
  }

  rdb_input& in_;
  int version_;
  const item_sink& each_;

  std::string buffer_;
  std::vector<std::string_view> names_; // The fields of the master entry.
  std::vector<integer_digits> name_digits_;
  std::vector<std::string_view> values_;
  std::vector<std::string_view> fields_;
  std::vector<integer_digits> digits_;

  std::uint64_t size_ = 0;
  stream_id first_id_{};
  stream_id top_id_{};
  value_item history_{};
  std::string group_;
  std::vector<delivery> deliveries_;
};

} // namespace

void read_rdb_stream(rdb_input& in, int version, const item_sink& each) {
  rdb_stream_reader{in, version, each}.read();
}

} // namespace troupe::router::redis
