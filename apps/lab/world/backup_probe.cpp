#include "apps/lab/world/backup_probe.hpp"

#include "actors/parts/messages.hpp"
#include "actors/parts/rpc.hpp"
#include "apps/lab/world/ask.hpp"
#include "router/backups/backups.pb.h"
#include "router/backups/slot_restore.hpp"
#include "router/calls/service_client.hpp"
#include "router/data/catalog_request.hpp"
#include "storage/catalog/rows.hpp"
#include "storage/checkpoint/copy_wire.hpp"
#include "storage/model/record_wire.hpp"
#include "storage/shards/restore_gate.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

constexpr auto backup_step_deadline = duration{std::chrono::seconds{4}};
constexpr auto backup_step_pause = duration{std::chrono::milliseconds{300}};
constexpr auto chain_length_max = std::size_t{100};

/// An entry for each rule. Each is "# before" in the backup, and "# after" in the cluster.
constexpr auto restored_entries = std::to_array<std::pair<const char*, const char*>>({
  {"rights", "# before"},
  {"revoked-keys", "# after\n# before\n"},
  {"join-tokens", "# after"},
  {"front/room/lab", "# after"},
});

storage::slot_space chain_place(std::size_t link) {
  return {
    slot{static_cast<std::uint16_t>(link * 6'007 % storage::slot_count)},
    storage::space::app};
}

router::data_write_request chain_write(std::size_t link, std::optional<storage::row> x) {
  auto result = router::data_write_request{};
  result.in = chain_place(link).slot;
  result.what = storage::conditional_write{
    {}, {{"chain", std::move(x), storage::space::app}}, "done", "refused"};
  result.mode = storage::ack_mode::quorum;
  result.time_left = backup_step_deadline;
  return result;
}

template <class Query>
Query with_entries(const router::backup_entries& all) {
  auto result = Query{};
  for (const auto& [key, value] : all) {
    auto& to = *result.add_settings();
    to.set_key(key);
    to.set_value(value);
  }
  return result;
}

} // namespace

const storage::row_view& backup_probe::cut::rows_of(slot in) const {
  return *shards.at(sources.at(in.value()).value());
}

router::backup_entries backup_probe::cut::entries() const {
  auto result = router::backup_entries{};
  shards.at(storage::catalog_shard)
    ->scan(storage::catalog_slot, {}, [&](std::string_view name, const storage::row& x) {
      // Those of `catalog_probe` are of no kind.
      if (const auto key = storage::key_of_entry(name); key && !key->starts_with("lab/"))
        result.emplace(*key, x.bytes);
      return true;
    });
  return result;
}

std::pair<std::size_t, std::size_t> backup_probe::cut::chain() const {
  auto unbroken = std::size_t{0};
  auto all = std::size_t{0};
  for (std::size_t i = 0; i < chain_length_max; ++i)
    if (rows_of(chain_place(i).slot).get(chain_place(i), "chain") && all++ == i)
      ++unbroken;
  return {unbroken, all};
}

backup_probe::backup_probe(environment in, random_source random)
    : in_{std::move(in)}, random_{random} {}

// -- steps

void backup_probe::then(step x) {
  steps_.push_back(std::move(x));
  if (steps_.size() == 1)
    run_step();
}

void backup_probe::run_step() {
  if (stopped_ || steps_.empty())
    return;
  steps_.front()([this](bool has_succeeded) {
    in_.engine->after(has_succeeded ? duration{} : backup_step_pause, [=, this] {
      if (has_succeeded)
        steps_.pop_front();
      run_step();
    });
  });
}

template <class Query>
void backup_probe::ask_node(
  const machine& whom, const Query& x, const outcome& done,
  const std::function<void(typename Query::Reply&)>& answered) {
  const auto admin
    = whom.ready() && !whom.paused()
        ? whom.find<const router::service_client_environment*>()->names->find(
          parts::admin_name)
        : nullptr;
  if (!admin)
    return done(false);
  ask<parts::admin_reply>(
    in_.engine->system(), caf::actor_cast<parts::admin_actor>(admin),
    2 * backup_step_deadline,
    parts::admin_request{
      parts::method_of(Query::descriptor()), parts::serialize(x), backup_step_deadline},
    [answered, done](const parts::admin_reply& answer) {
      auto reply = typename Query::Reply{};
      const auto is_read = parts::parse(answer.body, reply);
      if (is_read && answered)
        answered(reply);
      done(is_read);
    },
    [done](const error&) { done(false); });
}

void backup_probe::write(router::data_write_request x, const outcome& done) {
  const auto& through = in_.any_machine(random_);
  if (!through.ready())
    return done(false);
  ask<router::data_reply>(
    in_.engine->system(), through.find<router::data_client_actor>(),
    2 * backup_step_deadline, std::move(x),
    [done](const router::data_reply&) { done(true); },
    [done](const error&) { done(false); });
}

void backup_probe::put_entries(storage::catalog_put x) {
  for (const auto& entry : restored_entries) {
    x.key = entry.first;
    then([this, x](const outcome& done) {
      write(
        router::write_catalog(
          router::declared_entry::of_other_part(), x, backup_step_deadline),
        done);
    });
  }
}

void backup_probe::take_cut(cut& to, const outcome& done) {
  auto query = router::v1::MakeCut{};
  query.set_cut(random_());
  query.set_pause_max_ms(300);
  for (std::uint32_t shard = 0; shard <= in_.shard_count; ++shard)
    query.add_shards(shard);
  ask_node(
    in_.any_machine(random_), query, done,
    [this, &to](router::v1::MakeCut::Reply& reply) {
      auto ownerships = std::map<shard_id, storage::slot_ownership>{};
      for (auto& x : *reply.mutable_copies()) {
        auto made = storage::copy_answer{};
        if (!from_wire(*x.mutable_list(), made))
          continue;
        to.shards[made.shard] = in_.copies->find(std::get<storage::copy_list>(made.what));
        if (made.shard != storage::catalog_shard)
          ownerships[made.shard] = to.shards[made.shard]->clone()->load()->slots;
        auto give_back = storage::v1::CopyQuery{};
        to_wire(
          storage::copy_query{made.shard, made.copy, storage::copy_done{}},
          *give_back.mutable_question());
        for (const auto& each : *in_.machines)
          ask_node(*each, give_back, [](bool) {});
      }
      to.sources = apps::backup::sources_of(ownerships);
      if (!apps::backup::slots_without(to.sources).empty()) {
        in_.violated("backups: a cut lacks slots");
        stop();
      }
    });
}

// -- the backup

void backup_probe::set_back(duration pause) {
  const auto wait = [this](duration length) {
    then([=, this](const outcome& done) {
      in_.engine->after(length, [done] { done(true); });
    });
  };
  if (backup_.shards.empty()) {
    // With this condition, an attempt that arrives late changes nothing.
    put_entries({{}, "# before", storage::is_absent{}});
    then([this](const outcome& done) {
      extend_chain();
      done(true);
    });
    wait(backup_step_pause);
    then([this](const outcome& done) { back_up(done); });
  }
  put_entries({{}, "# after", storage::is_anything{}});
  wait(pause);
  then([this](const outcome& done) {
    ask_node(
      in_.any_machine(random_), with_entries<storage::v1::RestoreRows>(backup_.entries()),
      done);
  });
}

void backup_probe::extend_chain() {
  if (stopped_ || !backup_.shards.empty() || chain_length_ == chain_length_max)
    return;
  write(
    chain_write(chain_length_, storage::row{0, 0, 0, "link"}), [this](bool is_written) {
      chain_length_ += is_written ? 1 : 0;
      in_.engine->after(
        is_written ? duration{} : backup_step_pause, [this] { extend_chain(); });
    });
}

void backup_probe::back_up(const outcome& done) {
  take_cut(backup_, [this, done, acknowledged = chain_length_](bool is_cut) {
    if (is_cut && !stopped_)
      if (const auto [unbroken, all] = backup_.chain();
          unbroken < std::max(all, acknowledged))
        in_.violated(fmt::format(
          "backups: a cut lacks row {} of a chain. It has {}, and {} were acknowledged before it",
          unbroken + 1, all, acknowledged));
    done(is_cut);
  });
}

// -- the restore

void backup_probe::restore() {
  if (backup_.shards.empty())
    return;
  for (std::size_t i = 0; i < chain_length_; i += 3)
    then([this, i](const outcome& done) { write(chain_write(i, std::nullopt), done); });
  put_entries({{}, "# after", storage::is_anything{}});
  then([this](const outcome& done) {
    ask_node(
      in_.any_machine(random_), router::v1::RestoreBeginning{}, done,
      [this](const auto& reply) {
        restore_number_ = reply.number();
        in_.engine->after(random_.between(duration{}, backup_step_pause), [this] {
          if (auto& victim = in_.any_machine(random_); victim.up() && !stopped_) {
            victim.crash(crash_kind::power);
            victim.boot();
          }
        });
      });
  });
  then([this](const outcome& done) { take_cut(present_, done); });
  then([this](const outcome& done) { restore_rows(done); });
  then([this](const outcome& done) {
    auto end = with_entries<router::v1::RestoreEnd>(backup_.entries());
    end.set_number(restore_number_);
    ask_node(in_.any_machine(random_), end, done);
  });
  then([this](const outcome& done) { take_cut(present_, done); });
  then([this](const outcome& done) {
    judge_restore();
    done(true);
  });
}

void backup_probe::restore_rows(const outcome& done) {
  auto part = router::v1::RestorePart{};
  part.set_number(restore_number_);
  for (auto in = slot{0}; in < slot{storage::slot_count}; in = in.next()) {
    const auto planned = router::restore_slot(
      {.in = in, .backup = &backup_.rows_of(in), .present = &present_.rows_of(in)},
      [&](const std::vector<storage::effect>& effects) {
        auto& to = *part.mutable_rows()->add_slots();
        to.set_slot(in.value());
        for (const auto& x : effects)
          put(x, *to.add_effects());
        return error{};
      });
    if (!planned)
      return in_.violated("backups: " + sentence_of(planned.error()));
  }
  ask_node(in_.any_machine(random_), part, done);
}

void backup_probe::judge_restore() {
  has_restored_ = true;
  if (present_.chain().first < backup_.chain().first)
    in_.violated("backups: a row is not restored");
  for (const auto& [shard, rows] : present_.shards)
    if (storage::restore_in(*rows, rows->clone()->load()->slots))
      in_.violated(fmt::format("backups: shard {} stays closed", shard.value()));
  auto found = present_.entries();
  for (const auto& [key, value] : restored_entries)
    if (found[key] != value)
      in_.violated(fmt::format("backups: after a restore, {} is '{}'", key, found[key]));
}

} // namespace troupe::lab
