#include "apps/lab/cores/slot_movers.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "storage/replica/slave_reads.hpp"

#include <algorithm>
#include <memory>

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

constexpr auto mover_timeout = duration{1s};

/// Small pages, so that clients write while a move goes on.
mover_config draw_mover_config(random_source& random) {
  auto result = mover_config{};
  result.slots_at_once = random.chance(0.5) ? 2 : 3;
  result.page_bytes = byte_size{random.between(50, 2'000)};
  result.rate = byte_size{random.chance(0.5) ? 20'000U : 1'000'000U};
  result.retry_after = 100ms;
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

slot_movers::slot_movers(environment in)
    : in_{std::move(in)}, movers_{
                            mover{slot_mover{draw_mover_config(*in_.random)}},
                            mover{slot_mover{draw_mover_config(*in_.random)}}} {
  catalog_.plan.owners = with_owner({}, {slot{0}, slot{slot_count - 1}}, in_.own);
  catalog_.version = 1;
}

shard_id slot_movers::owner_of(slot x) const {
  return std::ranges::find_if(
           catalog_.plan.owners.ranges,
           [x](const auto& range) { return range.slots.contains(x); })
    ->shard;
}

void slot_movers::soon(std::function<void()> what) {
  const auto delay_max = fails() ? duration{2s} : duration{3ms};
  in_.events->after(in_.random->between(duration{100us}, delay_max), std::move(what));
}

void slot_movers::change(random_source& random) {
  const auto to = owner_of(moved_slots.last) == in_.own ? in_.partner : in_.own;
  catalog_.wanted = with_owner(catalog_.plan.owners, moved_slots, to);
  tell_all();
  in_.events->after(random.between(duration{0}, duration{300ms}), [this] {
    active_ = in_.random->below(movers_.size());
    tell_all();
  });
}

void slot_movers::tell_all() {
  for (auto& x : movers_)
    soon([this, &x] {
      perform(x, x.core.mastership(&x == &movers_[active_]));
      perform(x, x.core.entries_changed());
    });
}

void slot_movers::perform(mover& x, slot_mover::output out) {
  if (out.read)
    soon([this, &x, found = catalog_] { perform(x, x.core.entries_read(found)); });
  if (out.write)
    soon([this, &x, what = std::move(*out.write)] { write(x, what); });
  for (auto& question : out.asks) {
    x.asking.emplace(++x.request_number, std::move(question));
    attempt(x, x.request_number);
    in_.events->after(mover_timeout, [this, &x, request_number = x.request_number] {
      if (x.asking.erase(request_number) > 0)
        perform(x, x.core.failed("no answer", now()));
    });
  }
  if (out.wake_at != time_point::max())
    in_.events->at(
      std::max(out.wake_at, now()), [this, &x] { perform(x, x.core.tick(now())); });
}

void slot_movers::write(mover& x, const slot_mover::plan_write& what) {
  const auto is_written = what.replaces == catalog_.version && !fails();
  if (is_written) {
    catalog_.plan = what.what;
    ++catalog_.version;
    tell_all();
  }
  soon([this, &x, version = is_written && !fails() ? catalog_.version : 0] {
    perform(
      x, version > 0 ? x.core.written(version, now()) : x.core.failed("unknown", now()));
  });
}

void slot_movers::attempt(mover& x, std::uint64_t request_number) {
  const auto* question = find_or_null(x.asking, request_number);
  if (question == nullptr)
    return;
  const auto send = [&](std::size_t replica, duration delay) {
    const auto from = ticket{++last_ticket_};
    tickets_[from] = {&x, request_number};
    in_.events->after(delay, [this, replica, from, asked = *question] {
      in_.ask(asked.to, replica, {from, asked.what});
    });
  };
  send(x.replica, {});
  if (!is_healed_ && in_.random->chance(0.1)) {
    const auto delay = in_.random->between(
      duration{0}, in_.random->chance(0.5) ? duration{20ms} : duration{3s});
    send(
      in_.random->chance(0.5) ? x.replica : in_.random->below(in_.replica_count()),
      delay);
  }
  in_.events->after(
    in_.random->between(duration{30ms}, duration{200ms}), [this, &x, request_number] {
      if (const auto* open = find_or_null(x.asking, request_number);
          open != nullptr && open->to == in_.own)
        x.replica = in_.random->below(in_.replica_count());
      attempt(x, request_number);
    });
}

bool slot_movers::answered(const answer& reply) {
  if (reply.to.value() < first_ticket)
    return false;
  const auto [of, request_number] = tickets_.extract(reply.to).mapped();
  auto& x = *of;
  const auto* question = find_or_null(x.asking, request_number);
  if (question == nullptr)
    return true;
  if (reply.status == answer_status::ok) {
    auto decoded = decode_slot_reply(reply.reply);
    TROUPE_ASSERT(decoded);
    const auto index = question->index;
    x.asking.erase(request_number);
    perform(x, x.core.answered(index, std::move(*decoded), reply.at, now()));
  } else if (
    reply.status == answer_status::not_master && reply.hint && question->to == in_.own) {
    x.replica = static_cast<std::size_t>(reply.hint->value() - 1);
    in_.ask(in_.own, x.replica, {ticket{++last_ticket_}, question->what});
    tickets_[ticket{last_ticket_}] = {&x, request_number};
  }
  return true;
}

} // namespace troupe::lab
