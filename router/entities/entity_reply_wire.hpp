/// The result of a method of an entity, as it is stored for callers that repeat their call.
#pragma once

#include "router/calls/service.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <google/protobuf/message.h>

namespace troupe::router {

[[nodiscard]] std::string encode_reply(const google::protobuf::Message& reply);
[[nodiscard]] std::string encode_failure(std::string_view code, std::string_view why);

/// Returns the answer to a call whose encoded result is `stored`. `type` is that of its reply.
[[nodiscard]] expected<std::string> decode_reply(
  const google::protobuf::Message& type, std::string_view stored, content_form form);

/// Hashes a request, to store beside its reply. Ignores the order of fields and map entries.
[[nodiscard]] std::string hash_of_request(const google::protobuf::Message& x);

/// Detects reused idempotency keys. `stored` has replies, and behind them a stored hash for each
/// element of `hashes`: the index of a reply, and the hash of the request that asks for it. Removes
/// the stored hashes, and replaces the replies to other requests by the failure `key_reused`.
void refuse_other_requests(
  std::vector<std::optional<std::string>>& stored,
  const std::vector<std::pair<std::size_t, std::string>>& hashes);

} // namespace troupe::router
