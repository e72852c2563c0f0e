/// Mends the descriptors that gRPC for Node.js makes, which Protobuf's own checks refuse: they have
/// no imports, and the entries of their maps have other names. Valid files stay as they are.
#pragma once

#include <map>
#include <string>

#include <google/protobuf/descriptor.pb.h>

namespace troupe::router::grpc {

/// By name.
using proto_files = std::map<std::string, google::protobuf::FileDescriptorProto>;

[[nodiscard]] proto_files mend_loose_files(proto_files all);

} // namespace troupe::router::grpc
