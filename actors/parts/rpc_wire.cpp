// Conversion between rpcs and Protobuf messages.
#include "actors/base/assert.hpp"
#include "actors/parts/rpc.hpp"

#include <limits>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message_lite.h>

namespace troupe::parts {

std::string method_of(const google::protobuf::Descriptor* request) {
  const auto* file = request->file();
  for (int i = 0; i < file->service_count(); ++i)
    for (int k = 0; k < file->service(i)->method_count(); ++k) {
      const auto* method = file->service(i)->method(k);
      if (method->input_type() != request)
        continue;
      TROUPE_ASSERT(method->output_type() == request->FindNestedTypeByName("Reply"));
      return method->full_name();
    }
  TROUPE_ASSERT(false && "no rpc takes this message");
  return {};
}

bool parse(std::string_view bytes, google::protobuf::MessageLite& result) {
  return bytes.size() <= std::numeric_limits<int>::max()
         && result.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

std::string serialize(const google::protobuf::MessageLite& x) {
  return x.SerializeAsString();
}

} // namespace troupe::parts
