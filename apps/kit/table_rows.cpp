#include "apps/kit/table_rows.hpp"

#include "apps/kit/service_object.hpp"
#include "router/actors/entities/entity_rows.hpp"
#include "router/actors/listing/app_listings.hpp"
#include "router/actors/listing/listing.pb.h"
#include "router/data/messages.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>

namespace troupe {

result<page<std::string>> client::list_keys(
  const detail::method_table& of, std::string_view cursor, std::size_t count_max,
  const call_options& options) {
  using message = router::v1::EntityKeysRequest;
  static const auto method = [] {
    auto made = detail::method{};
    made.name = router::keys_method;
    made.idempotent = true;
    made.request = &message::default_instance();
    made.reply = &message::Reply::default_instance();
    return made;
  }();
  auto request = message{};
  request.set_cursor(std::string{cursor});
  request.set_count_max(
    static_cast<std::uint32_t>(std::min<std::size_t>(count_max, storage::scan_rows_max)));
  auto to = std::make_shared<detail::delivery<page<std::string>>>();
  const auto number = from_.call(
    {name_of(of, options), &method, request.SerializeAsString(), options.deadline,
     options.attachments.original()},
    [to](const outcome<std::string>& x) {
      auto reply = message::Reply{};
      if (!x && x.why().code == code::not_found)
        to->deliver(fail(
          x.why().code,
          "the provider cannot list keys; upgrade all nodes that serve the entity ("
            + x.why().why + ")"));
      else if (!x)
        to->deliver(x.why());
      else if (!reply.ParseFromString(*x))
        to->deliver(fail(code::internal, "the reply is no page of keys"));
      else
        to->deliver(
          page<std::string>{{reply.keys().begin(), reply.keys().end()}, reply.next()});
    });
  to->cancel_with(from_, number);
  return result<page<std::string>>{to};
}

namespace apps {

namespace {

void read_app_page(
  const page_source& from, router::app_listing listing, const detail::page_request& which,
  detail::page_receiver done) {
  auto& runtime = from.runtime;
  listing.rows.cursor = which.cursor;
  listing.rows.count_max = which.count_max;
  router::list_rows(
    std::move(listing.rows),
    {[&runtime, &callbacks = from.callbacks](
       router::data_read_request x, router::rows_answered answered) {
       runtime.read(std::move(x), callbacks.add(std::move(answered)));
     },
     [&runtime] { return runtime.now(); }, runtime.now() + from.time_left},
    [skipped = listing.skipped_bytes, on_behalf = from.host.answering(),
     done = std::move(done)](expected<router::listed_page> found) {
      if (!found)
        return on_behalf([&] { done(to_failure(found.error())); });
      auto made = page<listed<std::string>>{{}, std::move(found->next)};
      for (auto& x : found->rows)
        made.items.push_back({x.at.key.substr(skipped), std::move(x.value.bytes)});
      on_behalf([&] { done(std::move(made)); });
    });
}

} // namespace

void page_source::list_table(
  const std::string& table, const detail::page_request& which,
  detail::page_receiver done) const {
  read_app_page(
    *this, router::table_listing(table, which.prefix), which, std::move(done));
}

void page_source::list_rows(
  const router::entity_name& of, const std::string& name,
  const detail::page_request& which, const unsaved_rows& unsaved,
  detail::page_receiver done) const {
  auto listing = router::rows_listing(of, name + "/", which.prefix);
  for (const auto& [row, value] : unsaved)
    listing.rows.unsaved.emplace(router::row_key(of, row), value);
  read_app_page(*this, std::move(listing), which, std::move(done));
}

} // namespace apps

} // namespace troupe

namespace troupe::apps {

namespace {

using storage::space;

detail::found_row read(const expected<router::data_reply>& x) {
  using found = std::optional<detail::row_bytes>;
  if (!x)
    return to_failure(x.error());
  auto rows = storage::decode_rows(x->reply);
  if (!rows)
    return to_failure(rows.error());
  auto& row = rows->front();
  return row ? found{{std::move(row->bytes), row->version}} : found{};
}

storage::read_level level_of(detail::row_recency::kind x) {
  using enum detail::row_recency::kind;
  switch (x) {
    case own:
      return storage::read_level::session;
    case limited:
      return storage::read_level::slave;
    case any:
      return storage::read_level::any;
    case latest:
      break;
  }
  return storage::read_level::lease;
}

storage::conditional_write to_write(const std::string& key, detail::row_change what) {
  auto result = storage::conditional_write{
    {},
    {{key, std::nullopt, space::app}},
    std::string{router::write_done},
    std::string{router::write_refused}};
  if (what.bytes)
    result.effects[0].value = storage::row{0, 0, 0, std::move(*what.bytes)};
  if (what.always)
    return result;
  auto when = storage::precondition{key, storage::is_absent{}, space::app};
  if (what.version)
    when.what = storage::has_version{*what.version};
  result.when.push_back(std::move(when));
  return result;
}

} // namespace

void table_rows::get(
  const std::string& table, const std::string& key, detail::row_recency how_recent,
  std::function<void(detail::found_row)> done) {
  auto request = router::data_read_request{};
  request.level = level_of(how_recent.what);
  request.lag_max = how_recent.age_max;
  request.in = storage::key_slot(key);
  request.keys = {router::table_key(table, key)};
  request.what = storage::row_fetch{};
  request.time_left = time_left_();
  runtime_.read(
    std::move(request),
    callbacks_.add([on_behalf = host_.answering(),
                    done = std::move(done)](const expected<router::data_reply>& x) {
      on_behalf([&] { done(read(x)); });
    }));
}

void table_rows::put(
  const std::string& table, const std::string& key, detail::row_change what,
  std::function<void(outcome<bool>)> done) {
  auto request = router::data_write_request{};
  request.in = storage::key_slot(key);
  request.what = to_write(router::table_key(table, key), std::move(what));
  request.mode = storage::ack_mode::quorum; // Whatever the shard's own is.
  request.time_left = time_left_();
  runtime_.write(
    std::move(request),
    callbacks_.add([on_behalf = host_.answering(),
                    done = std::move(done)](const expected<router::data_reply>& x) {
      on_behalf([&] {
        done(
          x ? outcome<bool>{x->reply == router::write_done}
            : outcome<bool>{to_failure(x.error())});
      });
    }));
}

void table_rows::list(
  const std::string& table, const detail::page_request& which,
  detail::page_receiver done) {
  page_source{host_, runtime_, callbacks_, time_left_()}.list_table(
    table, which, std::move(done));
}

} // namespace troupe::apps
