#include "router/grpc/providers/discovery_wire.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/glob.hpp"
#include "actors/base/text.hpp"
#include "router/grpc/entities/remote_entities.hpp"
#include "router/grpc/entities/schema_wire.hpp"
#include "router/grpc/protocol/standard.pb.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

// Mends the descriptors that gRPC for Node.js makes, which Protobuf's own checks refuse: they have
// no imports, and the entries of their maps have other names. Valid files stay as they are.

/// By name.
using proto_files = std::map<std::string, google::protobuf::FileDescriptorProto>;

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

namespace protobuf = google::protobuf;

constexpr auto proto_files_max = std::size_t{500};
constexpr auto server_services_max = std::size_t{100};

error wrong_descriptors(std::string why) {
  return fail(ec::invalid_argument, std::move(why));
}

/// Not health, reflection and the like, which each server has for itself.
bool is_of_app(std::string_view service) {
  constexpr auto prefixes = std::to_array<std::string_view>(
    {"grpc.health.", "grpc.reflection.", "grpc.channelz.", "org.apache.dubbo.metadata.",
     entity_code_service, entity_stream_service});
  return std::ranges::none_of(
    prefixes, [service](std::string_view x) { return service.starts_with(x); });
}

const protobuf::FileDescriptor* own_proto_file(const std::string& name) {
  return name.starts_with("google/protobuf/")
           ? protobuf::DescriptorPool::generated_pool()->FindFileByName(name)
           : nullptr;
}

std::string full_name_of(
  const protobuf::FileDescriptorProto& file, const protobuf::ServiceDescriptorProto& x) {
  return file.package().empty() ? x.name() : file.package() + '.' + x.name();
}

/// Appends a file after those that it imports.
error add_proto_file(
  const std::string& name, const proto_files& all, std::set<std::string>& seen,
  protobuf::FileDescriptorSet& to) {
  if (!seen.insert(name).second)
    return {};
  auto file = protobuf::FileDescriptorProto{};
  if (const auto* found = find_or_null(all, name))
    file = *found;
  else if (const auto* own = own_proto_file(name))
    own->CopyTo(&file);
  else
    return wrong_descriptors(fmt::format(
      "the imported file {} is missing; run protoc with --include_imports", name));
  for (const auto& x : file.dependency())
    if (auto why = add_proto_file(x, all, seen, to))
      return why;
  *to.add_file() = std::move(file);
  return {};
}

/// `wanted` is the name of a service, or else that of its Java interface.
expected<std::shared_ptr<const service_description>>
describe_one(const std::string& wanted, const proto_files& all) {
  auto homes = std::map<std::string, std::string>{}; // Files by service.
  const auto last = without_package(wanted);
  for (const auto& [name, file] : all)
    for (const auto& x : file.service())
      if (
        x.name() == last
        && (full_name_of(file, x) == wanted || file.options().java_package() + '.' + last == wanted))
        homes[full_name_of(file, x)] = name;
  const auto home = homes.size() == 1 ? homes.begin() : homes.find(wanted);
  if (home == homes.end() || !is_of_app(home->first))
    return wrong_descriptors(fmt::format("there is no service {} to provide", wanted));
  auto seen = std::set<std::string>{};
  auto files = protobuf::FileDescriptorSet{};
  if (auto why = add_proto_file(home->second, all, seen, files))
    return wrong_descriptors(fmt::format("for {}, {}", wanted, sentence_of(why)));
  return service_description::read(home->first, files.SerializeAsString());
}

found_services
describe_all(const std::vector<std::string>& services, const proto_files& all) {
  if (
    services.empty() || services.size() > server_services_max
    || all.size() > proto_files_max)
    return {
      {},
      fmt::format(
        "there are {} services in {} files; a server has 1 to {} in at most {}",
        services.size(), all.size(), server_services_max, proto_files_max)};
  auto result = found_services{};
  auto names = std::set<std::string>{}; // A service may be wanted by both of its names.
  for (const auto& service : std::set(services.begin(), services.end()))
    if (auto x = describe_one(service, all); !x)
      result.problem += (result.problem.empty() ? "" : "; ") + sentence_of(x.error());
    else if (names.insert((*x)->service().full_name()).second)
      result.usable.push_back(std::move(*x));
  return result;
}

bool has_method_like(const service_description& x, const std::string& pattern) {
  for (auto i = 0; i < x.service().method_count(); ++i)
    if (names_method(pattern, *x.service().method(i)))
      return true;
  return false;
}

error parse_descriptors(const std::string& content, protobuf::FileDescriptorSet& result) {
  if (result.ParseFromString(content) && !result.file().empty())
    return {};
  return wrong_descriptors(
    "these are no descriptors; make them with: protoc --include_imports -o FILE.pb FILE.proto");
}

} // namespace

bool names_method(const std::string& pattern, const protobuf::MethodDescriptor& x) {
  return glob_matches(pattern, !has_substring(pattern, ".") ? x.name() : x.full_name());
}

