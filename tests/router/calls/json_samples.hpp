/// Generates messages and JSON, and compares the direct JSON codec with Protobuf's library on them.
#pragma once

#include "actors/base/assert.hpp"
#include "actors/base/random.hpp"
#include "router/calls/direct_json_wire.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <bit>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver_util.h>
#include <google/protobuf/wrappers.pb.h>

namespace troupe::router::test {

inline constexpr auto old_sample_proto = std::string_view{R"(
  syntax = "proto2";
  package sample;
  message Old { required int32 needed = 1; optional string text = 2 [default = "x"]; })"};

// The codec must translate all that is in `Common`, and may decline what only `Rare` has.
inline constexpr auto sample_proto = std::string_view{R"(
  syntax = "proto3";
  package sample;
  import "old.proto";
  import "google/protobuf/empty.proto";
  import "google/protobuf/struct.proto";
  import "google/protobuf/timestamp.proto";
  import "google/protobuf/wrappers.proto";
  enum Color { option allow_alias = true; NONE = 0; RED = 1; CRIMSON = 1; BELOW = -2; }
  message Text { string text = 1; }
  message Common {
    string late_name = 300; // Declared in another order than numbered.
    int32 an_int32 = 1; int64 an_int64 = 2; uint32 a_uint32 = 3; uint64 a_uint64 = 4;
    sint32 a_sint32 = 5; sint64 a_sint64 = 6; fixed32 a_fixed32 = 7; fixed64 a_fixed64 = 8;
    sfixed32 an_sfixed32 = 9; sfixed64 an_sfixed64 = 10;
    optional uint64 maybe = 11; optional Text maybe_text = 12;
    oneof choice { string word = 14; Common branch = 15; Color shade = 13; }
    float a_float = 16; double a_double = 17; bool a_bool = 18; bytes raw = 19;
    Color color = 20; Common inner = 21; google.protobuf.Empty nothing = 22;
    string renamed = 23 [json_name = "other"];
    repeated sint64 numbers = 24; repeated string words = 25; repeated Text texts = 26;
    repeated Color colors = 27; repeated double reals = 28;
    repeated fixed32 unpacked = 29 [packed = false];
    map<string, int64> counts = 30; map<int32, Text> by_number = 31;
    map<uint64, Color> by_id = 32; map<string, string> labels = 33;
  }
  message Rare {
    Common common = 1; Old old = 2; google.protobuf.Timestamp at = 3;
    google.protobuf.Value value = 4; google.protobuf.Int32Value wrapped = 5;
    optional google.protobuf.NullValue null = 6; repeated google.protobuf.Value values = 7;
    map<bool, bytes> by_truth = 8; map<sint32, float> by_sint = 9;
    map<string, google.protobuf.Value> free = 10;
    string first = 11 [json_name = "second"]; int32 second = 12 [json_name = "third"];
    bool twin = 13 [json_name = "third"];
  })"};

class json_samples {
public:
  using message_type = google::protobuf::Descriptor;

  json_samples() {
    namespace protobuf = google::protobuf;
    for (const auto* x :
         {protobuf::Empty::descriptor(), protobuf::Value::descriptor(),
          protobuf::Timestamp::descriptor(), protobuf::Int32Value::descriptor()}) {
      auto file = protobuf::FileDescriptorProto{};
      x->file()->CopyTo(&file);
      pool_.BuildFile(file);
    }
    add_file("old.proto", old_sample_proto);
    add_file("sample.proto", sample_proto);
  }

  [[nodiscard]] const message_type& type(const std::string& name) const {
    return *pool_.FindMessageTypeByName("sample." + name);
  }

  /// Returns a serialized message with random values, which JSON can show.
  [[nodiscard]] std::string message(const message_type& of, random_source& random) {
    const auto result
      = std::unique_ptr<google::protobuf::Message>{factory_.GetPrototype(&of)->New()};
    fill(*result, 3, random);
    return result->SerializePartialAsString();
  }

  /// Returns an object whose names fit `of`, and whose values often do, in many spellings.
  [[nodiscard]] static std::string
  json(const message_type& of, random_source& random, int depth = 3) {
    auto result = std::string{"{"};
    for (auto n = depth > 0 && of.field_count() > 0 ? random.below(4) : 0; n > 0; --n) {
      const auto& x = *of.field(below(of.field_count(), random));
      result += any_of(blanks, random);
      result += '"' + (random.chance(0.5) ? x.name() : x.json_name()) + "\":";
      result += any_of(blanks, random);
      result += json_of_field(x, random, depth - 1) + (n > 1 ? "," : "");
    }
    return result + '}';
  }

  // What the library makes of the input. Nothing: it refuses it.

  [[nodiscard]] std::optional<std::string>
  library_message(const message_type& of, const std::string& text) const {
    auto result = std::string{};
    const auto status
      = google::protobuf::util::JsonToBinaryString(types_.get(), url(of), text, &result);
    return status.ok() ? std::optional{result} : std::nullopt;
  }

