#include "router/actors/entities/entity_rows.hpp"
#include "router/actors/listing/app_listings.hpp"
#include "router/actors/listing/listing.pb.h"
#include "router/calls/service_wire.hpp"
#include "router/data/messages.hpp"
#include "storage/model/key_slot.hpp"

#include <utility>

namespace troupe::router {

namespace {

void list_keys(
  const std::string& service, service_runtime& runtime, const invocation& call,
  const responder& to) {
  auto request = v1::EntityKeysRequest{};
  if (auto why = read_content(call.form, call.content, request))
    return to(std::move(why));
  auto listing = states_listing(service);
  listing.rows.what.without_bytes = true;
  listing.rows.cursor = request.cursor();
  listing.rows.count_max = request.count_max();
  list_rows(
    listing.rows,
    {[&runtime](data_read_request x, rows_answered done) {
       runtime.read(std::move(x), std::move(done));
     },
     [&runtime] { return runtime.now(); }, runtime.now() + call.remaining},
    [listing, to, form = call.form](const expected<listed_page>& found) {
      if (!found)
        return to(found.error());
      auto reply = v1::EntityKeysRequest::Reply{};
      for (const auto& x : found->rows)
        reply.add_keys(listing.key_of(x));
      reply.set_next(found->next);
      to(write_content(form, reply));
    });
}

} // namespace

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

method_definition define_keys_method(std::string service, service_runtime& runtime) {
  return {
    std::string{keys_method}, true,
    [service = std::move(service), &runtime](const invocation& x, const responder& to) {
      list_keys(service, runtime, x, to);
    }};
}

} // namespace troupe::router
