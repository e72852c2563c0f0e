#include "router/listing/stored_values_wire.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/nearest.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/part.hpp"
#include "actors/parts/rights_of.hpp"
#include "registry/entries.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_access.hpp"
#include "router/data/catalog_request.hpp"
#include "router/entities/entity_rows.hpp"
#include "router/listing/app_listings.hpp"
#include "router/types/admin.pb.h"
#include "router/types/stored_json.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router {

namespace {

/// Returns an error if no program has declared what `x` asks for.
error check_declared(const v1::StoredQuery& x, const v1::TypesQuery::Reply& declared) {
  constexpr auto mark = std::string_view{"table:"};
  const auto wants_table = x.what() == v1::StoredQuery::TABLE;
  auto names = std::vector<std::string>{};
  for (const auto& each : declared.types())
    if (each.name().starts_with(mark) == wants_table)
      names.push_back(each.name().substr(wants_table ? mark.size() : 0));
  if (has_element(names, x.name()))
    return {};
  const auto in_package = std::ranges::find_if(
    names, [&](const std::string& name) { return name.ends_with('.' + x.name()); });
  const auto guess = in_package != names.end() ? *in_package : nearest(x.name(), names);
  return fail(
    ec::not_found,
    fmt::format(
      "no program has declared the {} {}; {}", wants_table ? "table" : "entity type",
      parts::json_text(x.name()),
      guess.empty() ? "'stored' lists all" : "did you mean " + guess + "?"));
}

/// The steps of one question: the single row, the page, and then their types.
class stored_reading : public std::enable_shared_from_this<stored_reading> {
public:
  stored_reading(
    const parts::rpc_context& in, data_client_actor data, v1::StoredQuery what,
    parts::answer<v1::StoredQuery> to)
      : asked_{in}, clock_{in.node->context.clock}, data_{std::move(data)},
        what_{std::move(what)}, to_{std::move(to)},
        types_time_{in.deadline / 4}, deadline_{clock_->now() + in.deadline / 2} {}

  void begin() {
    if (what_.has_key())
      fetch_row();
    else
      list(
        is_table() ? table_listing(what_.name(), what_.prefix())
                   : states_listing(what_.name()));
  }

private:
  [[nodiscard]] bool is_table() const { return what_.what() == v1::StoredQuery::TABLE; }
  [[nodiscard]] bool is_rows() const { return what_.what() == v1::StoredQuery::ROWS; }
  [[nodiscard]] entity_name entity() const { return {what_.name(), what_.key()}; }

  void fetch_row() {
    auto request = data_read_request{};
    request.in = storage::key_slot(what_.key());
    request.keys
      = {is_table() ? table_key(what_.name(), what_.key()) : state_key(entity())};
    request.what = storage::row_fetch{storage::space::app, is_rows()};
    request.time_left = deadline_ - clock_->now();
    ask_data(
      asked_.self, data_, std::move(request),
      [me = shared_from_this()](const expected<data_reply>& x) {
        if (!x)
          return me->to_.fail(x.error());
        auto rows = storage::decode_rows(x->reply);
        if (!rows)
          return me->to_.fail(rows.error());
        me->take_row(rows->empty() ? std::nullopt : std::move(rows->front()));
      });
  }

  void take_row(std::optional<storage::row> x) {
    // An erased entity keeps a state of another type for a while, and perhaps rows.
    if (!x || x->type != listed_state_type)
      return end_with_nothing(fail(
        ec::not_found,
        fmt::format(
          "{0} has no {1} with the key {2}; '{3} {0}' lists them", what_.name(),
          is_table() ? "row" : "stored entity", parts::json_text(what_.key()),
          is_table() ? "table" : "stored")));
    if (is_rows())
      return list(rows_listing(entity(), {}, what_.prefix()));
    add(what_.key(), std::move(*x));
    fetch_types();
  }

  void list(app_listing listing) {
    const auto me = shared_from_this();
    listing.rows.cursor = what_.cursor();
    listing.rows.count_max = what_.count_max();
    list_rows(
      listing.rows,
      {[me](data_read_request x, const rows_answered& done) {
         ask_data(me->asked_.self, me->data_, std::move(x), done);
       },
       [me] { return me->clock_->now(); }, deadline_},
      [me, listing](expected<listed_page> found) {
        if (!found)
          return me->to_.fail(found.error());
        if (
          found->rows.empty() && found->next.empty() && !me->is_rows()
          && me->what_.cursor().empty())
          return me->end_with_nothing({});
        for (auto& x : found->rows)
          me->add(listing.key_of(x), std::move(x.value));
        me->reply_.set_next(found->next);
        me->fetch_types();
      });
  }

