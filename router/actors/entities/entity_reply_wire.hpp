/// Encodes the result of a call to an entity (a persistent actor), stored to answer retries.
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
/// `code` is the name of an `ec` or an app's own code, as `code_name_of` returns it.
[[nodiscard]] std::string encode_failure(std::string_view code, std::string_view why);

/// Decodes `stored` into its error, or its reply in Protobuf or JSON. `type` is a reply prototype.
[[nodiscard]] expected<std::string> decode_reply(
  const google::protobuf::Message& type, std::string_view stored, content_form form);

/// Hashes a request, to store beside its reply. Ignores the order of fields and map entries.
[[nodiscard]] std::string hash_of_request(const google::protobuf::Message& x);

/// Detects reused idempotency keys. Each of `hashes` is a reply's index and the hash of the current
/// request. `stored` has the replies, then the original request's hash for each of `hashes`. Where
/// the hashes differ, the reply becomes the failure `key_reused`. Removes the hashes from `stored`.
void refuse_other_requests(
  std::vector<std::optional<std::string>>& stored,
  const std::vector<std::pair<std::size_t, std::string>>& hashes);

} // namespace troupe::router
