#include "monitor/alerts/alerts_wire.hpp"

#include "actors/base/iso_time.hpp"
#include "actors/parts/command.hpp"
#include "cluster/model/uuid_wire.hpp"
#include "monitor/alerts/alert_formats.hpp"
#include "monitor/alerts/alerts.pb.h"
#include "storage/shards/shard_rows_wire.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace troupe::monitor {

namespace {

std::int64_t ms_of(wall_point x) {
  return std::chrono::floor<std::chrono::milliseconds>(x.time_since_epoch()).count();
}

wall_point wall_of(std::int64_t ms) { return wall_point{std::chrono::milliseconds{ms}}; }

void to_wire(const alert& x, alerts::v1::Alert& out) {
  out.set_id(x.id);
  to_wire(x.what, *out.mutable_what());
  out.set_since_ms(ms_of(x.since));
  out.set_acknowledged_by(x.acknowledged_by);
}

alert from_wire(const alerts::v1::Alert& in) {
  return {
    in.id(), monitor::from_wire(in.what()), wall_of(in.since_ms()), in.acknowledged_by()};
}

void to_wire(const known_cluster& x, alerts::v1::WatchState& out) {
  for (const auto& [id, member] : x.members) {
    auto& to = *out.add_members();
    to.set_id(cluster::uuid_to_wire(id.value()));
    to.set_name(member.name);
    to.set_incarnation(member.incarnation);
    to.set_refutation(member.refutation);
    to.set_state(static_cast<std::uint32_t>(member.state));
  }
  for (const auto& [shard, master] : x.masters) {
    auto& to = *out.add_masters();
    to.set_shard(shard.value());
    to.set_epoch(master.epoch);
  }
  for (const auto& [server, is_down] : x.server_is_down) {
    auto& to = *out.add_servers();
    to.set_address(server);
    to.set_is_down(is_down);
  }
}

bool from_wire(const alerts::v1::WatchState& in, known_cluster& out) {
  for (const auto& x : in.members()) {
    auto id = node_id{};
    if (!cluster::uuid_from_wire(x.id(), id))
      return false;
    out.members[id] = {
      x.name(),
      x.incarnation(),
      x.refutation(),
      static_cast<cluster::member_state>(x.state()),
      {}};
  }
  for (const auto& x : in.masters())
    out.masters[shard_id{x.shard()}].epoch = x.epoch();
  for (const auto& x : in.servers())
    out.server_is_down[x.address()] = x.is_down();
  return true;
}

} // namespace

void to_wire(const finding& x, alerts::v1::Finding& out) {
  out.set_condition(static_cast<std::uint32_t>(x.condition));
  out.set_subject(x.subject);
  out.set_text(x.text);
  out.set_raised_as(x.raised_as);
}

finding from_wire(const alerts::v1::Finding& in) {
  return {
    static_cast<alert_condition>(in.condition()), in.subject(), in.text(),
    in.raised_as()};
}

std::string encode(const watch_state& x) {
  auto out = alerts::v1::WatchState{};
  out.set_last_alert_id(x.alerts.last_id);
  for (const auto& each : x.alerts.alerts)
    to_wire(each, *out.add_alerts());
  for (const auto& each : x.alerts.notices) {
    auto& to = *out.add_notices();
    to_wire(each.about, *to.mutable_about());
    to.set_has_ended(each.has_ended);
    to.set_at_ms(ms_of(each.at));
  }
  to_wire(x.known, out);
  return out.SerializeAsString();
}

expected<watch_state> decode_watch_state(std::string_view bytes) {
  auto in = alerts::v1::WatchState{};
  auto result = watch_state{};
  if (
    !in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))
    || !from_wire(in, result.known))
    return fail(ec::corrupt, "the stored alerts cannot be read");
  result.alerts.last_id = in.last_alert_id();
  for (const auto& x : in.alerts())
    result.alerts.alerts.push_back(from_wire(x));
  for (const auto& x : in.notices())
    result.alerts.notices.push_back(
      {from_wire(x.about()), x.has_ended(), wall_of(x.at_ms())});
  return result;
}

shard_info info_of(const storage::v1::ShardRow& x) {
  auto result = shard_info{x.shard(), x.has_master(), {}};
  for (const auto& replica : x.replicas()) {
    const auto is_there = replica.state() == "alive" || replica.state() == "suspect";
    const auto is_used = replica.role() != "quarantined" && replica.role() != "unknown";
    auto& info = result.replicas.emplace_back();
    info = {storage::plain_node_name(replica), !is_there || !is_used, replica.lag()};
    info.is_master = replica.role() == "master";
    if (replica.has_age_ms())
      info.age = std::chrono::milliseconds{replica.age_ms()};
    info.is_voter = replica.voter();
    if (storage::is_on_replaced_node(replica))
      info.loss = replica_loss::disk_lost;
    else if (replica.role() == "quarantined")
      info.loss = replica_loss::damaged;
    else if (!is_there)
      info.loss = replica_loss::node_down;
    else if (replica.state() == "suspect" || replica.role() == "unknown")
      info.loss = replica_loss::node_silent;
    // The master's figure can be too high: a replica may have lost what it had acknowledged.
    info.committed = replica.has_commit() ? std::min(replica.commit(), replica.durable())
                                          : replica.durable();
  }
  return result;
}

alerts::v1::AlertRow row_of(const alert& x) {
  auto result = alerts::v1::AlertRow{};
  result.set_id(std::to_string(x.id));
  result.set_severity(std::string{severity_of(x.what.condition)});
  result.set_condition(condition_of(x.what));
  result.set_subject(subject_of(x.what));
  result.set_text(x.what.text);
  result.set_since(iso_time(x.since));
  result.set_acknowledged_by(x.acknowledged_by);
  return result;
}

std::string json_of(const notice& x, const std::string& cluster) {
  auto row = row_of(x.about);
  if (x.has_ended) // Chats show nothing but the text.
    row.set_text(text_of_end(x.about));
  return R"({"event":)" + parts::json_text(x.has_ended ? "ended" : "raised")
         + R"(,"cluster":)" + parts::json_text(cluster) + ","
         + parts::to_json(row).substr(1); // Without its opening brace.
}

} // namespace troupe::monitor