  /// Fails with `why`, or answers with an empty page, unless the name itself is wrong.
  void end_with_nothing(const error& why) {
    asked_.ask(
      v1::TypesQuery{},
      [me = shared_from_this(), why](const expected<v1::TypesQuery::Reply>& declared) {
        if (const auto wrong = declared ? check_declared(me->what_, *declared) : error{})
          me->to_.fail(wrong);
        else if (why)
          me->to_.fail(why);
        else
          me->to_(std::move(me->reply_));
      });
  }

  void add(const std::string& key, storage::row x) {
    auto& item = *reply_.add_items();
    item.set_key(key);
    item.set_version(x.version);
    item.set_size(x.bytes.size());
    item.set_raw(std::move(x.bytes));
  }

  void fetch_types() {
    if (reply_.items().empty())
      return to_(std::move(reply_));
    auto key
      = is_table() ? table_types_key(what_.name()) : entity_types_key(what_.name());
    catalog_access{asked_.self, data_, types_time_}.get(
      std::move(key),
      [me = shared_from_this()](const expected<storage::catalog_entry>& types) {
        for (auto& item : *me->reply_.mutable_items()) {
          if (auto json = me->json_of(item, types))
            item.set_json(std::move(*json));
          else
            item.set_problem(sentence_of(json.error()));
        }
        me->to_(std::move(me->reply_));
      });
  }

  [[nodiscard]] expected<std::string>
  json_of(const v1::StoredValue& x, const expected<storage::catalog_entry>& types) const {
    if (!types)
      return fail(
        code_of(types.error()), "its type cannot be read: " + sentence_of(types.error()));
    if (types->key.empty())
      return fail(
        ec::not_found, "its type is unknown; a program records it when its node starts");
    const auto& record = types->value;
    auto result = is_rows() ? row_to_json(record, x.key(), x.raw())
                            : state_to_json(record, x.raw());
    if (result && !parts::is_json(*result))
      return fail(ec::malformed, "it has a text that is not UTF-8");
    return result;
  }

  parts::rpc_context asked_;
  const actors::node_clock* clock_;
  data_client_actor data_;
  v1::StoredQuery what_;
  parts::answer<v1::StoredQuery> to_;
  duration types_time_;
  time_point deadline_;
  v1::StoredQuery::Reply reply_;
};

/// Returns the question with the name under which the data is stored.
expected<v1::StoredQuery> checked_query(v1::StoredQuery x) {
  if (x.what() == v1::StoredQuery::TABLE) {
    // The rest would be a prefix of keys in another table, for which the rights may be lacking.
    if (has_substring(x.name(), "/"))
      return fail(
        ec::invalid_argument,
        "the name of a table has no '/'; use --prefix for its keys");
    return x;
  }
  if (
    x.what() != v1::StoredQuery::STATES
    && (x.what() != v1::StoredQuery::ROWS || !x.has_key()))
    return fail(ec::invalid_argument, "the question does not say what to read");
  const auto service = registry::parse_service_name(x.name());
  if (!service)
    return service.error();
  x.set_name(service->interface_name); // All groups and versions share the data.
  return x;
}

} // namespace

void read_stored(
  const parts::rpc_context& in, const v1::StoredQuery& x,
  const parts::answer<v1::StoredQuery>& to) {
  auto query = checked_query(x);
  if (!query)
    return to.fail(query.error());
  const auto name = (x.what() == v1::StoredQuery::TABLE ? "table:" : "") + query->name();
  if (!permits(parts::rights_of(in.who, in.node->locator), actors::right::read, name))
    return to.fail(fail(
      ec::unauthorized,
      fmt::format("the rights of {} do not include read={}", in.who, name)));
  if (auto data = in.need<data_client_actor>(to))
    std::make_shared<stored_reading>(in, std::move(data), std::move(*query), to)->begin();
}

} // namespace troupe::router
