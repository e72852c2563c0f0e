#include "apps/migration/conversion.hpp"

#include "apps/migration/old_mall.hpp"
#include "storage/catalog/placement_wire.hpp"
#include "storage/catalog/rows.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <variant>

namespace troupe::migration {

std::vector<storage::effect> conversion::convert(storage::effect x) {
  auto of_mall = std::optional<storage::effect>{};
  if (shard_ != storage::catalog_shard)
    of_mall = mall_effect_of(x);
  else if (x.value)
    convert_catalog_row(x.key, *x.value);
  auto result = std::vector<storage::effect>{};
  result.push_back(std::move(x));
  if (of_mall)
    result.push_back(std::move(*of_mall));
  return result;
}

storage::record_ptr conversion::convert(old_record x) {
  if (auto* write = std::get_if<storage::write_record>(&x.payload)) {
    write->answered_below = std::max(write->answered_below, write->request.number + 1);
    for (auto& each : std::exchange(write->effects, {}))
      std::ranges::move(convert(std::move(each)), std::back_inserter(write->effects));
  }
  return std::make_shared<const storage::record>(x.at, std::move(x.payload));
}

storage::client_row conversion::convert(const storage::client_row& x) {
  return {x.replies.empty() ? x.answered_below : x.replies.rbegin()->first + 1, {}};
}

void conversion::convert_catalog_row(const std::string& key, storage::row& value) {
  if (key == storage::catalog_size_row) {
    auto size = storage::decode_catalog_size(value.bytes);
    for (const auto& [written, bytes] : growth_)
      if (written.first <= value.version)
        size.entry_bytes += static_cast<std::uint64_t>(bytes);
    value.bytes = encode(size);
    return;
  }
  const auto entry = storage::key_of_entry(key);
  if (!entry || !storage::shard_of_placement_key(*entry))
    return;
  // What did not parse then is left as it is, and is reported as it was then.
  if (const auto found = decode_old_placement(value.bytes)) {
    auto bytes = encode(*found);
    growth_[{value.version, key}] = std::ssize(bytes) - std::ssize(value.bytes);
    value.bytes = std::move(bytes);
  }
}

} // namespace troupe::migration