error check_idempotent(const server_spec& x, const service_descriptions& all) {
  for (const auto& pattern : x.idempotent)
    if (!has_substring(pattern, "*") && std::ranges::none_of(all, [&](const auto& y) {
          return has_method_like(*y, pattern);
        }))
      return wrong_descriptors(
        fmt::format("no method has the name {}, which is listed as idempotent", pattern));
  return {};
}

expected<service_descriptions> services_in_descriptors(const server_spec& x) {
  auto set = protobuf::FileDescriptorSet{};
  if (auto why = parse_descriptors(x.descriptors, set))
    return why;
  auto all = proto_files{};
  auto imported = std::set<std::string>{};
  for (const auto& file : set.file()) {
    all[file.name()] = file;
    imported.insert(file.dependency().begin(), file.dependency().end());
  }
  auto services = x.services;
  for (const auto& [name, file] : all)
    for (const auto& each : file.service())
      if (
        x.services.empty() && !imported.contains(name)
        && is_of_app(full_name_of(file, each)))
        services.push_back(full_name_of(file, each));
  auto found = describe_all(services, all);
  if (!found.problem.empty())
    return wrong_descriptors(found.problem);
  return std::move(found.usable);
}

error take_descriptors(const std::string& content, server_spec& to) {
  auto given = protobuf::FileDescriptorSet{};
  if (auto why = parse_descriptors(content, given))
    return why;
  auto kept = protobuf::FileDescriptorSet{};
  for (const auto& file : given.file())
    if (own_proto_file(file.name()) == nullptr)
      (*kept.add_file() = file).clear_source_code_info();
  to.descriptors = kept.SerializeAsString();
  if (auto why = check_spec(to))
    return why;
  const auto found = services_in_descriptors(to);
  return found ? check_idempotent(to, *found) : found.error();
}

// -- reflection

reflection_dialogue::reflection_dialogue(std::vector<std::string> services)
    : services_{std::move(services)}, unasked_{services_.begin(), services_.end()},
      needs_list_{services_.empty()} {}

std::optional<std::string> reflection_dialogue::request() const {
  auto result = v1::GrpcReflectionRequest{};
  if (!unasked_.empty())
    result.set_file_containing_symbol(*unasked_.begin());
  else if (needs_list_ && !has_list_)
    result.set_list_services("*");
  else if (!missing_.empty())
    result.set_file_by_filename(*missing_.begin());
  else
    return std::nullopt;
  return result.SerializeAsString();
}

void reflection_dialogue::take_listed(const std::string& service) {
  if (
    is_of_app(service)
    && (services_.empty() || unknown_.contains(without_package(service))))
    unasked_.insert(service);
  else if (services_.empty() && service == entity_code_service)
    has_entities_ = true;
}

error reflection_dialogue::take(const std::string& reply) {
  auto message = v1::GrpcReflectionReply{};
  if (!message.ParseFromString(reply))
    return wrong_descriptors("an answer of its reflection does not parse");
  if (!unasked_.empty()) {
    const auto asked = unasked_.extract(unasked_.begin());
    if (message.files().file().empty()) { // It may be the Java name of a listed service.
      unknown_.insert(without_package(asked.value()));
      needs_list_ = true;
    }
  } else if (needs_list_ && !std::exchange(has_list_, true)) {
    for (const auto& x : message.services().service())
      take_listed(x.name());
    if (services_.empty())
      services_.assign(unasked_.begin(), unasked_.end());
    if (services_.empty() || unasked_.size() > server_services_max)
      return wrong_descriptors(fmt::format(
        "its reflection lists {} services to provide; name them, or give descriptors",
        unasked_.size()));
  } else {
    asked_files_.insert(*missing_.begin());
  }
  for (const auto& bytes : message.files().file())
    if (auto file = protobuf::FileDescriptorProto{};
        file.ParseFromString(bytes) && files_.emplace(file.name(), file).second) {
      bytes_ += bytes.size();
      missing_.insert(file.dependency().begin(), file.dependency().end());
    }
  std::erase_if(missing_, [this](const std::string& x) {
    return files_.contains(x) || asked_files_.contains(x) || own_proto_file(x) != nullptr;
  });
  if (
    bytes_ > descriptors_bytes_max
    || std::max(files_.size(), asked_files_.size()) > proto_files_max)
    return wrong_descriptors(
      "its reflection has too many files; name the services to provide");
  return {};
}

found_services reflection_dialogue::result() const {
  auto all = describe_all(services_, mend_loose_files(files_));
  if (!all.problem.empty())
    all.problem
      = "services are left out, so name fewer or give descriptors; in its reflection, "
        + all.problem;
  if (
    has_entities_ && !all.usable.empty()
    && std::ranges::none_of(
      all.usable, [](const auto& x) { return is_entity_service(x->service()); }))
    return {{}, "it runs entities, but its reflection shows none; give descriptors"};
  return all;
}

} // namespace troupe::router::grpc
