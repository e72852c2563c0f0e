#include "apps/kit/stored_calls.hpp"

#include "router/actors/outbox/message_marks.hpp"
#include "router/actors/outbox/subscription.hpp"
#include "router/calls/entity_key.hpp"

#include <stdexcept>
#include <utility>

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
    std::move(found->content),
    found->failure->may_have_run,
    found->failure->is_refusal,
    found->failure->is_dropped};
}

outcome<std::string> detail::reply_bytes_of(service& receiver) {
  auto message = host_of(receiver).message();
  if (!message.is_reply)
    throw std::logic_error{
      "only the method that troupe::on_reply names has a reply, when it is called for it"};
  if (!message.reply)
    return fail(
      code::too_large, "the message has succeeded, but its reply has more than 256 KiB");
  return std::move(*message.reply);
}

std::string message_id_of(service& receiver) {
  return detail::host_of(receiver).message().id;
}

namespace apps {

namespace {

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

} // namespace apps

} // namespace troupe
