#include "apps/kit/stored_calls.hpp"

#include "router/calls/entity_key.hpp"
#include "router/entities/message_marks.hpp"
#include "router/entities/subscription.hpp"

#include <stdexcept>
#include <utility>

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <troupe/options.pb.h>

namespace troupe {

std::optional<failed_message> failed_message_of(service& receiver) {
  auto found = router::failed_message_in(detail::host_of(receiver).attached());
  if (!found)
    return std::nullopt;
  if (auto timer = router::unwrapped_timer(*found))
    found = std::move(timer);
  return failed_message{
    {std::move(found->failure->code), std::move(found->failure->why)},
    std::move(found->service),
    std::move(found->method),
    std::move(found->content)};
}

namespace apps {

namespace {

// The write that sets a message aside has its request three times, and must fit into a record.
constexpr auto bytes_with_failure_call_max = std::size_t{256} << 10;

/// Returns 0 if the service is no entity.
std::uint32_t key_field_of(const detail::outgoing_call& x) {
  const auto* service
    = google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(
      std::string{router::interface_of_service(x.service)});
  if (service == nullptr)
    return 0;
  const auto* field = x.what->request->GetDescriptor()->FindFieldByName(
    service->options().GetExtension(troupe::options::entity));
  return field == nullptr ? 0 : static_cast<std::uint32_t>(field->number());
}

} // namespace

router::outgoing_message to_message(detail::outgoing_call x) {
  auto entity = std::optional<std::string>{};
  if (const auto field = key_field_of(x); field != 0)
    entity = router::entity_key(x.request, field);
  return {
    .service = std::move(x.service),
    .method = x.what->name,
    .content = std::move(x.request),
    .attachments = std::move(x.attachments),
    .to_entity = std::move(entity)};
}

void add_failure_call(router::outgoing_message& to, router::outgoing_message call) {
  if (const auto bytes = to.content.size() + call.content.size();
      bytes > bytes_with_failure_call_max)
    throw std::invalid_argument{fmt::format(
      "the requests of {}.{} and of its failure method have {} bytes, but may have {}; keep "
      "the data in the entity, and send its key",
      to.service, to.method, bytes, bytes_with_failure_call_max)};
  to.on_failure = router::failure_call{
    std::move(call.service), std::move(call.method), std::move(call.content),
    std::move(call.attachments), std::move(call.to_entity)};
}

} // namespace apps

} // namespace troupe
