#include "apps/lab/cores/partner_shard.hpp"

#include "actors/base/assert.hpp"
#include "storage/replica/slave_reads.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace troupe::lab {

using namespace storage;
using namespace std::chrono_literals;

namespace {

replica_config partner_config() {
  auto result = replica_config{};
  result.who = {cluster_id{uuid{1, 1}}, partner_shard::id, replica_id{1}};
  return result;
}

recovered partner_files() {
  const auto first = position{epoch{1}, lsn{1}};
  const auto only = member{replica_id{1}, node_id{uuid{51, 1}}, member_role::voter};
  auto result = recovered{};
  result.hard.at = first.at;
  result.history.append(first);
  result.durable = first.seq;
  result.tail = {std::make_shared<const record>(first, shard_config{{only}, {}})};
  return result;
}

} // namespace

partner_shard::partner_shard(environment in)
    : in_{std::move(in)}, core_{partner_config(), store_, &commands_} {
  handle([](replica& core, time_point now) { return core.start(partner_files(), now); });
}

void partner_shard::soon(event what) {
  in_.events->after(
    in_.random->between(duration{100us}, duration{5ms}),
    [this, what = std::move(what)] { handle(what); });
}

void partner_shard::handle(const event& what) {
  auto out = what(core_, in_.events->now());
  in_.slots->handled(id, out);
  if (!out.append.empty())
    soon([end = out.append.back()->at.seq](replica& core, time_point now) {
      return core.synced_to(0, end, now);
    });
  for (const auto& x : out.cold_reads)
    in_.answer(read_as_of(x, &commands_, store_));
  if (out.apply)
    soon([this, batch = std::move(*out.apply)](replica& core, time_point now) {
      TROUPE_ASSERT(!store_.apply(batch));
      return core.applied_to(batch.last().seq, now);
    });
  if (out.reads_taken)
    soon([](replica& core, time_point now) { return core.confirm_reads(now); });
  for (const auto& x : out.answers)
    in_.answer(x);
  if (out.wake_at >= wake_at_)
    return;
  wake_at_ = std::max(out.wake_at, in_.events->now());
  in_.events->at(wake_at_, [this, planned = wake_at_] {
    if (wake_at_ != planned)
      return;
    wake_at_ = time_point::max();
    handle([](replica& core, time_point now) { return core.tick(now); });
  });
}

} // namespace troupe::lab
