#include "storage/model/key_slot.hpp"

#include <array>
#include <cstddef>

namespace troupe::storage {

namespace {

using crc16_table = std::array<std::uint16_t, 256>;

/// Table `n` has the checksums of each byte with `n` zeros behind it.
constexpr auto crc16_tables = [] {
  auto result = std::array<crc16_table, 4>{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    auto crc = i << 8;
    for (auto& table : result) {
      for (int bit = 0; bit < 8; ++bit)
        crc = (crc & 0x8000U) != 0 ? crc << 1 ^ 0x1021U : crc << 1;
      table[i] = static_cast<std::uint16_t>(crc);
    }
  }
  return result;
}();

std::string_view hashed_part(std::string_view key) {
  auto open = key.find('{');
  if (open == std::string_view::npos)
    return key;
  auto close = key.find('}', open + 1);
  if (close == std::string_view::npos || close == open + 1)
    return key;
  return key.substr(open + 1, close - open - 1);
}

} // namespace

std::uint16_t crc16(std::string_view bytes) {
  auto crc = std::uint32_t{0};
  const auto entry = [&bytes](std::size_t table, std::size_t at, std::uint32_t with) {
    const auto byte = static_cast<unsigned char>(bytes[at]);
    return std::uint32_t{crc16_tables[table][(byte ^ with) & 0xffU]};
  };
  // Byte by byte, each lookup would wait for the one before.
  for (; bytes.size() >= 4; bytes.remove_prefix(4))
    crc = entry(3, 0, crc >> 8) ^ entry(2, 1, crc) ^ entry(1, 2, 0) ^ entry(0, 3, 0);
  for (; !bytes.empty(); bytes.remove_prefix(1))
    crc = (crc << 8 & 0xffffU) ^ entry(0, 0, crc >> 8);
  return static_cast<std::uint16_t>(crc);
}

slot key_slot(std::string_view key) {
  return slot{static_cast<std::uint16_t>(crc16(hashed_part(key)) % slot_count)};
}

} // namespace troupe::storage
