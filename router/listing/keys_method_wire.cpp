#include "router/calls/service_wire.hpp"
#include "router/data/messages.hpp"
#include "router/listing/app_listings.hpp"
#include "router/listing/keys_method.hpp"
#include "router/listing/listing.pb.h"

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

method_definition define_keys_method(std::string service, service_runtime& runtime) {
  return {
    std::string{keys_method}, true,
    [service = std::move(service), &runtime](const invocation& x, const responder& to) {
      list_keys(service, runtime, x, to);
    }};
}

} // namespace troupe::router
