// The direction from JSON to Protobuf of direct_json_wire.hpp. Like the library, it writes each value
// when it meets it: in the order of the text, also default values, and lists unpacked.

#include "actors/base/bytes.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "router/calls/direct_json_wire.hpp"
#include "router/calls/json_tokens.hpp"
#include "router/calls/json_types_wire.hpp"

#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>
#include <set>
#include <utility>

namespace troupe::router {

namespace {

/// Each function takes a part of the text, and appends it to the message. False: it declines.
class json_reader {
public:
  explicit json_reader(std::string_view json) : in_{json} {}

  [[nodiscard]] std::optional<std::string>
  read(const google::protobuf::Descriptor& type) {
    if (!read_object(type) || !in_.is_at_end())
      return std::nullopt;
    return std::move(out_);
  }

private:
  using field = google::protobuf::FieldDescriptor;

  // A JSON name takes precedence over another field's name in the .proto file.
  static const field*
  find(const google::protobuf::Descriptor& in, std::string_view name) {
    const field* result = nullptr;
    for (auto i = 0; i < in.field_count(); ++i) {
      const auto* each = in.field(i);
      if (each->json_name() == name)
        return each;
      if (each->name() == name)
        result = each;
    }
    return result;
  }

  /// Calls `read_one` for each element or member between the two brackets.
  template <class ReadOne>
  bool read_all(std::string_view open, std::string_view close, const ReadOne& read_one) {
    if (!in_.take(open))
      return false;
    if (in_.take(close))
      return true;
    do {
      if (!read_one())
        return false;
    } while (in_.take(","));
    return in_.take(close);
  }

  bool read_name(std::string_view& result) {
    return in_.take_string(result) && !result.empty() && in_.take(":");
  }

  bool read_object(const google::protobuf::Descriptor& type) {
    if (!is_plain_object(type) || depth_ == direct_json_depth_max)
      return false;
    ++depth_;
    auto oneofs = taken_oneofs{};
    const auto is_read = read_all("{", "}", [&] {
      auto name = std::string_view{};
      const auto* found = read_name(name) ? find(type, name) : nullptr;
      return found != nullptr && oneofs.take(*found) && read_field(*found);
    });
    --depth_;
    return is_read;
  }

  bool read_field(const field& x) {
    if (in_.take("null")) // It stands for no value, except in Protobuf's own types.
      return (x.message_type() == nullptr || is_plain_object(*x.message_type()))
             && (x.enum_type() == nullptr || is_plain_enum(*x.enum_type()));
    if (!x.is_repeated())
      return read_value(x);
    if (x.is_map())
      return read_map(x);
    return read_all("[", "]", [&] { return read_value(x); });
  }

  bool read_map(const field& x) {
    const auto& key = *x.message_type()->field(0);
    const auto& value = *x.message_type()->field(1);
    auto names = std::set<std::string>{};
    return read_all("{", "}", [&] {
      auto name = std::string_view{};
      if (!read_name(name) || !names.emplace(name).second)
        return false;
      put_tag(x);
      return with_size([&] {
        put_tag(key);
        return (key.type() == field::TYPE_STRING ? put_text(name)
                                                 : put_integer(key, name))
               && read_value(value);
      });
    });
  }

  bool read_value(const field& x) {
    put_tag(x);
    auto text = std::string_view{};
    switch (x.type()) {
      case field::TYPE_MESSAGE:
        return with_size([&] { return read_object(*x.message_type()); });
      case field::TYPE_STRING:
        return in_.take_string(text) && put_text(text);
      case field::TYPE_BYTES:
        return in_.take_string(text) && put_base64(text);
      case field::TYPE_BOOL:
        return in_.take("true") ? put_varint(1) : in_.take("false") && put_varint(0);
      case field::TYPE_ENUM:
        return is_plain_enum(*x.enum_type()) && read_enum(x);
      case field::TYPE_DOUBLE:
        return put_real<double, std::uint64_t>(in_.take_number());
      case field::TYPE_FLOAT:
        return put_real<float, std::uint32_t>(in_.take_number());
      default:
        if (in_.peek() != '"')
          return put_integer(x, in_.take_number());
        return in_.take_string(text) && put_integer(x, text);
    }
  }

  bool read_enum(const field& x) {
    if (in_.peek() != '"')
      return put_integer(x, in_.take_number());
    auto name = std::string_view{};
    const auto* found = in_.take_string(name)
                          ? x.enum_type()->FindValueByName(std::string{name})
                          : nullptr;
    return found != nullptr && put_varint(static_cast<std::uint64_t>(found->number()));
  }

  // -- output

  void put_tag(const field& x) {
    append_varint(
      out_, field_tag(static_cast<std::uint64_t>(x.number()), value_wire_type(x)));
  }

  bool put_varint(std::uint64_t x) {
    append_varint(out_, x);
    return true;
  }

  bool put_text(std::string_view x) {
    append_varint(out_, x.size());
    out_ += x;
    return true;
  }

  bool put_base64(std::string_view text) {
    const auto bytes = from_any_base64(text);
    return bytes && to_base64(*bytes) == text && put_text(*bytes);
  }

  /// Puts the size of what `put_content` appends before it. One byte is enough for most sizes.
  template <class PutContent>
  bool with_size(const PutContent& put_content) {
    const auto at = out_.size();
    out_ += '\0';
    if (!put_content())
      return false;
    auto size = std::string{};
    append_varint(size, out_.size() - at - 1);
    out_.replace(at, 1, size);
    return true;
  }

  bool put_integer(const field& x, std::string_view text) {
    if (!is_json_integer(text))
      return false;
    switch (x.cpp_type()) {
      case field::CPPTYPE_ENUM:
      case field::CPPTYPE_INT32:
        return put_integer_as<std::int32_t>(x, text);
      case field::CPPTYPE_INT64:
        return put_integer_as<std::int64_t>(x, text);
      case field::CPPTYPE_UINT32:
        return put_integer_as<std::uint32_t>(x, text);
      case field::CPPTYPE_UINT64:
        return put_integer_as<std::uint64_t>(x, text);
      default:
        return false;
    }
  }

  template <class Integer>
  bool put_integer_as(const field& x, std::string_view text) {
    const auto number = parse_number<Integer>(text);
    if (!number)
      return false;
    const auto bits = static_cast<std::uint64_t>(*number); // Extends the sign.
    if (x.type() == field::TYPE_SINT32 || x.type() == field::TYPE_SINT64)
      return put_varint(text.starts_with('-') ? ~(bits << 1U) : bits << 1U); // Zigzag.
    if (value_wire_type(x) == wire_type::varint)
      return put_varint(bits);
    append_little_endian(out_, bits, sizeof(Integer));
    return true;
  }

  // The library reads a float as a double first. It refuses an integer that would be rounded.
  template <class Real, class Bits>
  bool put_real(std::string_view text) {
    using limits = std::numeric_limits<Real>;
    const auto is_integer = text.find_first_of(".eE") == std::string_view::npos;
    if (is_integer && (!is_json_integer(text) || std::ssize(text) > limits::digits10))
      return false;
    const auto number = parse_number<double>(text);
    if (!number || std::abs(*number) > limits::max())
      return false;
    append_little_endian(
      out_, std::bit_cast<Bits>(static_cast<Real>(*number)), sizeof(Bits));
    return true;
  }

  json_tokens in_;
  std::string out_;
  int depth_ = 0;
};

} // namespace

std::optional<std::string>
protobuf_from_json(const google::protobuf::Descriptor& type, std::string_view json) {
  return json_reader{json}.read(type);
}

} // namespace troupe::router
