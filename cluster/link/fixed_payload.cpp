#include "cluster/link/fixed_payload.hpp"

#include "cluster/link/framing.hpp"

#include <cstring>
#include <span>
#include <string>

#include <fmt/format.h>

namespace troupe::cluster {

namespace {

// Offsets in the header.
namespace fixed_at {
constexpr auto kind = std::size_t{1};
constexpr auto is_named = std::size_t{2};
constexpr auto unused = std::size_t{3};
constexpr auto type_bytes = std::size_t{4};
constexpr auto to = std::size_t{8};
constexpr auto from = std::size_t{16};
constexpr auto call = std::size_t{24};
constexpr auto end = std::size_t{32};
} // namespace fixed_at

std::byte* copy_text(std::byte* to, const std::string& x) {
  std::memcpy(to, x.data(), x.size());
  return to + x.size();
}

error malformed_payload(std::string_view what) {
  return fail(ec::malformed, fmt::format("a payload frame {}", what));
}

} // namespace

void append_fixed_payload(byte_buffer& out, const payload& x) {
  const auto* name = std::get_if<std::string>(&x.to);
  const auto name_bytes = name != nullptr ? name->size() : 0;
  const auto bytes = fixed_at::end + name_bytes + x.type.size() + x.content.size();
  append_frame(out, bytes, [&x, name](std::span<std::byte> body) {
    auto* header = body.data();
    header[0] = header[fixed_at::unused] = std::byte{0};
    header[fixed_at::kind] = static_cast<std::byte>(x.kind);
    header[fixed_at::is_named] = static_cast<std::byte>(name != nullptr);
    store_u32(header + fixed_at::type_bytes, static_cast<std::uint32_t>(x.type.size()));
    store_u64(
      header + fixed_at::to,
      name != nullptr ? name->size() : std::get<actor_number>(x.to).value());
    store_u64(header + fixed_at::from, x.from.value());
    store_u64(header + fixed_at::call, x.call);
    auto* texts = header + fixed_at::end;
    if (name != nullptr)
      texts = copy_text(texts, *name);
    copy_text(copy_text(texts, x.type), x.content);
  });
}

expected<link_frame> decode_fixed_payload(std::string_view body) {
  if (body.size() < fixed_at::end)
    return malformed_payload("is shorter than its header");
  const auto* header = as_bytes(body).data();
  const auto kind = static_cast<payload_kind>(header[fixed_at::kind]);
  if (kind < payload_kind::note || kind > payload_kind::answer)
    return malformed_payload("has an unknown kind");
  if (
    header[fixed_at::is_named] > std::byte{1} || header[fixed_at::unused] != std::byte{0})
    return malformed_payload("has unknown flags");
  const auto is_named = header[fixed_at::is_named] == std::byte{1};
  const auto to = load_u64(header + fixed_at::to);
  const auto name_bytes = is_named ? to : 0;
  const auto type_bytes = load_u32(header + fixed_at::type_bytes);
  const auto texts = body.substr(fixed_at::end);
  if (name_bytes > texts.size() || type_bytes > texts.size() - name_bytes)
    return malformed_payload("is shorter than the names that it announces");
  return link_frame{payload{
    .kind = kind,
    .to = is_named ? link_target{std::string{texts.substr(0, name_bytes)}}
                   : link_target{actor_number{to}},
    .from = actor_number{load_u64(header + fixed_at::from)},
    .call = load_u64(header + fixed_at::call),
    .type = std::string{texts.substr(name_bytes, type_bytes)},
    .content = std::string{texts.substr(name_bytes + type_bytes)}}};
}

} // namespace troupe::cluster
