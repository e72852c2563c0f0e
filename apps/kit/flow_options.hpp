/// What the generator makes of the options for flows and for the delivery of messages.
#pragma once

#include <string>

#include <google/protobuf/descriptor.h>

namespace troupe::apps {

struct flow_option {
  std::string
    role{}; ///< A name of `detail::flow_role`. Empty: the method has no such option.
  std::string flow{}; ///< The name of the method that starts the flow.
};

[[nodiscard]] flow_option flow_option_of(const google::protobuf::MethodDescriptor& x);

/// The type of a flow's result, or null if it has none.
[[nodiscard]] const google::protobuf::Descriptor*
result_type_of(const google::protobuf::MethodDescriptor& flow);

/// Why these options of `x` are wrong, or an empty text.
[[nodiscard]] std::string
problem_with_options(const google::protobuf::MethodDescriptor& x);

} // namespace troupe::apps
