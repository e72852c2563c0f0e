#include "apps/lab/world/backup_client.hpp"

#include "actors/parts/messages.hpp"
#include "apps/lab/world/ask.hpp"
#include "router/backups/backups.pb.h"
#include "router/calls/service_client.hpp"
#include "router/data/catalog_request.hpp"
#include "storage/checkpoint/copy_wire.hpp"

#include <chrono>
#include <memory>

namespace troupe::lab {

namespace {

constexpr auto backup_step_deadline = duration{std::chrono::seconds{4}};
constexpr auto patient_deadline = duration{std::chrono::seconds{50}};

} // namespace

storage::conditional_write
app_row_write(std::string key, std::optional<std::string> bytes) {
  auto value = std::optional<storage::row>{};
  if (bytes)
    value = storage::row{0, 0, 0, *std::move(bytes)};
  return {
    {}, {{std::move(key), std::move(value), storage::space::app}}, "done", "refused"};
}

void backup_client::ask_admin_of(
  const machine& whom, std::string method, std::string body, const request_outcome& done,
  const body_reader& read) const {
  const auto admin = admin_of(whom);
  if (!admin)
    return done(fail(ec::unreachable, "the node is not ready"));
  ask<parts::admin_reply>(
    in_.engine->system(), admin,
    is_patient_ ? patient_deadline : 2 * backup_step_deadline,
    parts::admin_request{std::move(method), std::move(body), backup_step_deadline},
    [read, done](const parts::admin_reply& answer) {
      done(read(answer.body) ? error{} : fail(ec::malformed, "the reply is malformed"));
    },
    done);
}

void backup_client::send_write(
  router::data_write_request x, const request_outcome& done) {
  const auto& through = in_.any_machine(random_);
  if (!through.ready())
    return done(fail(ec::unreachable, "the node is not ready"));
  ask<router::data_reply>(
    in_.engine->system(), through.find<router::data_client_actor>(),
    2 * backup_step_deadline, std::move(x),
    [done](const router::data_reply&) { done({}); }, done);
}

void backup_client::write(
  slot in, storage::conditional_write what, const step_outcome& done) {
  try_write(in, std::move(what), [done](const error& why) { done(!why); });
}

void backup_client::try_write(
  slot in, storage::conditional_write what, const request_outcome& done) {
  send_write(
    {std::nullopt, in, std::move(what), storage::ack_mode::quorum, backup_step_deadline},
    done);
}

void backup_client::execute(slot in, storage::command what, const step_outcome& done) {
  send_write(
    {std::nullopt, in, std::move(what), storage::ack_mode::quorum, backup_step_deadline},
    [done](const error& why) { done(!why); });
}

void backup_client::put_entry(const storage::catalog_put& x, const step_outcome& done) {
  send_write(
    router::write_catalog(
      router::declared_entry::of_other_part(), x, backup_step_deadline),
    [done](const error& why) { done(!why); });
}

void backup_client::add_copy(storage::copy_answer& made, cluster_cut& to) const {
  const auto rows = in_.copies->find(std::get<storage::copy_list>(made.what));
  to.shards[made.shard] = rows;
  if (made.shard != storage::catalog_shard)
    to.ownerships[made.shard] = rows->clone()->load()->slots;
  auto give_back = storage::v1::CopyQuery{};
  to_wire(
    storage::copy_query{made.shard, made.copy, storage::copy_done{}},
    *give_back.mutable_question());
  for (const auto& each : *in_.machines)
    ask_admin_of(
      *each, parts::method_of(storage::v1::CopyQuery::descriptor()),
      parts::serialize(give_back), [](const error&) {},
      [](const std::string&) { return true; });
}

void backup_client::take_cut(cluster_cut& to, const step_outcome& done) {
  auto query = router::v1::MakeCut{};
  query.set_cut(random_());
  query.set_pause_max_ms(300);
  for (std::uint32_t shard = 0; shard <= in_.shard_count; ++shard)
    query.add_shards(shard);
  const auto is_whole = std::make_shared<bool>(false);
  ask_node(
    query, [is_whole, done](bool) { done(*is_whole); },
    [this, &to, is_whole](router::v1::MakeCut::Reply& reply) {
      auto cut = cluster_cut{};
      for (auto& x : *reply.mutable_copies())
        if (auto made = storage::copy_answer{}; from_wire(*x.mutable_list(), made))
          add_copy(made, cut);
      cut.sources = apps::backup::sources_of(cut.ownerships);
      if (cut.shards.size() != in_.shard_count + 1)
        return in_.violated("backups: a cut lacks a shard");
      if (const auto fault = cut.fault_of_slots(); !fault.empty())
        return in_.violated("backups: " + fault);
      to = std::move(cut);
      *is_whole = true;
    });
}

} // namespace troupe::lab
