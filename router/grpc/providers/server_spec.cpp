#include "router/grpc/providers/server_spec.hpp"

#include "actors/base/address.hpp"
#include "actors/base/text.hpp"
#include "registry/provider_controls.hpp"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

constexpr auto spec_words_max = std::size_t{100};
constexpr auto spec_word_bytes_max = std::size_t{200};

bool is_spec_word(std::string_view text, std::string_view marks) {
  return text.size() <= spec_word_bytes_max && std::ranges::all_of(text, [marks](char x) {
           return is_alnum(x) || marks.find(x) != std::string_view::npos;
         });
}

bool is_spec_tag(std::string_view text) {
  const auto sign = text.find('=');
  if (
    sign == 0 || sign == std::string_view::npos || text.size() > spec_word_bytes_max
    || !is_spec_word(text.substr(0, sign), "._-"))
    return false;
  while (!text.empty() && utf8_size(text) > 0
         && static_cast<unsigned char>(text[0]) >= ' ')
    text.remove_prefix(utf8_size(text));
  return text.empty();
}

} // namespace

error check_spec(const server_spec& x) {
  const auto wrong
    = [](std::string why) { return fail(ec::invalid_argument, std::move(why)); };
  const auto where = actors::parse_address(x.address);
  if (!where || where->port == 0 || !is_spec_word(x.address, "._-:[]"))
    return wrong("the address of a server is HOST:PORT, such as 10.0.0.9:50051");
  if (where->host == "0.0.0.0" || where->host == "::")
    return wrong(fmt::format(
      "{} names no machine; write the address that nodes can dial", where->host));
  if (x.weight > registry::provider_controls::weight_max)
    return wrong(
      fmt::format("a weight is at most {}", registry::provider_controls::weight_max));
  for (const auto* text : {&x.group, &x.version})
    if (text->size() > 64 || !is_spec_word(*text, "._-"))
      return wrong("a group or version has at most 64 letters, digits, '.', '_' and '-'");
  if (std::max({x.tags.size(), x.services.size(), x.idempotent.size()}) > spec_words_max)
    return wrong(
      fmt::format("a server has at most {} tags, services and patterns", spec_words_max));
  if (!std::ranges::all_of(x.tags, is_spec_tag))
    return wrong("write each tag as NAME=VALUE, such as lane=gray");
  if (!std::ranges::all_of(
        x.services, [](const auto& y) { return !y.empty() && is_spec_word(y, "._"); }))
    return wrong("write each service with its package, such as shop.Cart");
  if (!std::ranges::all_of(
        x.idempotent, [](const auto& y) { return !y.empty() && is_spec_word(y, "._*"); }))
    return wrong("write each idempotent method as Get, Get* or shop.Cart.Get");
  if (x.descriptors.size() > descriptors_bytes_max)
    return wrong("the descriptors of a server have at most 4 MiB");
  return {};
}

} // namespace troupe::router::grpc
