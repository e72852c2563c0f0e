#include "storage/model/row_fetch.hpp"

#include "actors/base/bytes.hpp"
#include "storage/model/store_rows.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>

namespace troupe::storage {

namespace {

// reply = *( absent:u32 | size:u32 header bytes ), where `size` is that of header and bytes
// and `header` is that of a stored row.
constexpr auto absent = std::numeric_limits<std::uint32_t>::max();

void append_size(std::string& out, std::size_t size) {
  auto bytes = std::array<std::byte, 4>{};
  store_u32(bytes.data(), static_cast<std::uint32_t>(size));
  out += as_text(bytes);
}

void append_row(std::string& out, const std::optional<row>& x, bool without_bytes) {
  if (!x) {
    append_size(out, absent);
    return;
  }
  const auto header = row_header(*x);
  const auto bytes = without_bytes ? std::string_view{} : std::string_view{x->bytes};
  append_size(out, header.size() + bytes.size());
  out.append(header.begin(), header.end());
  out += bytes;
}

error malformed() { return fail(ec::corrupt, "the rows in the reply are malformed"); }

} // namespace

std::string fetch_rows(
  const row_fetch& what, slot in, const std::vector<std::string>& keys,
  const row_view& rows) {
  auto result = std::string{};
  for (const auto& key : keys)
    append_row(result, rows.get({in, what.space}, key), what.without_bytes);
  return result;
}

expected<std::vector<std::optional<row>>> decode_rows(std::string_view reply) {
  auto result = std::vector<std::optional<row>>{};
  while (!reply.empty()) {
    if (reply.size() < 4)
      return malformed();
    const auto size = load_u32(as_bytes(reply).data());
    reply.remove_prefix(4);
    auto& x = result.emplace_back();
    if (size == absent)
      continue;
    if (size > reply.size() || !read_row(reply.substr(0, size), x.emplace()))
      return malformed();
    reply.remove_prefix(size);
  }
  return result;
}

} // namespace troupe::storage
