// The direction from Protobuf to JSON of direct_json_wire.hpp. Like the library, it prints fields in
// the order of their declaration, except that scalars of oneofs come last.

#include "actors/base/bytes.hpp"
#include "actors/base/encoding.hpp"
#include "router/calls/direct_json_wire.hpp"
#include "router/calls/json_tokens.hpp"
#include "router/calls/json_types_wire.hpp"

#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <google/protobuf/stubs/strutil.h>

namespace troupe::router {

namespace {

/// Each function appends a part of the message to the text. False: it declines.
class json_writer {
public:
  [[nodiscard]] std::optional<std::string>
  write(const google::protobuf::Descriptor& type, std::string_view message) {
    constexpr auto usual_bytes_of_field = std::size_t{16};
    const auto field_count = static_cast<std::size_t>(type.field_count());
    out_.reserve(message.size() + usual_bytes_of_field * field_count);
    runs_.reserve(field_count);
    if (!write_object(type, message))
      return std::nullopt;
    return std::move(out_);
  }

private:
  using field = google::protobuf::FieldDescriptor;

  /// All values of a field. Serializers write them in a row, each after the same tag.
  struct field_run {
    const field* of = nullptr;
    bool is_packed = false;
    std::string_view
      bytes; ///< The tags and values. Only values if packed, or not repeated.
  };

  static bool comes_last(const field& x) {
    return x.containing_oneof() != nullptr && x.type() != field::TYPE_MESSAGE;
  }

  /// Takes the next field from `message`, and leaves `result.of` null if it is unusual.
  static field_run
  take_run(const google::protobuf::Descriptor& type, std::string_view& message) {
    const auto all = message;
    const auto tag = take_varint(message);
    if (!tag || *tag > std::numeric_limits<std::uint32_t>::max())
      return {};
    const auto* found = type.FindFieldByNumber(static_cast<int>(*tag >> 3U));
    const auto value = take_field_value(message, wire_type_in(*tag));
    if (found == nullptr || !value)
      return {};
    if (wire_type_in(*tag) != value_wire_type(*found))
      return found->is_repeated() && wire_type_in(*tag) == wire_type::sized
               ? field_run{found, true, *value}
               : field_run{};
    if (!found->is_repeated())
      return {found, false, *value};
    for (auto rest = message; take_varint(rest) == tag; message = rest)
      if (!take_field_value(rest, wire_type_in(*tag)))
        return {};
    return {found, false, all.substr(0, all.size() - message.size())};
  }

  /// Returns the run of `x` among `runs_` from `first` on, or one of no field.
  [[nodiscard]] field_run find_run(const field& x, std::size_t first) const {
    for (auto i = first; i < runs_.size(); ++i)
      if (runs_[i].of == &x)
        return runs_[i];
    return {};
  }

  bool add_runs(const google::protobuf::Descriptor& type, std::string_view message) {
    const auto first = runs_.size();
    for (auto oneofs = taken_oneofs{}; !message.empty();) {
      const auto run = take_run(type, message);
      if (
        run.of == nullptr || find_run(*run.of, first).of != nullptr
        || !oneofs.take(*run.of))
        return false;
      runs_.push_back(run);
    }
    return true;
  }

  bool write_object(const google::protobuf::Descriptor& type, std::string_view message) {
    const auto first = runs_.size();
    if (
      !is_plain_object(type) || depth_ == direct_json_depth_max
      || !add_runs(type, message))
      return false;
    ++depth_;
    out_ += '{';
    for (auto i = 0; i < type.field_count(); ++i)
      if (const auto& x = *type.field(i);
          !comes_last(x) && !write_field(x, find_run(x, first)))
        return false;
    for (auto i = first; i < runs_.size(); ++i)
      if (const auto run = runs_[i]; comes_last(*run.of) && !write_field(*run.of, run))
        return false;
    close('}');
    --depth_;
    runs_.resize(first);
    return true;
  }

  // A scalar without bytes has its default value.
  bool write_field(const field& x, const field_run& run) {
    if (run.of == nullptr && x.type() == field::TYPE_MESSAGE && !x.is_repeated())
      return true;
    ((out_ += '"') += x.name()) += "\":";
    if (!(x.is_repeated() ? write_values(x, run) : write_value(x, run.bytes)))
      return false;
    out_ += ',';
    return true;
  }

