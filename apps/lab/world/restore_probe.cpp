#include "apps/lab/world/restore_probe.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/text.hpp"
#include "router/actors/outbox/failed_messages.hpp"
#include "router/backups/backups.pb.h"
#include "router/backups/slot_restore.hpp"
#include "router/redis/commands/data_command.hpp"
#include "storage/catalog/genesis.hpp"
#include "storage/catalog/placement_wire.hpp"
#include "storage/model/key_slot.hpp"
#include "storage/model/record_wire.hpp"
#include "storage/shards/restore_gate.hpp"

#include <array>
#include <chrono>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

using router::v1::RestorePart;

constexpr auto intruder_pause = duration{std::chrono::milliseconds{150}};
constexpr auto move_head_start_max = duration{std::chrono::milliseconds{250}};

/// The rows of a slot need several writes.
constexpr auto small_write_bytes = std::size_t{4} << 10;

/// The probe has rows in these slots, which are spread over all shards.
constexpr auto restored_slots
  = std::to_array({slot{7}, slot{6'011}, slot{9'001}, slot{15'013}});

/// Returns the key of a row of an entity that no service has.
std::string row_of_lab_entity(std::string_view suffix) {
  auto result = std::string{"elab/"};
  append_big_endian(result, 1, 4);
  return result.append("x").append(suffix);
}

/// Writes or deletes an outbox row of that entity. No node delivers the stub of a parked message.
storage::conditional_write lab_message_write(std::string_view suffix, bool exists) {
  auto result = app_row_write(
    row_of_lab_entity(suffix),
    exists ? std::optional{std::string{router::parked_stub}} : std::nullopt);
  result.effects.front().space = storage::space::outbox;
  return result;
}

storage::conditional_write
all_of_writes(const std::vector<storage::conditional_write>& x) {
  auto result = x.front();
  for (std::size_t i = 1; i < x.size(); ++i)
    result.effects.push_back(x[i].effects.front());
  return result;
}

/// Returns a command that writes a hash with so many fields that it is a family of rows.
std::vector<std::string>
command_for_family(const std::string& key, const std::string& text) {
  constexpr auto field_count = 130;
  auto result = std::vector<std::string>{"hset", key};
  for (auto i = 0; i < field_count; ++i)
    result.insert(result.end(), {std::to_string(i), key + text});
  return result;
}

void add_effects(
  RestorePart& part, slot in, const std::vector<storage::effect>& effects) {
  auto& to = *part.mutable_rows()->add_slots();
  to.set_slot(in.value());
  for (const auto& x : effects)
    put(x, *to.add_effects());
}

/// Returns a part that is of another backup.
RestorePart foreign_part(std::uint64_t number, std::span<const slot> slots) {
  auto result = RestorePart{};
  result.set_number(number);
  for (const auto in : slots)
    add_effects(result, in, app_row_write("value", "foreign").effects);
  return result;
}

/// Whether the catalog or a gate has rejected a request as late. The code of a gate's refusal is
/// ec::busy, as for an overload, so only its text tells them apart.
bool is_rejected_as_late(const error& why) {
  return why == ec::cancelled
         || has_substring(sentence_of(why), "the session of this write");
}

} // namespace

// -- single requests

void restore_probe::violated(const std::string& what) const {
  if (!steps_->stopped())
    client_->in().violated("backups: " + what);
}

void restore_probe::begin(const step_outcome& done) {
  auto query = router::v1::RestoreBeginning{};
  query.set_request_id(request_id_);
  client_->ask_node(query, done, [this](const auto& reply) {
    if (
      std::exchange(answered_id_, request_id_) == request_id_
      && number_ != reply.number())
      violated("the repeated beginning of a restore supersedes it");
    number_ = reply.number();
    is_closed_ = true;
    if (!trouble_)
      lose_power();
  });
}

router::v1::RestoreEnd restore_probe::end_of(std::uint64_t number) const {
  auto result = with_entries<router::v1::RestoreEnd>(backup_->entries());
  result.set_number(number);
  return result;
}

void restore_probe::lose_power() {
  const auto delay = client_->random().between(duration{}, step_queue::retry_pause);
  client_->in().engine->after(delay, [this] {
    if (auto& victim = client_->in().any_machine(client_->random());
        victim.up() && !steps_->stopped()) {
      victim.crash(crash_kind::power);
      victim.boot();
    }
  });
}

void restore_probe::intrude() {
  if (!has_intruders_ || steps_->stopped())
    return;
  client_->in().engine->after(intruder_pause, [this] { intrude(); });
  const auto in = restored_slots.at(client_->random().below(restored_slots.size()));
  client_->write(
    in, app_row_write("busy", "intruder"),
    [this, was_closed = is_closed_](bool is_written) {
      if (is_written && was_closed && is_closed_)
        violated("a shard that is closed for a restore takes a write");
    });
}

RestorePart restore_probe::part_of(std::size_t rest, std::size_t count) const {
  auto result = RestorePart{};
  result.set_number(number_);
  for (auto i = rest; i < storage::slot_count; i += count) {
    const auto in = slot{static_cast<std::uint16_t>(i)};
    auto what = router::slot_restore{in, &backup_->rows_of(in), &closed_.rows_of(in)};
    if (trouble_)
      what.write_bytes_max = small_write_bytes;
    const auto planned
      = router::restore_slot(what, [&](const std::vector<storage::effect>& effects) {
          add_effects(result, in, effects);
          return error{};
        });
    if (!planned)
      violated(sentence_of(planned.error()));
  }
  return result;
}

slot restore_probe::any_first_slot() {
  const auto shard = closed_.sources.at(client_->random().below(storage::slot_count));
  return closed_.ownerships.at(shard.value()).owned.front().first;
}

void restore_probe::judge_open(const cluster_cut& x) const {
  for (const auto& [shard, slots] : x.ownerships)
    if (storage::restore_in(*x.shards.at(shard), slots))
      violated(fmt::format("shard {} stays closed", shard.value()));
}

// -- steps

void restore_probe::write_everywhere(const storage::conditional_write& what) {
  for (const auto in : restored_slots)
    steps_->then(
      [this, in, what](const step_outcome& done) { client_->write(in, what, done); });
}

void restore_probe::change_hashes(const std::vector<std::string>& command) {
  const auto what = router::redis::encode_request(
    std::vector<std::string_view>{command.begin(), command.end()});
  steps_->then([this, what, in = storage::key_slot(command.at(1))](
                 const step_outcome& done) { client_->execute(in, what, done); });
}

void restore_probe::cut(cluster_cut& to) {
  steps_->then([this, &to](const step_outcome& done) { client_->take_cut(to, done); });
}

void restore_probe::maybe_strike(double probability) {
  if (trouble_ && client_->random().chance(probability))
    steps_->then_call([this] { trouble_->strike(); });
}

// A write that was sent twice ends in doubt even if the gate refuses it. But some attempt goes
// through the node of the master, whose refusal arrives before any repetition.
void restore_probe::must_refuse(std::string what, attempt x) {
  steps_->then(
    [this, what = std::move(what), x = std::move(x)](const step_outcome& done) {
      x([this, what, done](const error& why) {
        if (!why)
          violated(what + " is accepted");
        done(!why || is_rejected_as_late(why));
      });
    });
}

// A part has only one error, which would hide the outcomes in other slots.
void restore_probe::must_refuse_parts(
  const std::string& what, const std::uint64_t& of, double pulse_ratio) {
  for (const auto in : restored_slots)
    must_refuse(what, [this, &of, in, pulse_ratio](const request_outcome& done) {
      auto part = foreign_part(of, std::array{in});
      part.set_pulse(client_->random().chance(pulse_ratio));
      client_->try_node(part, done);
    });
}

void restore_probe::prepare_backup() {
  if (!trouble_)
    return;
  auto what = all_of_writes(
    {app_row_write("value", "before"), app_row_write("busy", "before"),
     app_row_write(row_of_lab_entity(""), "before"),
     app_row_write(row_of_lab_entity("deleted"), "before"),
     lab_message_write("deleted", true)});
  what.when.push_back({"value", storage::is_absent{}, storage::space::app});
  write_everywhere(what);
  for (const auto* name : {"{lab}gone", "{lab}changed", "{lab}deleted"})
    change_hashes(command_for_family(name, "before"));
  change_hashes({"del", "{lab}gone"}); // It leaves a gap in the ids of the families.
}

void restore_probe::restore(const std::function<void()>& judge) {
  const auto supersedes = trouble_ && client_->random().chance(0.6);
  if (trouble_) {
    client_->be_patient();
    write_everywhere(all_of_writes(
      {app_row_write("value", "after"), app_row_write("added", "after"),
       app_row_write(row_of_lab_entity("added"), "after"),
       app_row_write(row_of_lab_entity("deleted"), std::nullopt),
       lab_message_write("added", true), lab_message_write("deleted", false)}));
    change_hashes({"hset", "{lab}changed", "0", "after", "added", "after"});
    change_hashes({"del", "{lab}deleted"});
    change_hashes(command_for_family("{lab}added", "after"));
    if (client_->in().shard_count > 1 && client_->random().chance(0.3))
      abandon_during_move();
    steps_->then_call([this] {
      trouble_->begin();
      has_intruders_ = true;
      intrude();
    });
  }
  if (supersedes)
    begin_and_give_up();
  maybe_strike(0.7);
  steps_->then_call([this] { ++request_id_; });
  for (auto attempts = trouble_ && client_->random().chance(0.3) ? 2 : 1; attempts > 0;
       --attempts)
    steps_->then([this](const step_outcome& done) { begin(done); });
  cut(closed_);
  if (trouble_)
    write_repeatedly();
  else
    steps_->then(
      [this](const step_outcome& done) { client_->ask_node(part_of(0, 1), done); });
  if (supersedes)
    send_superseded_requests();
  if (trouble_) {
    cut(written_);
    steps_->then_call([this] {
      if (const auto fault = fault_of_restore(*backup_, closed_, written_);
          !fault.empty())
        violated(fault);
      is_closed_ = has_intruders_ = false;
    });
  }
  maybe_strike(0.5);
  steps_->then(
    [this](const step_outcome& done) { client_->ask_node(end_of(number_), done); });
  // Until the stores are flushed, only the logs say that the restore has ended.
  if (trouble_ && client_->random().chance(0.3))
    steps_->then_call([this] { trouble_->restart_all(); });
  cut(opened_);
  steps_->then_call([this, judge] {
    judge_open(opened_);
    judge();
  });
  if (trouble_)
    send_requests_after_end();
}

/// The program begins only while no slots move, but a move may begin just after it has asked.
void restore_probe::abandon_during_move() {
  auto& random = client_->random();
  const auto first = slot{static_cast<std::uint16_t>(random.below(storage::slot_count))};
  const auto shard_count = static_cast<std::uint32_t>(client_->in().shard_count);
  const auto to = shard_id{1 + static_cast<std::uint32_t>(random.below(shard_count))};
  const auto wanted
    = with_owner(storage::initial_slots(shard_count), {slot{0}, first}, to);
  steps_->then([this, text = encode(wanted)](const step_outcome& done) {
    client_->put_entry({storage::wanted_slots_key, text, storage::is_anything{}}, done);
  });
  steps_->then_wait(random.between(duration{}, move_head_start_max));
  steps_->then_call([this] { ++request_id_; });
  steps_->then([this](const step_outcome& done) { begin([done](bool) { done(true); }); });
  steps_->then([this](const step_outcome& done) {
    is_closed_ = false;
    client_->ask_node(router::v1::RestoreEnd{}, done);
  });
  steps_->then([this](const step_outcome& done) {
    const auto is_at_rest = std::make_shared<bool>(false);
    client_->ask_node(
      storage::v1::SlotMovesQuery{}, [done, is_at_rest](bool) { done(*is_at_rest); },
      [is_at_rest](const auto& reply) { *is_at_rest = reply.left().moves().empty(); });
  });
  cut(opened_);
  steps_->then_call([this] { judge_open(opened_); });
}

void restore_probe::begin_and_give_up() {
  maybe_strike(0.25);
  steps_->then_call([this] { ++request_id_; });
  steps_->then([this](const step_outcome& done) { begin(done); });
  cut(closed_);
  steps_->then([this](const step_outcome& done) {
    superseded_ = number_;
    client_->ask_node(part_of(client_->random().below(2), 2), done);
  });
  // Nobody waits for this one, so it may be under way when the next restore begins.
  steps_->then_call([this] {
    client_->ask_node(foreign_part(superseded_, restored_slots), [](bool) {});
  });
}

void restore_probe::write_repeatedly() {
  constexpr auto part_count = std::size_t{2};
  for (std::size_t i = 0; i < part_count; ++i) {
    maybe_strike(0.25);
    steps_->then([this, i](const step_outcome& done) {
      auto part = part_of(i, part_count);
      part.set_pulse(client_->random().chance(0.5));
      if (client_->random().chance(0.5))
        client_->ask_node(part, [](bool) {});
      client_->ask_node(part, done);
    });
  }
}

void restore_probe::send_superseded_requests() {
  maybe_strike(0.25);
  must_refuse_parts("a part of a superseded restore", superseded_, 0.3);
  must_refuse("the end of a superseded restore", [this](const request_outcome& done) {
    client_->try_node(end_of(superseded_), done);
  });
  must_refuse("a mark of a superseded restore", [this](const request_outcome& done) {
    auto write = client_->random().chance(0.5) ? storage::opening_write(superseded_)
                                               : storage::closing_write(superseded_);
    client_->try_write(any_first_slot(), std::move(write), done);
  });
}

void restore_probe::send_requests_after_end() {
  write_everywhere(app_row_write("value", "new"));
  steps_->then([this](const step_outcome& done) {
    client_->put_entry({"rights", "# new", storage::is_anything{}}, done);
  });
  must_refuse_parts("a part of a restore that has ended", number_, 0);
  const auto late_mark = [this](const request_outcome& done) {
    const auto in = any_first_slot();
    const auto& store = closed_.shards.at(closed_.sources.at(in.value()).value());
    const auto fence = store->clone()->load()->at.seq;
    client_->try_write(in, storage::closing_write(number_, fence), done);
  };
  must_refuse("a mark of a restore that has ended", late_mark);
  // After this, the replicas have forgotten the number of the restore.
  steps_->then_call([this] {
    trouble_->flush_all();
    trouble_->restart_all();
  });
  must_refuse("after a restart, a mark of a restore that has ended", late_mark);
  steps_->then(
    [this](const step_outcome& done) { client_->ask_node(end_of(number_), done); });
  cut(opened_);
  steps_->then_call([this] {
    judge_open(opened_);
    for (const auto in : restored_slots)
      if (opened_.bytes_of(in, "value") != "new")
        violated("a restore undoes a write that was acknowledged after its end");
    if (opened_.entries()["rights"] != "# new")
      violated("the repeated end of a restore sets the catalog back");
  });
}

} // namespace troupe::lab
