#include "router/grpc/port/reflection_wire.hpp"

#include "actors/base/assert.hpp"
#include "router/grpc/port/request.hpp"
#include "router/grpc/protocol/standard.pb.h"

#include <algorithm>
#include <set>

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>

namespace troupe::router::grpc {

namespace {

namespace protobuf = google::protobuf;

constexpr auto health_file = R"(file {
  name: "grpc/health/v1/health.proto" package: "grpc.health.v1" syntax: "proto3"
  message_type { name: "HealthCheckRequest" field { name: "service" number: 1 type: TYPE_STRING } }
  message_type {
    name: "HealthCheckResponse"
    field { name: "status" number: 1 type: TYPE_ENUM type_name: "ServingStatus" }
    enum_type {
      name: "ServingStatus"
      value: [{ name: "UNKNOWN" number: 0 }, { name: "SERVING" number: 1 },
              { name: "NOT_SERVING" number: 2 }, { name: "SERVICE_UNKNOWN" number: 3 }] } }
  service {
    name: "Health"
    method { name: "Check" input_type: "HealthCheckRequest" output_type: "HealthCheckResponse" }
    method { name: "Watch" input_type: "HealthCheckRequest" output_type: "HealthCheckResponse"
             server_streaming: true } } })";

const service_description& health_description() {
  static const auto result = [] {
    auto files = protobuf::FileDescriptorSet{};
    const auto is_read = protobuf::TextFormat::ParseFromString(health_file, &files);
    auto made
      = service_description::read(std::string{health_service}, files.SerializeAsString());
    TROUPE_ASSERT(is_read && made);
    return *made;
  }();
  return *result;
}

/// Has the request, which asks for nothing if it does not parse.
v1::GrpcReflectionReply reply_for(const std::string& request) {
  auto result = v1::GrpcReflectionReply{};
  if (!result.mutable_original_request()->ParseFromString(request))
    result.clear_original_request();
  result.set_valid_host(result.original_request().host());
  return result;
}

const protobuf::FileDescriptor*
wanted_file(const v1::GrpcReflectionRequest& x, const protobuf::DescriptorPool& pool) {
  if (x.has_file_by_filename())
    return pool.FindFileByName(x.file_by_filename());
  if (x.has_file_containing_symbol())
    return pool.FindFileContainingSymbol(x.file_containing_symbol());
  const auto& wanted = x.file_containing_extension();
  const auto* type = pool.FindMessageTypeByName(wanted.containing_type());
  const auto* field = type != nullptr
                        ? pool.FindExtensionByNumber(type, wanted.extension_number())
                        : nullptr;
  return field != nullptr ? field->file() : nullptr;
}

void add_with_imports(
  const protobuf::FileDescriptor& x, std::set<std::string>& added,
  v1::GrpcReflectionReply& to) {
  if (!added.insert(x.name()).second)
    return;
  auto file = protobuf::FileDescriptorProto{};
  x.CopyTo(&file);
  x.CopyJsonNameTo(&file);
  to.mutable_files()->add_file(file.SerializeAsString());
  for (auto i = 0; i < x.dependency_count(); ++i)
    add_with_imports(*x.dependency(i), added, to);
}

} // namespace

std::vector<registry::service_name> reflection_candidates(
  const std::string& request, const std::vector<registry::service_name>& all) {
  const auto symbol
    = reply_for(request).original_request().file_containing_symbol() + '.';
  auto result = all;
  std::ranges::stable_sort(result, {}, [&](const registry::service_name& x) {
    const auto name = x.interface_name + '.';
    return std::ranges::mismatch(symbol, name).in1 - symbol.begin();
  });
  return result;
}

std::optional<std::string> own_reflection_reply(
  const std::string& request, const std::vector<registry::service_name>& all) {
  auto reply = reply_for(request);
  if (reply.original_request().what_case() == v1::GrpcReflectionRequest::WHAT_NOT_SET)
    return reflection_failure(
      request,
      {grpc_code::invalid_argument, "the request asks for nothing that reflection has"});
  if (!reply.original_request().has_list_services())
    return reflection_reply(request, health_description());
  auto names = std::set{std::string{health_service}};
  for (const auto& x : all)
    names.insert(x.interface_name);
  for (const auto& name : names)
    reply.mutable_services()->add_service()->set_name(name);
  return reply.SerializeAsString();
}

std::optional<std::string>
reflection_reply(const std::string& request, const service_description& from) {
  auto reply = reply_for(request);
  const auto& pool = *from.service().file()->pool();
  const auto& asked = reply.original_request();
  if (
    const auto* type
    = pool.FindMessageTypeByName(asked.all_extension_numbers_of_type())) {
    auto fields = std::vector<const protobuf::FieldDescriptor*>{};
    pool.FindAllExtensions(type, &fields);
    reply.mutable_extensions()->set_base_type_name(type->full_name());
    for (const auto* x : fields)
      reply.mutable_extensions()->add_extension_number(x->number());
  } else if (const auto* file = wanted_file(asked, pool)) {
    auto added = std::set<std::string>{};
    add_with_imports(*file, added, reply);
  } else {
    return std::nullopt;
  }
  return reply.SerializeAsString();
}

std::string reflection_failure(const std::string& request, const status& why) {
  auto reply = reply_for(request);
  reply.mutable_failure()->set_code(static_cast<int>(why.code));
  reply.mutable_failure()->set_message(why.message);
  return reply.SerializeAsString();
}

} // namespace troupe::router::grpc
