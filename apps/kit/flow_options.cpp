#include "apps/kit/flow_options.hpp"

#include <vector>

#include <google/protobuf/descriptor.pb.h>
#include <troupe/options.pb.h>

namespace troupe::apps {

namespace {

using google::protobuf::MethodDescriptor;

std::vector<flow_option> flow_options_of(const MethodDescriptor& x) {
  const auto& given = x.options();
  auto result = std::vector<flow_option>{};
  if (given.GetExtension(options::flow))
    result.push_back({"start", x.name()});
  if (given.HasExtension(options::result_of))
    result.push_back({"result", given.GetExtension(options::result_of)});
  if (given.HasExtension(options::status_of))
    result.push_back({"status", given.GetExtension(options::status_of)});
  if (given.HasExtension(options::cancels))
    result.push_back({"cancel", given.GetExtension(options::cancels)});
  return result;
}

std::string problem_with_role(const MethodDescriptor& x, const flow_option& option) {
  const auto& service = *x.service();
  if (service.options().GetExtension(options::entity).empty())
    return "only an entity has flows; give the service the option (troupe.options.entity)";
  const auto* flow = service.FindMethodByName(option.flow);
  if (flow == nullptr || !flow->options().GetExtension(options::flow))
    return "'" + option.flow + "' is no flow of " + service.name()
           + "; name a method that has the option (troupe.options.flow)";
  if (x.server_streaming() && option.role != "status")
    return "of the methods of a flow, only one with status_of can return a stream; "
           "remove 'stream'";
  if (option.role != "result" && x.output_type()->full_name() != "troupe.flows.Status")
    return "it must return troupe.flows.Status, of troupe/flow.proto; a method with the "
           "option result_of returns the flow's result";
  if (option.role == "result" && x.output_type() != result_type_of(*flow))
    return "another method gives the result of " + option.flow + " the type "
           + result_type_of(*flow)->full_name();
  const auto reads = option.role == "result" || option.role == "status";
  if (reads && x.options().GetExtension(options::event))
    return "nobody reads the reply to an event; remove the option (troupe.options.event)";
  const auto level = x.options().idempotency_level();
  if (!reads && level == google::protobuf::MethodOptions::NO_SIDE_EFFECTS)
    return "it changes the flow; remove the idempotency_level NO_SIDE_EFFECTS";
  return {};
}

} // namespace

flow_option flow_option_of(const MethodDescriptor& x) {
  const auto all = flow_options_of(x);
  return all.empty() ? flow_option{} : all.front();
}

const google::protobuf::Descriptor* result_type_of(const MethodDescriptor& flow) {
  for (int i = 0; i < flow.service()->method_count(); ++i)
    if (const auto& x = *flow.service()->method(i);
        x.options().GetExtension(options::result_of) == flow.name())
      return x.output_type();
  return nullptr;
}

std::string problem_with_options(const MethodDescriptor& x) {
  const auto& given = x.options();
  const auto all = flow_options_of(x);
  if (all.size() > 1)
    return "a method has only one of the options flow, result_of, status_of and cancels";
  if (given.HasExtension(options::retention) && !given.GetExtension(options::flow))
    return "only a method with the option (troupe.options.flow) has a retention";
  if (given.HasExtension(options::delivery) && x.server_streaming())
    return "a method that returns a stream gets no messages; remove the option delivery";
  return all.empty() ? std::string{} : problem_with_role(x, all.front());
}

} // namespace troupe::apps
