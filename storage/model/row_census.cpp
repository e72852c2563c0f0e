#include "storage/model/row_census.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/sip_hash.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/model/store_rows.hpp"

namespace troupe::storage {

namespace {

// Values can be large, so they get the faster checksum. A sum of such checksums alone would not
// notice that two rows have swapped their values.
void count_row(
  row_census& out, std::string_view key, std::size_t value_bytes,
  std::uint32_t value_checksum) {
  ++out.count;
  out.digest += sip_hash(sip_key{value_bytes, value_checksum}, key);
}

} // namespace

void row_census::add(std::string_view stored_key, std::string_view stored_value) {
  count_row(*this, stored_key, stored_value.size(), crc32c(as_bytes(stored_value)));
}

void row_census::add(slot_space in, std::string_view key, const row& value) {
  const auto header = row_header(value);
  const auto of_header = crc32c(as_bytes(std::string_view{header.data(), header.size()}));
  count_row(
    *this, row_key(in, key), header.size() + value.bytes.size(),
    crc32c(as_bytes(value.bytes), of_header));
}

row_census census_of(const slot_data& page, std::uint64_t version_end) {
  auto result = row_census{};
  for (const auto& each : page.rows)
    for (const auto& x : each.effects)
      if (x.value && x.value->version < version_end)
        result.add({each.in, x.space}, x.key, *x.value);
  return result;
}

slot_space space_after(slot_space x) {
  if (x.space == space::fields)
    return {x.slot.next(), space::keys};
  return {x.slot, static_cast<space>(static_cast<std::uint8_t>(x.space) + 1)};
}

row_census row_view::census(const row_span& of) const {
  auto result = row_census{};
  for (auto from = of.from; from < of.end; from = {space_after(from.in), {}})
    scan(from.in, from.key, [&](std::string_view key, const row& value) {
      if (from.in == of.end.in && key >= of.end.key)
        return false;
      if (value.version < of.version_end)
        result.add(from.in, key, value);
      return true;
    });
  return result;
}

} // namespace troupe::storage