  bool write_values(const field& x, const field_run& run) {
    const auto is_map = x.is_map();
    out_ += is_map ? '{' : '[';
    for (auto rest = run.bytes; !rest.empty(); out_ += ',') {
      const auto value = run.is_packed || take_varint(rest)
                           ? take_field_value(rest, value_wire_type(x))
                           : std::nullopt;
      if (
        !value
        || !(is_map ? write_entry(*x.message_type(), *value) : write_value(x, *value)))
        return false;
    }
    close(is_map ? '}' : ']');
    return true;
  }

  bool write_entry(const google::protobuf::Descriptor& type, std::string_view entry) {
    const auto key = take_run(type, entry);
    const auto value = take_run(type, entry);
    if (
      key.of != type.field(0) || value.of != type.field(1) || !entry.empty()
      || key.bytes.empty())
      return false;
    const auto kind = key.of->cpp_type();
    const auto lacks_quotes = kind == field::CPPTYPE_INT32
                              || kind == field::CPPTYPE_UINT32
                              || kind == field::CPPTYPE_BOOL;
    out_ += lacks_quotes ? "\"" : "";
    if (!write_value(*key.of, key.bytes))
      return false;
    out_ += lacks_quotes ? "\":" : ":";
    return write_value(*value.of, value.bytes);
  }

  bool write_value(const field& x, std::string_view bytes) {
    switch (x.type()) {
      case field::TYPE_MESSAGE:
        return write_object(*x.message_type(), bytes);
      case field::TYPE_STRING:
        return append_json_string(out_, bytes);
      case field::TYPE_BYTES:
        return append_json_string(out_, to_base64(bytes));
      default:
        return write_scalar(
          x, value_wire_type(x) == wire_type::varint ? take_varint(bytes).value_or(0)
                                                     : load_little_endian(bytes));
    }
  }

  bool write_scalar(const field& x, std::uint64_t bits) {
    if (x.type() == field::TYPE_SINT32)
      bits = static_cast<std::uint32_t>(bits);
    if (x.type() == field::TYPE_SINT32 || x.type() == field::TYPE_SINT64)
      bits = (bits & 1U) != 0 ? ~(bits >> 1U) : bits >> 1U; // Zigzag.
    switch (x.cpp_type()) {
      case field::CPPTYPE_BOOL:
        return put(bits != 0 ? "true" : "false");
      case field::CPPTYPE_INT32:
        return put_integer(static_cast<std::int32_t>(bits));
      case field::CPPTYPE_UINT32:
        return put_integer(static_cast<std::uint32_t>(bits));
      case field::CPPTYPE_INT64:
        return put_integer(static_cast<std::int64_t>(bits));
      case field::CPPTYPE_UINT64:
        return put_integer(bits);
      case field::CPPTYPE_DOUBLE: {
        const auto number = std::bit_cast<double>(bits);
        return std::isfinite(number) && put(google::protobuf::SimpleDtoa(number));
      }
      case field::CPPTYPE_FLOAT: {
        const auto number = std::bit_cast<float>(static_cast<std::uint32_t>(bits));
        return std::isfinite(number) && put(google::protobuf::SimpleFtoa(number));
      }
      default:
        return write_enum(*x.enum_type(), static_cast<std::int32_t>(bits));
    }
  }

  bool write_enum(const google::protobuf::EnumDescriptor& type, std::int32_t number) {
    if (!is_plain_enum(type))
      return false;
    const auto* found = type.FindValueByNumber(number);
    return found != nullptr ? append_json_string(out_, found->name())
                            : put_integer(number);
  }

  bool put(std::string_view text) {
    out_ += text;
    return true;
  }

  // JavaScript would round integers of 64 bits, so they are strings.
  template <class Integer>
  bool put_integer(Integer x) {
    const auto digits = fmt::format_int{x};
    const auto text = std::string_view{digits.data(), digits.size()};
    return sizeof(Integer) == 8 ? append_json_string(out_, text) : put(text);
  }

  /// Ends a list or an object, in which a comma follows each value.
  void close(char bracket) {
    if (out_.back() == ',')
      out_.pop_back();
    out_ += bracket;
  }

  std::string out_;
  std::vector<field_run>
    runs_; // Those of all messages that are begun, the outermost first.
  int depth_ = 0;
};

} // namespace

std::optional<std::string>
json_from_protobuf(const google::protobuf::Descriptor& type, std::string_view message) {
  return json_writer{}.write(type, message);
}

} // namespace troupe::router
