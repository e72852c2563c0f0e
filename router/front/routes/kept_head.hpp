/// A copy of the head of a request, for steps that follow after its input is gone.
#pragma once

#include "router/http/head.hpp"

#include <cstdint>
#include <string>

namespace troupe::router::front {

class kept_head {
public:
  explicit kept_head(const request_head& x);
  kept_head(const kept_head&) = delete;
  kept_head& operator=(const kept_head&) = delete;

  [[nodiscard]] const request_head& get() const { return head_; }

  /// The body has been collected, so its length is known.
  void body_has(std::uint64_t bytes);

  /// Makes it a GET without a body. A HEAD stays one.
  void drop_body();

  /// Removes the fields that ask for a part, or for an answer only on a condition.
  void drop_conditions();

private:
  std::string text_;
  request_head head_; // Its views point into `text_`.
};

} // namespace troupe::router::front
