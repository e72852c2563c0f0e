#include "router/calls/joint_call.hpp"

#include "actors/base/assert.hpp"

#include <utility>

namespace troupe::router {

joint_call::joint_call(cluster_mode mode, std::vector<std::uint64_t> parts)
    : mode_{mode}, open_{std::move(parts)} {
  TROUPE_ASSERT(asks_several(mode_) && !open_.empty());
}

std::optional<expected<std::string>>
joint_call::ended(std::uint64_t part, expected<std::string> x) {
  std::erase(open_, part);
  if (!x && !first_error_)
    first_error_ = x.error();
  if (x && mode_ == cluster_mode::forking)
    return x;
  if (!x && mode_ == cluster_mode::mergeable)
    return x;
  if (x && mode_ == cluster_mode::mergeable)
    reply_ += *x; // By Protobuf's rules, joined messages are a merged message.
  else if (x)
    reply_ = std::move(*x);
  if (!open_.empty())
    return std::nullopt;
  if (first_error_)
    return expected<std::string>{first_error_};
  return expected<std::string>{std::move(reply_)};
}

} // namespace troupe::router
