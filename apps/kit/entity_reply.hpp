/// The result of a method of an entity, as it is stored for callers that repeat their call.
#pragma once

#include "router/calls/service.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/service.hpp>

namespace troupe::apps {

/// One of the two is null.
[[nodiscard]] std::string encode_reply(const detail::Message* reply, const failure* why);

/// Returns the answer to a call of `method` whose result `encode_reply` has made.
[[nodiscard]] expected<std::string> decode_reply(
  const detail::method& method, std::string_view stored, router::content_form form);

/// Is stored beside the reply. The order of the fields and of the entries of maps does not count.
[[nodiscard]] std::string hash_of_request(const detail::Message& x);

/// `stored` has replies, and behind them a stored hash for each element of `hashes`: the index of
/// a reply, and the hash of the request that asks for it. Removes the stored hashes, and replaces
/// the replies to other requests by the failure `key_reused`.
void refuse_other_requests(
  std::vector<std::optional<std::string>>& stored,
  const std::vector<std::pair<std::size_t, std::string>>& hashes);

} // namespace troupe::apps
