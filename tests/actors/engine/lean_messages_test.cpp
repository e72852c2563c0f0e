#include "actors/engine/lean_messages.hpp"

#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include <caf/message_handler.hpp>
#include <doctest/doctest.h>

namespace lean_test {

/// The use count of `token` tells how many of them exist.
struct parcel {
  std::string text;
  std::shared_ptr<int> token;
};

struct other {};

struct uncopyable {
  uncopyable() = default;
  uncopyable(const uncopyable&) { throw std::runtime_error{"no copy"}; }
};

struct alignas(64) wide {
  int number;
};

} // namespace lean_test

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(lean_test::parcel)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(lean_test::other)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(lean_test::uncopyable)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(lean_test::wide)

namespace lean_test {

TEST_CASE("lean_messages: a message is of its type alone, and prints as that") {
  const auto x = caf::make_message(parcel{"secret", {}});
  CHECK(x.match_elements<parcel>());
  CHECK_FALSE(x.match_elements<other>());
  CHECK(x.get_as<parcel>(0).text == "secret");
  CHECK(caf::to_string(x.content()) == "(lean_test.parcel)");
}

TEST_CASE("lean_messages: an lvalue is copied, an rvalue is moved, and each ends once") {
  const auto token = std::make_shared<int>();
  {
    auto x = parcel{"a", token};
    const auto copied = caf::make_message(x);
    CHECK(token.use_count() == 3);
    const auto moved = caf::make_message(std::move(x));
    CHECK(token.use_count() == 3);
  }
  CHECK(token.use_count() == 1);
}

TEST_CASE("lean_messages: a change of a shared message leaves the other owner's value") {
  const auto first = caf::make_message(parcel{"a", {}});
  auto second = first;
  second.get_mutable_as<parcel>(0).text = "b";
  auto third = caf::message::copy(first.content());
  third.get_mutable_as<parcel>(0).text = "c";
  CHECK(first.get_as<parcel>(0).text == "a");
  CHECK(second.get_as<parcel>(0).text == "b");
  CHECK(third.get_as<parcel>(0).text == "c");
}

TEST_CASE("lean_messages: a handler finds its message, also behind other values") {
  auto seen = std::string{};
  auto handlers = caf::message_handler{
    [&](const other&) { seen += "other"; }, [&](parcel& x) { seen += x.text; },
    [&](int number, const parcel& x) { seen += std::to_string(number) + x.text; }};
  auto alone = caf::make_message(parcel{"a", {}});
  auto joined = caf::make_message(7) + alone;
  handlers(alone);
  handlers(joined);
  CHECK(seen == "a7a");
}

TEST_CASE("lean_messages: an element of a mailbox gives its value to a message") {
  const auto token = std::make_shared<int>();
  auto element
    = caf::make_mailbox_element(nullptr, caf::make_message_id(5), {}, parcel{"a", token});
  CHECK(element->mid == caf::make_message_id(5));
  CHECK(caf::to_string(element->content()) == "(lean_test.parcel)");
  CHECK(element->copy_content_to_message().get_as<parcel>(0).token == token);
  const auto moved = element->move_content_to_message();
  CHECK(token.use_count() == 2);
  element.reset();
  CHECK(moved.get_as<parcel>(0).token == token);
}

TEST_CASE("lean_messages: a copy that throws makes no message") {
  const auto x = uncopyable{};
  CHECK_THROWS_AS((void)caf::make_message(x), std::runtime_error);
}

TEST_CASE("lean_messages: CAF stores a value with a larger alignment itself") {
  const auto x = caf::make_message(wide{3});
  CHECK(caf::to_string(x.content()) != "(lean_test.wide)");
  CHECK(x.get_as<wide>(0).number == 3);
}

} // namespace lean_test
