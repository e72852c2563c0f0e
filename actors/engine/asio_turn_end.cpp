#include "actors/engine/asio_loop.hpp"
#include "actors/engine/turn_end.hpp"

#include <utility>

#include <caf/mailbox_element.hpp>

namespace troupe::actors {

namespace {

event_loop::task sending(caf::strong_actor_ptr receiver, caf::message content) {
  return [receiver = std::move(receiver), content = std::move(content)]() mutable {
    receiver->enqueue(
      caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, std::move(content)),
      nullptr);
  };
}

} // namespace

void send_at_turn_end(caf::strong_actor_ptr receiver, caf::message content) {
  auto send = sending(std::move(receiver), std::move(content));
  if (auto* loop = event_loop::current())
    loop->at_turn_end(std::move(send));
  else
    send();
}

void send_when_idle(
  caf::strong_actor_ptr receiver, caf::message content, duration timeout) {
  auto send = sending(std::move(receiver), std::move(content));
  if (auto* loop = event_loop::current())
    loop->when_idle(std::move(send), timeout);
  else
    send();
}

} // namespace troupe::actors
