#include "apps/migration/old_mall.hpp"

#include "actors/base/text.hpp"
#include "apps/migration/old.pb.h"
#include "router/entities/entity_rows.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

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

} // namespace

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

} // namespace troupe::migration
