/// Encodes and decodes messages with the codecs that links use.
#pragma once

#include "actors/remote/codec.hpp"

#include <string>
#include <string_view>

#include <caf/make_message.hpp>
#include <doctest/doctest.h>

namespace troupe::test {

template <class T>
std::string encoded(const actors::message_codecs& codecs, const T& x) {
  const auto result = codecs.encode(caf::make_message(x));
  REQUIRE(result);
  return result->payload;
}

/// Decodes `bytes` with the codec named `type`.
/// @pre it is the codec of `T`.
template <class T>
expected<T> decoded(
  const actors::message_codecs& codecs, const std::string& type, std::string_view bytes) {
  auto result = codecs.decode(type, bytes);
  if (!result)
    return std::move(result.error());
  return result->template get_as<T>(0);
}

} // namespace troupe::test
