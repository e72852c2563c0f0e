#include "router/backups/run_wire.hpp"

#include "actors/parts/rpc.hpp"
#include "router/backups/backups.pb.h"
#include "storage/checkpoint/copy_wire.hpp"

namespace troupe::router {

namespace {

template <class Query>
parts::admin_request request_with(const Query& x, duration deadline) {
  return {parts::method_of(Query::descriptor()), parts::serialize(x), deadline};
}

error malformed_backup_reply() {
  return fail(ec::malformed, "the answer of a node is malformed");
}

} // namespace

parts::admin_request check_request(std::uint64_t run, duration deadline) {
  auto query = v1::CheckCluster{};
  query.set_run(run);
  return request_with(query, deadline);
}

parts::admin_request cut_request_for(
  std::uint64_t cut, const std::vector<shard_id>& shards, duration pause_max,
  duration deadline) {
  auto query = v1::MakeCut{};
  query.set_cut(cut);
  query.set_pause_max_ms(static_cast<std::uint64_t>(to_milliseconds(pause_max)));
  for (const auto shard : shards)
    query.add_shards(shard.value());
  return request_with(query, deadline);
}

expected<made_cut> cut_of_reply(std::uint64_t cut, std::string_view body) {
  auto reply = v1::MakeCut::Reply{};
  if (!parts::parse(body, reply) || reply.copies().empty())
    return malformed_backup_reply();
  auto result = made_cut{cut, reply.time_ms()};
  for (auto& x : *reply.mutable_copies()) {
    auto copy = storage::copy_answer{};
    auto node = uuid{};
    if (!from_wire(*x.mutable_list(), copy) || !troupe::parse(x.node(), node))
      return malformed_backup_reply();
    result.copies.emplace(copy.shard, node_id{node});
  }
  return result;
}

parts::admin_request upload_request(const upload_order& x, duration deadline) {
  auto query = v1::UploadOwnCopies{};
  query.set_run(x.number.run);
  query.set_attempt(x.number.attempt);
  query.set_cut(x.cut);
  query.set_cluster_id(x.backup.cluster_id);
  query.set_name(x.backup.name);
  query.set_parent(x.backup.parent);
  for (const auto shard : x.shards)
    query.add_shards(shard.value());
  for (const auto shard : x.all_shards)
    query.add_all_shards(shard.value());
  query.set_is_withdrawn(x.is_withdrawn);
  return request_with(query, deadline);
}

upload_order order_of(const v1::UploadOwnCopies& x) {
  auto result = upload_order{
    {x.run(), x.attempt()}, x.cut(), {x.cluster_id(), x.name(), x.parent()}};
  for (const auto shard : x.shards())
    result.shards.emplace_back(shard);
  for (const auto shard : x.all_shards())
    result.all_shards.emplace_back(shard);
  result.is_withdrawn = x.is_withdrawn();
  return result;
}

expected<upload_report> report_of_reply(std::string_view body) {
  auto x = v1::UploadOwnCopies::Reply{};
  if (!parts::parse(body, x))
    return malformed_backup_reply();
  return upload_report{
    x.has_ended(),
    {x.stored().begin(), x.stored().end()},
    x.failure(),
    x.needs_new_cut()};
}

} // namespace troupe::router
