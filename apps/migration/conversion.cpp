#include "apps/migration/conversion.hpp"

#include "actors/base/text.hpp"
#include "apps/migration/old.pb.h"
#include "router/actors/entities/entity_rows.hpp"
#include "storage/catalog/placement_wire.hpp"
#include "storage/catalog/rows.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>

namespace troupe::migration {

namespace {

/// Whether the text can name an item, an order or a buyer.
bool is_mall_name(std::string_view text) {
  constexpr auto length_max = std::size_t{64};
  const auto is_letter
    = [](char x) { return is_alnum(x) || x == '-' || x == '_' || x == '.'; };
  return !text.empty() && text.size() <= length_max
         && std::ranges::all_of(text, is_letter);
}

/// Returns what is before and behind the first `separator`.
std::pair<std::string_view, std::string_view>
halves_of(std::string_view text, std::string_view separator) {
  const auto at = text.find(separator);
  if (at == std::string_view::npos)
    return {};
  return {text.substr(0, at), text.substr(at + separator.size())};
}

std::optional<std::string> stock_of(std::string_view text) {
  const auto [first, second] = halves_of(text, " ");
  const auto left = parse_number<std::uint64_t>(first);
  const auto sold = parse_number<std::uint64_t>(second);
  if (!left || !sold)
    return std::nullopt;
  auto result = v1::MallStock{};
  result.set_on_sale(true);
  result.set_left(*left);
  result.set_sold(*sold);
  return result.SerializeAsString();
}

std::optional<std::string> order_of(std::string_view text) {
  const auto [first, buyer] = halves_of(text, " ");
  const auto quantity = parse_number<std::uint32_t>(first);
  if (!quantity || !is_mall_name(buyer))
    return std::nullopt;
  auto result = v1::MallOrder{};
  result.set_found(true);
  result.set_buyer(std::string{buyer});
  result.set_quantity(*quantity);
  return result.SerializeAsString();
}

/// What the rows of the mall of release 0.1 (commit 7d9aa6a) become. It stored strings:
///
///     {<item>}:stock           "<left> <sold>"
///     {<item>}:order:<order>   "<quantity> <buyer>"
///
/// Today an item is an entity of `mall.Inventory`. Every program converts these rows, not
/// only `mall`: the nodes of a cluster may run different programs, and their replicas must
/// stay equal. So the strings remain, because they may be somebody else's.
/// Returns the change of an entity's row that goes with the change of a string; none if
/// the key is not of the mall. A value that the mall cannot have written deletes the row.
std::optional<storage::effect> mall_effect_of(const storage::effect& x) {
  if (!x.key.starts_with('{'))
    return std::nullopt;
  const auto [item, part] = halves_of(std::string_view{x.key}.substr(1), "}:");
  constexpr auto order_prefix = std::string_view{"order:"};
  const auto is_stock = part == "stock";
  const auto order = part.starts_with(order_prefix) ? part.substr(order_prefix.size())
                                                    : std::string_view{};
  if (!is_mall_name(item) || !(is_stock || is_mall_name(order)))
    return std::nullopt;
  // The tag of the key is the item, so the entity is in the same slot.
  const auto entity = router::entity_name{"mall.Inventory", std::string{item}};
  auto result = storage::effect{
    is_stock ? router::state_key(entity)
             : router::row_key(entity, std::string{"order/"}.append(order)),
    std::nullopt, storage::space::app};
  if (!x.value)
    return result;
  if (auto bytes = is_stock ? stock_of(x.value->bytes) : order_of(x.value->bytes))
    result.value
      = storage::row{0, x.value->version, x.value->expire_at_ms, std::move(*bytes)};
  return result;
}

} // namespace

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
