#include "router/calls/request_fields_wire.hpp"

#include <algorithm>
#include <cstdint>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

namespace troupe::router {

namespace {

using google::protobuf::internal::WireFormatLite;
using registry::field_kind;

/// What a number or truth value is when the message does not contain it.
std::string initial_value(field_kind kind) {
  return kind == field_kind::number ? "0" : kind == field_kind::truth ? "false" : "";
}

bool read_field(
  google::protobuf::io::CodedInputStream& from, field_kind kind, std::string& result) {
  auto number = std::uint64_t{0};
  if (kind == field_kind::text)
    return WireFormatLite::ReadBytes(&from, &result);
  if (!from.ReadVarint64(&number))
    return false;
  result = kind == field_kind::truth ? (number != 0 ? "true" : "false")
                                     : std::to_string(static_cast<std::int64_t>(number));
  return true;
}

WireFormatLite::WireType wire_type_of(field_kind kind) {
  return kind == field_kind::text ? WireFormatLite::WIRETYPE_LENGTH_DELIMITED
                                  : WireFormatLite::WIRETYPE_VARINT;
}

} // namespace

request_fields::request_fields(
  std::string_view method, std::string_view content,
  const std::vector<registry::routable_field>& wanted) {
  auto mine = std::vector<const registry::routable_field*>{};
  for (const auto& x : wanted)
    if (x.method == method) {
      mine.push_back(&x);
      values_.push_back(initial_value(x.kind));
    }
  if (mine.empty())
    return;
  auto in = google::protobuf::io::CodedInputStream{
    reinterpret_cast<const std::uint8_t*>(content.data()),
    static_cast<int>(content.size())};
  while (const auto tag = in.ReadTag()) {
    const auto number
      = static_cast<std::uint32_t>(WireFormatLite::GetTagFieldNumber(tag));
    const auto found = std::ranges::find_if(mine, [&](const auto* x) {
      return x->number == number
             && wire_type_of(x->kind) == WireFormatLite::GetTagWireType(tag);
    });
    const auto is_read
      = found == mine.end()
          ? WireFormatLite::SkipField(&in, tag)
          : read_field(
            in, (*found)->kind, values_[static_cast<std::size_t>(found - mine.begin())]);
    if (!is_read)
      break; // The provider will refuse the request.
  }
  for (auto i = std::size_t{0}; i < mine.size(); ++i)
    if (!values_[i].empty())
      all_.push_back({mine[i]->name, values_[i]});
}

std::string request_fields::joined(std::string_view name) const {
  auto result = std::string{};
  for (const auto& x : all_)
    if (name.empty() || x.name == name)
      (result += x.value) += '\n';
  return result;
}

} // namespace troupe::router
