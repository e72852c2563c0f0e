#include "apps/kit/table_rows.hpp"

#include "apps/kit/pages.hpp"
#include "apps/kit/service_object.hpp"
#include "router/data/messages.hpp"
#include "router/entities/entity_rows.hpp"
#include "storage/model/key_slot.hpp"

#include <optional>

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
