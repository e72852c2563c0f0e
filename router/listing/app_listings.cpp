#include "router/listing/app_listings.hpp"

#include "router/entities/entity_rows.hpp"
#include "storage/model/key_slot.hpp"

namespace troupe::router {

app_listing states_listing(const std::string& service) {
  const auto before_key = state_key({service, {}});
  auto result = app_listing{{}, before_key.size()};
  auto& scan = result.rows.what;
  scan.prefix = before_key.substr(0, before_key.size() - sizeof(std::uint32_t));
  scan.heads_only = true;
  scan.type = listed_state_type;
  return result;
}

app_listing
rows_listing(const entity_name& of, std::string_view family, std::string_view prefix) {
  const auto before_key = row_key(of, family);
  auto result = app_listing{{}, before_key.size()};
  result.rows.first = result.rows.what.last = storage::key_slot(of.key);
  result.rows.what.prefix = before_key + std::string{prefix};
  return result;
}

app_listing table_listing(std::string_view table, std::string_view prefix) {
  auto result = app_listing{{}, table_key(table, {}).size()};
  result.rows.what.prefix = table_key(table, prefix);
  return result;
}

} // namespace troupe::router
