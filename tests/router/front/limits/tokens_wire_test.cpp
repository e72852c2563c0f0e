#include "router/front/limits/messages.hpp"

#include <chrono>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

template <class T>
bool crosses_a_link(const T& x) {
  auto codecs = actors::message_codecs{};
  register_token_codecs(codecs);
  const auto bytes = codecs.encode(caf::make_message(x));
  REQUIRE(bytes);
  const auto back = codecs.decode(bytes->type, bytes->payload);
  return back && back->template get_as<T>(0) == x;
}

TEST_CASE("limits on the wire: questions and answers arrive as they were sent") {
  CHECK(crosses_a_link(token_request{"buy", ~limit_key{0}, 2, 3, 4}));
  CHECK(crosses_a_link(token_answer{"buy", 1, 2, 3, -48s}));
}

TEST_CASE("limits on the wire: a missing name and a huge time are rejected") {
  CHECK_FALSE(crosses_a_link(token_request{}));
  CHECK_FALSE(crosses_a_link(token_answer{}));
  CHECK_FALSE(crosses_a_link(token_answer{"buy", 1, 2, 3, duration::max()}));
  CHECK_FALSE(crosses_a_link(token_answer{"buy", 1, 2, 3, duration::min()}));
}

} // namespace
} // namespace troupe::router
