/// Parses the catalog's records of the Protobuf types that apps store, and describes their fields.
#pragma once

#include "actors/base/error.hpp"
#include "router/types/record.pb.h"

#include <string>

namespace troupe::router {

/// In the result, each index is in range, and each field has a valid form. Fails with
/// ec::malformed.
[[nodiscard]] expected<v1::TypeRecord> read_type_record(const std::string& bytes);

[[nodiscard]] inline const v1::FieldForm& last_form(const v1::StoredField& x) {
  return x.forms(x.forms_size() - 1);
}

[[nodiscard]] bool is_message_form(const v1::FieldForm& x);

/// Whether `reader` reads each value that `writer` can write, without loss.
[[nodiscard]] bool reads_all(const v1::FieldForm& reader, const v1::FieldForm& writer);

/// Formats a field as in a .proto file, without the number: "repeated shop.Item parts".
[[nodiscard]] std::string declaration_of(
  const v1::FieldForm& form, const v1::StoredField& of, const v1::TypeRecord& in);

} // namespace troupe::router
