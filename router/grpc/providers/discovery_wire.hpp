/// Finds the services of an external gRPC server: in descriptor files, or by server reflection.
#pragma once

#include "router/calls/description_wire.hpp"
#include "router/grpc/providers/server_spec.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <google/protobuf/descriptor.pb.h>

namespace troupe::router::grpc {

using service_descriptions = std::vector<std::shared_ptr<const service_description>>;

/// Returns the services in `x.descriptors` that `x.services` names, or else those of the files that
/// no other file imports. Never empty. Fails with ec::invalid_argument.
[[nodiscard]] expected<service_descriptions>
services_in_descriptors(const server_spec& x);

/// Checks a FileDescriptorSet, and stores it in `to` without comments and Protobuf's own files. Set
/// the other members of `to` first, because they are checked too. A failure may change `to`.
[[nodiscard]] error take_descriptors(const std::string& content, server_spec& to);

/// Whether a pattern of `server_spec::idempotent` matches the method.
[[nodiscard]] bool
names_method(const std::string& pattern, const google::protobuf::MethodDescriptor& x);
/// Fails if a pattern of `x.idempotent` without `*` names no method in `all`.
[[nodiscard]] error
check_idempotent(const server_spec& x, const service_descriptions& all);

struct found_services {
  service_descriptions usable;
  std::string problem{}; ///< Why others are left out, or empty.
};

/// A reflection client without I/O. Send each `request`, `take` its reply, and then read `result`.
class reflection_dialogue {
public:
  /// @param services The services to ask about, by their names in Protobuf or in Java. If empty,
  /// all that the server lists.
  explicit reflection_dialogue(std::vector<std::string> services);

  /// Returns the next serialized request, or nothing once the result is complete.
  [[nodiscard]] std::optional<std::string> request() const;
  /// Takes the reply to `request`. Fails if it does not parse, if there are too many files, or if
  /// the server lists too many services or none to provide. @pre `request` has returned one.
  [[nodiscard]] error take(const std::string& reply);
  [[nodiscard]] found_services result() const;

private:
  void take_listed(const std::string& service);

  std::vector<std::string> services_;
  std::set<std::string> unasked_; // Services.
  // Services that the server lacks, without their packages.
  std::set<std::string> unknown_;
  std::set<std::string> missing_; // Files.
  std::set<std::string> asked_files_;
  bool needs_list_ = false;
  bool has_list_ = false;
  std::map<std::string, google::protobuf::FileDescriptorProto> files_;
  std::size_t bytes_ = 0;
  // The server has entities. Reflection in Node.js loses the option that marks them.
  bool has_entities_ = false;
};

} // namespace troupe::router::grpc
