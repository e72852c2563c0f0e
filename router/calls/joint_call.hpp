/// A call that several providers execute at the same time, in parts. Decides what the caller
/// gets, and when.
///
/// Does no I/O. Not thread-safe. `cluster_mode` says what each mode does.
#pragma once

#include "router/rules/call_settings.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router {

class joint_call {
public:
  /// @param parts The ids of the calls that it consists of, one for each provider.
  /// @pre `asks_several(mode)`, and there is a part.
  joint_call(cluster_mode mode, std::vector<std::uint64_t> parts);

  /// A part has ended. Returns the result of the call as soon as it is certain.
  /// @param x The reply in Protobuf.
  [[nodiscard]] std::optional<expected<std::string>>
  ended(std::uint64_t part, expected<std::string> x);

  /// The parts in progress. They are useless once the result is certain.
  [[nodiscard]] const std::vector<std::uint64_t>& in_progress() const { return open_; }

private:
  cluster_mode mode_;
  std::vector<std::uint64_t> open_;
  std::string reply_; // The last one, or all of them if they are merged.
  error first_error_;
};

} // namespace troupe::router
