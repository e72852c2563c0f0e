#include "router/redis/values/small_hash.hpp"

namespace troupe::router::redis {

namespace {

constexpr auto short_text_max = std::size_t{0x7f};

std::size_t size_with_length(std::string_view text) {
  return (text.size() > short_text_max ? 2 : 1) + text.size();
}

char* copy_with_length(std::string_view text, char* to) {
  if (text.size() > short_text_max)
    *to++ = static_cast<char>(0x80 | text.size() >> 8);
  *to++ = static_cast<char>(text.size());
  return to + text.copy(to, text.size());
}

} // namespace

field_place find_field(std::string_view bytes, std::string_view name) {
  auto result = field_place{};
  for (auto in = small_hash_reader{bytes}; !in.at_end(); ++result.index) {
    const auto field = in.next();
    const auto end = bytes.size() - in.rest_bytes();
    if (field.name == name) {
      result.size = end - result.at;
      result.value = field.value;
      break;
    }
    result.at = end;
  }
  return result;
}

std::size_t count_fields(std::string_view bytes) {
  auto result = std::size_t{0};
  for (auto in = small_hash_reader{bytes}; !in.at_end(); ++result)
    static_cast<void>(in.next());
  return result;
}

std::size_t stored_size_of(const hash_field& x) {
  return size_with_length(x.name) + size_with_length(x.value);
}

void put_field(std::string& bytes, const field_place& place, const hash_field& x) {
  bytes.replace(place.at, place.size, stored_size_of(x), '\0');
  copy_with_length(x.value, copy_with_length(x.name, &bytes[place.at]));
}

} // namespace troupe::router::redis
