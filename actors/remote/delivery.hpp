/// Delivers messages from other nodes and reports when the receiver has processed them.
/// The mailboxes of CAF, the actor library, are unbounded. To bound what other nodes put into them,
/// a connection returns flow-control credit to the sender only for messages that have left the
/// mailbox. Each mailbox element reports its size in bytes when it is destroyed.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <cstdint>
#include <memory>

#include <caf/actor_control_block.hpp>
#include <caf/message.hpp>
#include <caf/message_id.hpp>

namespace troupe::actors {

/// The observer that `deliver` reports to, so that it can return the credit.
class consumption : public noncopyable {
public:
  virtual ~consumption() = default;

  /// Called when a message of `bytes` bytes was handled or dropped, on any thread.
  virtual void consumed(std::uint64_t bytes) = 0;
};

/// Puts `content` into the mailbox of `to`. Calls `book->consumed(bytes)` when the
/// message has been handled, or immediately if `to` has ended. `mid` matches a response to its
/// request. `to` and `book` must not be null.
void deliver(
  const caf::strong_actor_ptr& to, caf::strong_actor_ptr from, caf::message_id mid,
  caf::message content, std::shared_ptr<consumption> book, std::uint64_t bytes);

} // namespace troupe::actors
