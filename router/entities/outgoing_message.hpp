/// A message that an entity has stored for a service, or for all services that subscribe to
/// its type; or a call that has failed, and is to be repeated.
#pragma once

#include "router/calls/call.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

struct outgoing_message {
  std::string service{}; ///< Empty for a published event.
  std::string method{};
  std::string content{}; ///< As Protobuf, unless `form` says otherwise.
  std::string event{};   ///< The name of its type, if it is a published event.
  router::attachments attachments{};
  std::string trace{}; ///< Of the call that has stored it, in 16 bytes.
  std::string from{};  ///< The service that has stored it.

  content_form form = content_form::protobuf;
  std::optional<call_id> call{};   ///< The id of a call that has failed.
  std::uint64_t expires_at_ms = 0; ///< Since 1970. 0: never.

  friend bool operator==(const outgoing_message&, const outgoing_message&) = default;
};

[[nodiscard]] std::string encode(const outgoing_message& x);

/// Returns none if the bytes have another format.
[[nodiscard]] std::optional<outgoing_message> decode_message(std::string_view bytes);

} // namespace troupe::router
