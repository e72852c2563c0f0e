#include "actors/base/containers.hpp"
#include "router/actors/types/record_wire.hpp"
#include "router/actors/types/type_record.hpp"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/wrappers.pb.h>

namespace troupe::router {

namespace {

namespace protobuf = google::protobuf;

std::string message_url(std::uint32_t index) { return fmt::format("stored/m{}", index); }

/// Prefers the newest form that shows all stored values.
const v1::FieldForm& shown_form(const v1::StoredField& x) {
  for (auto i = x.forms_size(); i-- > 0;)
    if (std::ranges::all_of(
          x.forms(), [&](const auto& y) { return reads_all(x.forms(i), y); }))
      return x.forms(i);
  return last_form(x);
}

/// Describes a record in the terms of Protobuf's converter.
class record_resolver final : public protobuf::util::TypeResolver {
public:
  explicit record_resolver(const v1::TypeRecord& record) {
    for (auto i = 0; i < record.messages_size(); ++i)
      add(record.messages(i), types_[message_url(static_cast<std::uint32_t>(i))]);
  }

  protobuf::util::Status
  ResolveMessageType(const std::string& url, protobuf::Type* result) override {
    return look_up(types_, url, *result);
  }
  protobuf::util::Status
  ResolveEnumType(const std::string& url, protobuf::Enum* result) override {
    return look_up(enums_, url, *result);
  }

private:
  template <class T>
  static protobuf::util::Status
  look_up(const std::map<std::string, T>& in, const std::string& url, T& result) {
    const auto* found = find_or_null(in, url);
    if (found == nullptr)
      return protobuf::util::NotFoundError(url);
    result = *found;
    return protobuf::util::OkStatus();
  }

  void add(const v1::StoredType& x, protobuf::Type& to) {
    // The converter knows further types by name, but would need types outside of the record.
    const auto is_time
      = x.name() == "google.protobuf.Timestamp" || x.name() == "google.protobuf.Duration";
    to.set_name(is_time ? x.name() : "stored." + x.name());
    auto taken = std::set<std::string>{};
    for (const auto& each : x.fields())
      if (!each.removed())
        taken.insert(last_form(each).name());
    for (const auto& each : x.fields()) {
      auto name = last_form(each).name();
      if (each.removed() && !taken.insert(name).second)
        name += fmt::format("_{}", each.number());
      add(each, name, *to.add_fields());
    }
  }

  void add(const v1::StoredField& x, const std::string& name, protobuf::Field& to) {
    const auto& form = shown_form(x);
    const auto is_map = form.count() == v1::FieldForm::MAP;
    to.set_name(name);
    to.set_json_name(name);
    to.set_number(static_cast<int>(x.number()));
    to.set_kind(
      static_cast<protobuf::Field::Kind>(form.type())); // The numbers are equal.
    to.set_cardinality(
      is_map || form.count() == v1::FieldForm::REPEATED
        ? protobuf::Field::CARDINALITY_REPEATED
        : protobuf::Field::CARDINALITY_OPTIONAL);
    if (x.removed() || !form.oneof_name().empty())
      to.set_oneof_index(1); // It is shown only if the bytes have it.
    if (is_message_form(form))
      to.set_type_url(message_url(x.message()));
    if (is_map)
      mark_as_map_entry(types_[to.type_url()]);
    if (to.kind() == protobuf::Field::TYPE_ENUM)
      to.set_type_url(add_enum(x));
  }

  static void mark_as_map_entry(protobuf::Type& x) {
    auto yes = protobuf::BoolValue{};
    yes.set_value(true);
    auto& option = *x.add_options();
    option.set_name("map_entry");
    option.mutable_value()->PackFrom(yes);
  }

  std::string add_enum(const v1::StoredField& x) {
    auto url = fmt::format("stored/e{}", enums_.size());
    auto newest = std::map<std::int32_t, std::string>{};
    for (const auto& each : x.values())
      newest[each.number()] = each.name();
    auto& values = *enums_[url].mutable_enumvalue();
    for (const auto& [number, name] : newest) {
      auto& value = *values.Add();
      value.set_name(name);
      value.set_number(number);
      if (number == 0) // The first one is the default.
        values.SwapElements(0, values.size() - 1);
    }
    return url;
  }

  std::map<std::string, protobuf::Type> types_;
  std::map<std::string, protobuf::Enum> enums_;
};

expected<std::string> root_to_json(
  const v1::TypeRecord& record, const v1::StoredRoot* root, const std::string& bytes) {
  if (root == nullptr)
    return fail(ec::not_found, "no program has recorded the type of this data");
  auto options = protobuf::util::JsonPrintOptions{};
  options.always_print_primitive_fields = true;
  options.preserve_proto_field_names = true;
  auto resolver = record_resolver{record};
  auto result = std::string{};
  const auto status = protobuf::util::BinaryToJsonString(
    &resolver, message_url(root->message()), bytes, &result, options);
  if (status.ok())
    return result;
  return fail(
    ec::malformed,
    fmt::format(
      "the data is no {}: {}", record.messages(static_cast<int>(root->message())).name(),
      std::string{status.message()}));
}

} // namespace

expected<std::string> state_to_json(const std::string& record, const std::string& bytes) {
  const auto known = read_type_record(record);
  if (!known)
    return known.error();
  const v1::StoredRoot* root = nullptr;
  for (const auto& x : known->roots())
    if (!x.has_rows())
      root = &x;
  return root_to_json(*known, root, bytes);
}

expected<std::string>
row_to_json(const std::string& record, std::string_view row, const std::string& bytes) {
  const auto known = read_type_record(record);
  if (!known)
    return known.error();
  const v1::StoredRoot* root = nullptr;
  for (const auto& x : known->roots()) // They are sorted, so the longest name wins.
    if (x.has_rows() && row.starts_with(x.rows() + '/'))
      root = &x;
  return root_to_json(*known, root, bytes);
}

} // namespace troupe::router
