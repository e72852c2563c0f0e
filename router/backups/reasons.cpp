#include "router/backups/reasons.hpp"

#include "actors/base/text.hpp"

#include <cstddef>

namespace troupe::router {

namespace {

constexpr auto reason_bytes_max = std::size_t{1'000};

} // namespace

std::string storable_text(std::string_view text) {
  text = text.substr(0, reason_bytes_max);
  auto result = std::string{};
  while (!text.empty()) {
    const auto bytes
      = static_cast<unsigned char>(text.front()) < ' ' ? 0 : utf8_size(text);
    result += bytes > 0 ? text.substr(0, bytes) : "?";
    text.remove_prefix(bytes > 0 ? bytes : 1);
  }
  if (result.ends_with('.'))
    result.pop_back();
  return result;
}

std::string reason_of(const error& why) {
  const auto sentence = sentence_of(why);
  return storable_text(sentence.empty() ? render(why) : sentence);
}

} // namespace troupe::router
