#include "router/actors/entities/entity_rows.hpp"
#include "router/actors/entities/flow_expiry.hpp"
#include "router/data/messages.hpp"
#include "storage/model/record.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <google/protobuf/unknown_field_set.h>

namespace troupe::router {

namespace {

constexpr auto expiry_postponement = std::chrono::minutes{1};
constexpr auto flow_heads_read_time = duration{std::chrono::seconds{10}};

/// Reads `status.state` of a `StoredFlow` by its numbers, because the node lacks that class.
bool is_flow_under_way(const std::string& head) {
  using field = google::protobuf::UnknownField;
  constexpr auto running = 1U;
  constexpr auto paused = 2U;
  const auto starts_with_first
    = [](const google::protobuf::UnknownFieldSet& x, field::Type type) {
        return !x.empty() && x.field(0).number() == 1 && x.field(0).type() == type;
      };
  auto flow = google::protobuf::UnknownFieldSet{};
  auto status = google::protobuf::UnknownFieldSet{};
  if (
    !flow.ParseFromString(head) || !starts_with_first(flow, field::TYPE_LENGTH_DELIMITED)
    || !status.ParseFromString(flow.field(0).length_delimited())
    || !starts_with_first(status, field::TYPE_VARINT))
    return false;
  const auto state = status.field(0).varint();
  return state == running || state == paused;
}

expected<entity_changes> changes_of_expiry(
  const active_entity& of, const call_id& id, const entity_host::tools& with,
  bool is_postponed) {
  const auto name = timer_name(timer_kind::expiry);
  auto plan = timer_plan{with.terms, of.name().key};
  if (is_postponed)
    plan.plan(
      name, due_ms_after(expiry_postponement, with.context.clock->wall_time()), {});
  else
    plan.cancel(name);
  auto timers = plan.take(id, of.timers(), !is_postponed);
  if (!timers)
    return std::move(timers.error());
  auto result = entity_changes{};
  result.timers = std::move(*timers);
  result.erases = !is_postponed;
  return result;
}

} // namespace

void decide_expiry(
  const active_entity& of, const call_id& id, const entity_host::tools& with,
  std::function<void(expected<entity_changes>)> done) {
  auto keys = std::vector<std::string>{};
  for (const auto& x : with.methods) {
    if (x.flow.role != flow_role::flow)
      continue;
    const auto head = std::string{flow_rows_name} + '/' + x.name;
    const auto* unsaved = of.changed_row(head);
    if (unsaved == nullptr)
      keys.push_back(row_key(of.name(), head));
    else if (*unsaved && is_flow_under_way(**unsaved))
      return done(changes_of_expiry(of, id, with, true));
  }
  if (keys.empty())
    return done(changes_of_expiry(of, id, with, false));
  with.runtime.read(
    fetch_request(of, std::move(keys), false, flow_heads_read_time),
    [&of, id, &with, to = std::move(done)](const expected<data_reply>& x) {
      if (!x)
        return to(x.error());
      const auto heads = storage::decode_rows(x->reply);
      if (!heads)
        return to(heads.error());
      const auto is_postponed = std::ranges::any_of(
        *heads, [](const auto& head) { return head && is_flow_under_way(head->bytes); });
      to(changes_of_expiry(of, id, with, is_postponed));
    });
}

} // namespace troupe::router