  [[nodiscard]] std::optional<std::string>
  library_json(const message_type& of, const std::string& bytes) const {
    auto options = google::protobuf::util::JsonPrintOptions{};
    options.always_print_primitive_fields = true;
    options.preserve_proto_field_names = true;
    auto result = std::string{};
    const auto status = google::protobuf::util::BinaryToJsonString(
      types_.get(), url(of), bytes, &result, options);
    return status.ok() ? std::optional{result} : std::nullopt;
  }

  // Whether the direct codec declines the input, or returns what the library does.

  [[nodiscard]] bool reads_alike(const message_type& of, const std::string& text) const {
    const auto direct = protobuf_from_json(of, text);
    return !direct || direct == library_message(of, text);
  }

  [[nodiscard]] bool
  writes_alike(const message_type& of, const std::string& bytes) const {
    const auto direct = json_from_protobuf(of, bytes);
    return !direct || direct == library_json(of, bytes);
  }

  static constexpr auto json_damage = std::to_array<std::string_view>(
    {"\"", "'", "\\", "\\u", "\\ud83d", ",",    ":", "{",  "}",    "[", "]",
     "-",  "0", ".",  "e",   "e400",    "null", " ", "\f", "\xc3", "=", "99999999999"});
  static constexpr auto message_damage = std::to_array<std::string_view>(
    {"\x80", "\xff\xff\xff\xff", "\x08\x01", "\x72\x01z", "\x68\x01", "\xc2\x01\x01\x02",
     "\xc0\x01\x02", "\xca\x01\x01z", "\x0b", "\x0c", "\x0a\x01k", "\xf8\x7f\x01"});

private:
  using field = google::protobuf::FieldDescriptor;

  static constexpr auto blanks = std::to_array<std::string_view>({"", "", " ", "\r\n\t"});
  static constexpr auto characters = std::to_array<std::string_view>(
    {"a", "Z9", " ", "\"", "\\", "/", "<", "\n", "\x01", "\x7f", "\xc3\xbc",
     "\xe2\x80\xa8", "\xf0\x9f\x98\x80", "\xf3\xa0\x80\x81",
     "This text is long enough for its message to need a size of two bytes, if it comes twice."});
  static constexpr auto numbers = std::to_array<std::string_view>(
    {"0",
     "1",
     "-1",
     "-0",
     "7",
     "007",
     "+1",
     "300",
     "999999",
     "16777217",
     "2147483647",
     "2147483648",
     "-2147483648",
     "-2147483649",
     "4294967295",
     "4294967296",
     "999999999999999",
     "9007199254740993",
     "9223372036854775807",
     "9223372036854775808",
     "-9223372036854775808",
     "-9223372036854775809",
     "18446744073709551615",
     "18446744073709551616",
     "1.0",
     "0.1",
     "-0.0",
     "1.",
     ".5",
     "1e3",
     "2.5E-3",
     "1e+2",
     "0e0",
     "3.4028234e38",
     "3.4028236e38",
     "1e-46",
     "1e-320",
     "1e-400",
     "1.7976931348623157e308",
     "1e309",
     "0.30000000000000004",
     "1.00000005960464478",
     "0x10",
     "NaN",
     "Infinity"});
  static constexpr auto strings = std::to_array<std::string_view>(
    {"",
     "a",
     "RED",
     "red",
     "CRIMSON",
     "BELOW",
     "NULL_VALUE",
     "true",
     "1",
     "YQ==",
     "YQ",
     "YR==",
     "+/+/",
     "-_-_",
     "Y Q==",
     R"(\"\\\/\b\f\n\r\t)",
     R"(\u00fC\u0000x)",
     R"(a\ud83d\ude00)",
     R"(\ud83d)",
     R"(\ude00)",
     R"(\v\x)",
     "\xc3\xbc",
     "\xed\xa0\x80",
     "\t",
     "1970-01-01T00:00:01Z"});
  static constexpr auto others
    = std::to_array<std::string_view>({"null", "true", "false", "{}", "[]", "[[1]]"});

  static std::string url(const message_type& x) {
    return "type.googleapis.com/" + x.full_name();
  }

  static int below(int bound, random_source& random) {
    return static_cast<int>(random.below(static_cast<std::uint64_t>(bound)));
  }

  void add_file(const std::string& name, std::string_view text) {
    namespace protobuf = google::protobuf;
    auto bytes
      = protobuf::io::ArrayInputStream{text.data(), static_cast<int>(text.size())};
    auto words = protobuf::io::Tokenizer{&bytes, nullptr};
    auto file = protobuf::FileDescriptorProto{};
    file.set_name(name);
    const auto is_parsed = protobuf::compiler::Parser{}.Parse(&words, &file);
    const auto* built = pool_.BuildFile(file);
    TROUPE_ASSERT(is_parsed && built != nullptr);
  }

