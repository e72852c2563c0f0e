#include "router/http/trace_parent.hpp"

#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

constexpr auto valid
  = std::string_view{"00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"};

std::string changed(std::size_t at, std::string_view text) {
  return std::string{valid}.replace(at, text.size(), text);
}

TEST_CASE("trace_parent: a valid field names its trace") {
  const auto x = trace_parent::parse(valid);
  REQUIRE(x);
  CHECK(x->text() == valid);
  CHECK(x->trace() == "4bf92f3577b34da6a3ce929d0e0e4736");
  CHECK(trace_parent::parse(changed(0, "01") + "-more"));
}

TEST_CASE("trace_parent: a trace that begins is written as others read it") {
  const auto x = trace_parent{
    uuid{0x4bf92f3577b34da6, 0xa3ce929d0e0e4736}, 0x00f067aa0ba902b7, true};
  CHECK(x.text() == valid);
  const auto not_recorded = trace_parent{uuid{1, 2}, 3, false};
  CHECK(not_recorded.text().ends_with("-0000000000000003-00"));
}

TEST_CASE("trace_parent: what is not valid is refused") {
  for (const auto& field :
       {std::string{}, std::string{valid.substr(1)}, std::string{valid} + "-more",
        changed(0, "ff"), changed(0, "01") + "x", changed(3, "4B"), changed(3, "g"),
        changed(2, "_"), changed(3, std::string(32, '0')),
        changed(36, std::string(16, '0'))}) {
    CAPTURE(field);
    CHECK_FALSE(trace_parent::parse(field));
  }
}

} // namespace
} // namespace troupe::router
