#include "router/grpc/providers/loose_files_wire.hpp"

#include "actors/base/containers.hpp"

#include <cctype>
#include <set>
#include <utility>

namespace troupe::router::grpc {

namespace {

namespace protobuf = google::protobuf;

/// The file of each type. Names and scopes begin with a point.
using type_homes = std::map<std::string, std::string>;

/// Calls `visit(message, full_name)`, also for nested messages.
template <class Messages, class Visit>
void visit_messages(Messages& all, const std::string& scope, const Visit& visit) {
  for (auto& x : all) {
    const auto name = scope + '.' + x.name();
    visit(x, name);
    visit_messages(*x.mutable_nested_type(), name, visit);
  }
}

std::string scope_of(const protobuf::FileDescriptorProto& x) {
  return x.package().empty() ? "" : '.' + x.package();
}

std::string map_entry_name(const std::string& field) {
  auto result = std::string{};
  auto before = '_';
  for (const auto x : field)
    if (const auto begins_word = std::exchange(before, x) == '_'; x != '_')
      result += begins_word
                  ? static_cast<char>(std::toupper(static_cast<unsigned char>(x)))
                  : x;
  return result + "Entry";
}

void rename_map_entries(protobuf::DescriptorProto& x) {
  for (auto& entry : *x.mutable_nested_type())
    for (auto& field : *x.mutable_field())
      if (entry.options().map_entry() && field.type_name() == entry.name()) {
        entry.set_name(map_entry_name(field.name()));
        field.set_type_name(entry.name());
      }
}

/// Empty if there is no such type.
std::string home_of(const std::string& type, std::string scope, const type_homes& homes) {
  for (;; scope.erase(scope.rfind('.'))) {
    auto name = type;
    if (!type.starts_with('.'))
      name.insert(0, scope + '.');
    if (name.starts_with(".google.protobuf."))
      if (
        const auto* own
        = protobuf::DescriptorPool::generated_pool()->FindFileContainingSymbol(
          name.substr(1)))
        return own->name();
    if (const auto* found = find_or_null(homes, name))
      return *found;
    if (scope.empty())
      return {};
  }
}

void add_imports(protobuf::FileDescriptorProto& file, const type_homes& homes) {
  auto used = std::set<std::string>{};
  visit_messages(
    *file.mutable_message_type(), scope_of(file),
    [&](const protobuf::DescriptorProto& x, const std::string& name) {
      for (const auto& field : x.field())
        used.insert(home_of(field.type_name(), name, homes));
    });
  for (const auto& service : file.service())
    for (const auto& method : service.method())
      used.insert(
        {home_of(method.input_type(), scope_of(file), homes),
         home_of(method.output_type(), scope_of(file), homes)});
  for (const auto& x : used)
    if (!x.empty() && x != file.name())
      file.add_dependency(x);
}

} // namespace

proto_files mend_loose_files(proto_files all) {
  auto homes = type_homes{};
  for (auto& each : all) {
    auto& file = each.second;
    const auto note_enums = [&](const auto& in, const std::string& scope) {
      for (const auto& x : in.enum_type())
        homes[scope + '.' + x.name()] = file.name();
    };
    note_enums(file, scope_of(file));
    visit_messages(
      *file.mutable_message_type(), scope_of(file),
      [&](protobuf::DescriptorProto& x, const std::string& name) {
        rename_map_entries(x);
        homes[name] = file.name();
        note_enums(x, name);
      });
  }
  for (auto& [name, file] : all)
    if (file.dependency().empty())
      add_imports(file, homes);
  return all;
}

} // namespace troupe::router::grpc