  // -- JSON

  static std::string quoted(std::string_view x) { return '"' + std::string{x} + '"'; }

  static std::string json_of_value(const field& x, random_source& random, int depth) {
    const auto kind = random.chance(0.1)
                        ? static_cast<field::CppType>(1 + below(10, random))
                        : x.cpp_type();
    if (kind == field::CPPTYPE_MESSAGE && x.message_type() != nullptr)
      return json(*x.message_type(), random, depth);
    if (kind == field::CPPTYPE_MESSAGE || kind == field::CPPTYPE_BOOL)
      return std::string{any_of(others, random)};
    if (
      kind == field::CPPTYPE_STRING
      || (kind == field::CPPTYPE_ENUM && random.chance(0.7)))
      return quoted(any_of(strings, random));
    const auto number = any_of(numbers, random);
    return random.chance(0.3) ? quoted(number) : std::string{number};
  }

  static std::string json_of_field(const field& x, random_source& random, int depth) {
    if (random.chance(0.1))
      return "null";
    if (!x.is_repeated() || random.chance(0.05))
      return json_of_value(x, random, depth);
    auto result = std::string{};
    for (auto n = random.below(3); n > 0; --n) {
      if (x.is_map())
        result
          += quoted(
               random.chance(0.5) ? any_of(strings, random) : any_of(numbers, random))
             + ':';
      result
        += json_of_value(x.is_map() ? *x.message_type()->field(1) : x, random, depth);
      result += n > 1 ? "," : "";
    }
    return x.is_map() ? '{' + result + '}' : '[' + result + ']';
  }

  // -- messages

  static std::string some_text(random_source& random) {
    auto result = std::string{};
    for (auto n = random.between(1, 4); n > 0; --n)
      result += any_of(characters, random);
    return result;
  }

  void fill(google::protobuf::Message& x, int depth, random_source& random) {
    const auto& of = *x.GetDescriptor();
    for (auto i = 0; i < of.field_count() && depth > 0; ++i)
      if (of.options().map_entry() || random.chance(0.25))
        for (auto n = of.field(i)->is_repeated() ? random.between(1, 3) : 1; n > 0; --n)
          add_value(x, *of.field(i), depth, random);
  }

  void add_value(
    google::protobuf::Message& to, const field& x, int depth, random_source& random) {
    using reflection = google::protobuf::Reflection;
    const auto& by = *to.GetReflection();
    const auto put = [&](auto set, auto add, auto value) {
      (by.*(x.is_repeated() ? add : set))(&to, &x, value);
    };
    const auto shift = random.below(64);
    const auto small = random() >> shift;
    const auto bits = random.chance(0.3) ? ~small : small;
    // Without the highest bit of its exponent, a real number is finite.
    const auto real = random.chance(0.5)
                        ? static_cast<double>(static_cast<std::int32_t>(bits)) / 100
                        : std::bit_cast<double>(bits & ~(std::uint64_t{1} << 62U));
    switch (x.cpp_type()) {
      case field::CPPTYPE_INT32:
        return put(
          &reflection::SetInt32, &reflection::AddInt32, static_cast<std::int32_t>(bits));
      case field::CPPTYPE_INT64:
        return put(
          &reflection::SetInt64, &reflection::AddInt64, static_cast<std::int64_t>(bits));
      case field::CPPTYPE_UINT32:
        return put(
          &reflection::SetUInt32, &reflection::AddUInt32,
          static_cast<std::uint32_t>(bits));
      case field::CPPTYPE_UINT64:
        return put(&reflection::SetUInt64, &reflection::AddUInt64, bits);
      case field::CPPTYPE_DOUBLE:
        return put(&reflection::SetDouble, &reflection::AddDouble, real);
      case field::CPPTYPE_FLOAT:
        return put(
          &reflection::SetFloat, &reflection::AddFloat, static_cast<float>(real));
      case field::CPPTYPE_BOOL:
        return put(&reflection::SetBool, &reflection::AddBool, bits % 2 == 0);
      case field::CPPTYPE_ENUM:
        return put(
          &reflection::SetEnumValue, &reflection::AddEnumValue, below(5, random) - 2);
      case field::CPPTYPE_STRING:
        return put(&reflection::SetString, &reflection::AddString, some_text(random));
      case field::CPPTYPE_MESSAGE:
        fill(
          x.is_repeated() ? *by.AddMessage(&to, &x) : *by.MutableMessage(&to, &x),
          x.is_map() ? depth : depth - 1, random);
    }
  }

  google::protobuf::LogSilencer
    silencer_; // The library logs what is wrong with its input.
  google::protobuf::DescriptorPool pool_;
  google::protobuf::DynamicMessageFactory factory_;
  std::unique_ptr<google::protobuf::util::TypeResolver> types_{
    google::protobuf::util::NewTypeResolverForDescriptorPool(
      "type.googleapis.com", &pool_)};
};

} // namespace troupe::router::test
