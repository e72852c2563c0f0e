#include "router/redis/scripts/stored_script.hpp"

#include "actors/base/assert.hpp"
#include "router/redis/lua/script_text.hpp"

#include <algorithm>
#include <tuple>

#include <zlib.h>

namespace troupe::router::redis {

namespace {

std::size_t stored_script_bytes(const storage::catalog_entry& x) {
  constexpr auto overhead_bytes = std::size_t{64}; // Of an entry in the registry.
  return overhead_bytes + x.key.size() + x.value.size();
}

} // namespace

std::string pack_script(std::string_view text, script_source from) {
  auto size = compressBound(text.size());
  auto result = std::string(1 + size, static_cast<char>(from));
  const auto status = compress(
    reinterpret_cast<Bytef*>(result.data() + 1), &size,
    reinterpret_cast<const Bytef*>(text.data()), text.size());
  TROUPE_ASSERT(status == Z_OK);
  result.resize(1 + size);
  return result;
}

std::optional<std::string> unpack_script(std::string_view value) {
  if (value.empty())
    return std::nullopt;
  auto text = std::string(script_bytes_max, '\0');
  auto size = uLongf{text.size()};
  if (
    uncompress(
      reinterpret_cast<Bytef*>(text.data()), &size,
      reinterpret_cast<const Bytef*>(value.data() + 1), value.size() - 1)
    != Z_OK)
    return std::nullopt;
  return text.substr(0, size);
}

bool is_loaded_script(std::string_view value) {
  return value.starts_with(static_cast<char>(script_source::load));
}

std::optional<std::vector<std::string>> scripts_to_delete(
  std::vector<storage::catalog_entry> stored, const storage::catalog_entry& added) {
  const auto flush
    = std::ranges::find(stored, script_flush_entry, &storage::catalog_entry::key);
  const auto flushed_at = flush != stored.end() ? flush->version : 0;
  std::erase_if(stored, [&](const storage::catalog_entry& x) {
    return x.key == script_flush_entry || x.key == added.key;
  });
  std::ranges::sort(stored, {}, [flushed_at](const storage::catalog_entry& x) {
    return std::tuple{x.version > flushed_at, is_loaded_script(x.value), x.version};
  });
  auto bytes = stored_script_bytes(added);
  for (const auto& x : stored)
    bytes += stored_script_bytes(x);
  auto result = std::vector<std::string>{};
  for (const auto& x : stored) {
    const auto fits = bytes <= stored_script_bytes_max
                      && stored.size() - result.size() < stored_script_count_max;
    if (x.version > flushed_at && fits)
      break;
    if (
      x.version > flushed_at && is_loaded_script(x.value)
      && !is_loaded_script(added.value))
      return std::nullopt;
    bytes -= stored_script_bytes(x);
    result.push_back(x.key);
  }
  return result;
}

} // namespace troupe::router::redis
