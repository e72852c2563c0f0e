#include "router/redis/rdb/value_reader.hpp"

#include "actors/base/text.hpp"
#include "router/redis/rdb/packed.hpp"
#include "router/redis/values/stored_hash.hpp"

#include <bit>
#include <charconv>
#include <cmath>
#include <limits>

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

} // namespace troupe::router::redis
