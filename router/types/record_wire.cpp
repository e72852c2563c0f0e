#include "router/types/record_wire.hpp"

#include <algorithm>
#include <cstdint>
#include <initializer_list>

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>

namespace troupe::router {

namespace {

using proto_field = google::protobuf::FieldDescriptor;

bool is_among(int type, std::initializer_list<proto_field::Type> types) {
  return std::ranges::any_of(types, [type](int x) { return x == type; });
}

bool type_reads_all(int reader, int writer) {
  using f = proto_field;
  switch (writer) {
    case f::TYPE_BOOL:
      return is_among(
        reader, {f::TYPE_BOOL, f::TYPE_INT32, f::TYPE_UINT32, f::TYPE_INT64,
                 f::TYPE_UINT64, f::TYPE_ENUM});
    case f::TYPE_INT32:
    case f::TYPE_ENUM:
      return is_among(reader, {f::TYPE_INT32, f::TYPE_INT64, f::TYPE_ENUM});
    case f::TYPE_UINT32:
      return is_among(reader, {f::TYPE_UINT32, f::TYPE_INT64, f::TYPE_UINT64});
    case f::TYPE_SINT32:
      return is_among(reader, {f::TYPE_SINT32, f::TYPE_SINT64});
    case f::TYPE_STRING:
    case f::TYPE_MESSAGE:
      return reader == writer || reader == f::TYPE_BYTES;
    default:
      return reader == writer;
  }
}

bool count_reads_all(const v1::FieldForm& reader, const v1::FieldForm& writer) {
  using c = v1::FieldForm;
  if (reader.count() == writer.count())
    return true;
  if (reader.count() == c::SINGLE)
    return writer.count() == c::REQUIRED;
  // Repeated numbers are packed, which the former program could not read.
  return reader.count() == c::REPEATED
         && is_among(
           writer.type(), {proto_field::TYPE_STRING, proto_field::TYPE_BYTES,
                           proto_field::TYPE_MESSAGE});
}

bool is_valid_field(const v1::StoredField& x, std::uint32_t message_count) {
  const auto is_valid_form = [&x](const v1::FieldForm& form) {
    return form.type() >= 1 && form.type() <= proto_field::MAX_TYPE
           && (x.has_message() || !is_message_form(form));
  };
  return !x.forms().empty() && std::ranges::all_of(x.forms(), is_valid_form)
         && (!x.has_message() || x.message() < message_count);
}

} // namespace

expected<v1::TypeRecord> read_type_record(const std::string& bytes) {
  auto result = v1::TypeRecord{};
  auto is_valid = result.ParseFromString(bytes);
  const auto count = static_cast<std::uint32_t>(result.messages_size());
  for (const auto& root : result.roots())
    is_valid = is_valid && root.message() < count;
  for (const auto& message : result.messages())
    for (const auto& field : message.fields())
      is_valid = is_valid && is_valid_field(field, count);
  if (!is_valid)
    return fail(ec::malformed, "the record of the types in the catalog cannot be read");
  return result;
}

bool is_message_form(const v1::FieldForm& x) {
  return is_among(x.type(), {proto_field::TYPE_MESSAGE, proto_field::TYPE_GROUP});
}

bool reads_all(const v1::FieldForm& reader, const v1::FieldForm& writer) {
  return type_reads_all(reader.type(), writer.type()) && count_reads_all(reader, writer)
         && reader.default_value() == writer.default_value();
}

std::string declaration_of(
  const v1::FieldForm& form, const v1::StoredField& of, const v1::TypeRecord& in) {
  using c = v1::FieldForm;
  const auto* label = form.count() == c::REPEATED   ? "repeated "
                      : form.count() == c::REQUIRED ? "required "
                      : form.count() == c::MAP      ? "map of "
                                                    : "";
  const auto type
    = is_message_form(form)
        ? in.messages(static_cast<int>(of.message())).name()
        : std::string{proto_field::TypeName(static_cast<proto_field::Type>(form.type()))};
  auto result = fmt::format("{}{} {}", label, type, form.name());
  if (!form.default_value().empty())
    result += fmt::format(" [default = {}]", form.default_value());
  return result;
}

} // namespace troupe::router
