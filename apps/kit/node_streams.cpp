#include "apps/kit/node_streams.hpp"

#include "apps/kit/service_object.hpp"

#include <chrono>
#include <memory>
#include <utility>

#include <caf/send.hpp>

namespace troupe::apps {

namespace {

// A reader outside would notice that its connection breaks.
constexpr auto node_loss_noticed_after = duration{std::chrono::seconds{1}};

} // namespace

stream<std::string> node_streams::open(detail::outgoing_call what) {
  const auto life = node_.life();
  if (life == 0 || !node_.calls())
    return fail(code::unreachable, "the node is not running");
  auto made = inboxes_.add();
  const auto number = made.first;
  const auto ticket = uuid{1, number};
  const auto tell = [this, life](auto message) {
    if (!lives(life))
      return;
    if (const auto calls = node_.calls())
      caf::anon_send(calls, std::move(message));
  };
  auto request = router::external_call{
    .service = std::move(what.service),
    .method = what.what->name,
    .content = std::move(what.request),
    .form = router::content_form::protobuf,
    .idempotent = what.what->idempotent,
    .deadline = what.deadline,
    .attachments = std::move(what.attachments),
    .ticket = ticket};
  request.each = std::make_shared<const std::function<void(std::string)>>(
    [this, life, number](std::string x) {
      if (lives(life))
        inboxes_.arrived(number, std::move(x));
    });
  tell(router::external_request{
    std::move(request), [this, life, number](const router::external_answer& x) {
      if (lives(life))
        inboxes_.ended(
          number, x.why ? outcome<void>{to_failure(x.why)} : outcome<void>{});
    }});
  inboxes_.connect(
    number, {[tell, ticket](std::uint64_t consumed) {
               tell(router::credit_external_stream{ticket, consumed});
             },
             [tell, ticket] { tell(router::cancel_external_call{ticket}); }});
  watch_node(number, life);
  return std::move(made.second);
}

void node_streams::watch_node(std::uint64_t number, std::uint64_t life) {
  node_.after(node_loss_noticed_after, [this, number, life] {
    if (!lives(life))
      inboxes_.ended(number, fail(code::link_lost, "the reader's node has ended"));
    else if (inboxes_.is_open(number))
      watch_node(number, life);
  });
}

} // namespace troupe::apps
