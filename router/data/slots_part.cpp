#include "actors/base/config_value.hpp"
#include "actors/base/nearest.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/part.hpp"
#include "router/data/catalog_access.hpp"
#include "router/data/parts.hpp"
#include "router/data/slot_mover_actor.hpp"
#include "router/data/slots.pb.h"
#include "storage/catalog/placement_wire.hpp"
#include "storage/catalog/placer_actor.hpp"
#include "storage/catalog/slot_plan.hpp"
#include "storage/model/key_slot.hpp"
#include "storage/model/record_wire.hpp"
#include "storage/shards/admin.pb.h"
#include "storage/shards/known_damage.hpp"
#include "storage/shards/parts.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

namespace {

constexpr auto slots_dry_run = std::string_view{"--dry-run"};

parts::shown
view_slots(const storage::v1::ShardsQuery::Reply& x, const parts::invocation& call) {
  auto only = std::optional<std::uint32_t>{};
  if (!call.arguments.empty())
    only = storage::key_slot(call.first_argument()).value();
  const auto key = only ? call.first_argument() : std::string{};
  auto rows = std::vector<v1::SlotsRow>{};
  for (const auto& shard : x.shards())
    for (const auto& slots : shard.slots()) {
      if (only && (*only < slots.first() || *only > slots.last()))
        continue;
      auto& row = rows.emplace_back();
      row.set_first(slots.first());
      row.set_last(slots.last());
      row.set_shard(shard.shard());
      if (shard.has_master())
        row.set_master(shard.master());
      if (only)
        row.set_slot(*only);
    }
  std::ranges::sort(rows, {}, &v1::SlotsRow::first);
  const auto number = only ? std::to_string(*only) : std::string{};
  auto text = parts::empty_table(
    only ? "no shard owns slot " + number : "no shard owns a slot yet");
  for (const auto& row : rows)
    text.add(
      {{only ? "KEY" : "", key},
       {only ? ">SLOT" : ">", number},
       {"SLOTS", std::to_string(row.first()) + "-" + std::to_string(row.last())},
       {"SHARD", row.shard()},
       {"MASTER", row.has_master() ? parts::table_cell{row.master()}
                                   : parts::table_cell{"none", parts::tone::bad}}});
  return {parts::to_json_array(rows), std::move(text)};
}

/// Says what the moves in the answer are.
std::string heading_of(const parts::invocation& call, bool has_moves) {
  const auto is_dry = call.has_flag(slots_dry_run);
  if (call.first_argument() == "cancel" && !is_dry)
    return has_moves ? "cancelled; only this move is still being ended:"
                     : "cancelled; the slots stay where they are";
  if (!has_moves)
    return "no slots have to move";
  if (call.first_argument() == "moves")
    return "left to move:";
  return is_dry ? "these would move:"
                : "these begin to move; 'slots moves' shows what is left:";
}

template <class Reply>
parts::shown view_moves(const Reply& x, const parts::invocation& call) {
  const auto& left = x.left();
  auto text = parts::one_line(heading_of(call, !left.moves().empty()));
  for (const auto& move : left.moves()) {
    const auto slots = storage::slot_range{
      slot{static_cast<std::uint16_t>(move.first())},
      slot{static_cast<std::uint16_t>(move.last())}};
    const auto what
      = storage::slot_transfer{slots, shard_id{move.from()}, shard_id{move.to()}};
    text.rows.push_back({{to_string(what)}});
  }
  if (!left.trouble().empty())
    text.rows.push_back(
      {{"the last attempt has failed: " + left.trouble(), parts::tone::warning}});
  return {parts::to_json(left), std::move(text)};
}

/// Reads "5" or "0-999".
bool read_slots(const std::string& text, storage::v1::SlotRange& out) {
  const auto dash = text.find('-');
  const auto first = read_number(text.substr(0, dash), storage::slot_count - 1);
  const auto last = dash == std::string::npos
                      ? first
                      : read_number(text.substr(dash + 1), storage::slot_count - 1);
  if (!first || !last || *first > *last)
    return false;
  out.set_first(static_cast<std::uint32_t>(*first));
  out.set_last(static_cast<std::uint32_t>(*last));
  return true;
}

expected<storage::v1::OrderSlots> ask_order(const parts::invocation& call) {
  const auto& words = call.arguments;
  auto result = storage::v1::OrderSlots{};
  result.set_author(call.user);
  if (words.size() == 1 && words[0] == "rebalance") {
    result.set_rebalance(true);
    return result;
  }
  if (words.size() == 1 && words[0] == "cancel") {
    result.set_cancel(true);
    return result;
  }
  if (words.size() != 3 || words[0] != "move")
    return fail(
      ec::invalid_argument,
      "write 'slots [KEY]', 'slots move FIRST-LAST SHARD', 'slots rebalance', 'slots moves' "
      "or 'slots cancel'");
  if (!read_slots(words[1], *result.mutable_move()->mutable_slots()))
    return fail(
      ec::invalid_argument,
      "'" + words[1] + "' is not a slot or a range of slots; choose within 0-16383");
  const auto shard = storage::shard_number(words[2]);
  if (!shard)
    return shard.error();
  result.mutable_move()->set_shard(*shard);
  return result;
}

expected<storage::v1::PreviewSlots> ask_preview(const parts::invocation& call) {
  auto order = ask_order(call);
  if (!order)
    return order.error();
  auto result = storage::v1::PreviewSlots{};
  *result.mutable_order() = std::move(*order);
  return result;
}

error run_slots(
  const parts::rpc_context& in, const parts::invocation& call,
  parts::receiver<parts::shown> done) {
  using namespace storage::v1;
  if (call.has_flag(slots_dry_run))
    return parts::showing(ask_preview, view_moves<PreviewSlots::Reply>)(
      in, call, std::move(done));
  const auto first = call.first_argument();
  const auto orders = call.arguments.size() > 1 || first == "move" || first == "rebalance"
                      || first == "cancel";
  const auto meant = nearest(first, std::vector<std::string>{"rebalance", "cancel"});
  if (!orders && !meant.empty() && !first.starts_with('{'))
    return fail(
      ec::invalid_argument, "did you mean 'slots " + meant
                              + "'? For the slot of this key, write {" + first + "}");
  const auto run = orders ? parts::showing(ask_order, view_moves<OrderSlots::Reply>)
                   : first == "moves"
                     ? parts::showing<SlotMovesQuery>(view_moves<SlotMovesQuery::Reply>)
                     : parts::showing<ShardsQuery>(view_slots);
  return run(in, call, std::move(done));
}

parts::command slots_command() {
  return {
    .name = "slots",
    .parameters = {{"KEY", "data"}, {"WORD", "", false, true}},
    .flags = {{slots_dry_run}},
    .about = "list which shard and master own which slots, or move slots",
    .details
    = "slots KEY                     shows the slot of a key: the CRC16 of the text between "
      "its first { and the next }, or of the whole key.\n"
      "slots move FIRST-LAST SHARD   moves slots to a shard. Clients go on meanwhile.\n"
      "slots rebalance               gives all shards equally many slots.\n"
      "slots moves                   shows what is left to move, and what is in the way.\n"
      "slots cancel                  leaves the remaining slots where they are.\n"
      "The orders do not wait until the slots have moved. --dry-run only shows what would "
      "move. For a key that is called like an action, write {move}.",
    .effect = parts::command_effect::cluster,
    .run = run_slots};
}

using storage::v1::AddShard;
using storage::v1::OrderSlots;
using storage::v1::PreviewSlots;
using storage::v1::SlotMovesQuery;

expected<actors::child_handle> start_slot_mover(parts::environment& in) {
  const auto note = [locator = in.locator](const std::string& text) {
    parts::note(*locator, {.kind = "placement", .text = text, .author = {}});
  };
  return actors::child_handle{in.engine->spawn(
    make_slot_mover,
    slot_mover_environment{
      in.get<const data_client_environment*>(), in.get<registry::registry_actor>(),
      in.config_of<storage::mover_config>(), note},
    in.random.fork())};
}

std::vector<actors::child_spec> slots_children(parts::environment& in) {
  return {{"slot-mover", [&in](auto&) { return start_slot_mover(in); }}};
}

// -- the catalog

catalog_access slots_catalog(const parts::rpc_context& in) {
  return {in, in.deadline / 2};
}

void read_slot_entries(
  const parts::rpc_context& in, parts::receiver<storage::slot_entries> done) {
  slots_catalog(in).read(
    list_slot_entries(),
    [done = std::move(done)](const expected<storage::catalog_reply>& x) {
      done(x ? slot_entries_of(*x) : x.error());
    });
}

// -- rpcs

/// A committed move is in the map already, but its shards may not know that yet.
storage::v1::SlotMoves
moves_left(const storage::slot_plan& plan, const storage::slot_map& wanted) {
  auto all = transfers(plan.owners, wanted);
  if (plan.move && (plan.move->stage == storage::move_stage::committed || all.empty()))
    all.insert(all.begin(), plan.move->what);
  auto result = storage::v1::SlotMoves{};
  for (const auto& x : all) {
    auto& row = *result.add_moves();
    row.set_first(x.slots.first.value());
    row.set_last(x.slots.last.value());
    row.set_from(x.from.value());
    row.set_to(x.to.value());
  }
  result.set_trouble(plan.failure);
  return result;
}

void list_slot_moves(
  const parts::rpc_context& in, const SlotMovesQuery&,
  const parts::answer<SlotMovesQuery>& to) {
  read_slot_entries(in, [in, to](const expected<storage::slot_entries>& x) {
    if (!x)
      return to.fail(x.error());
    auto reply = SlotMovesQuery::Reply{};
    *reply.mutable_left() = moves_left(x->plan, x->wanted.value_or(storage::slot_map{}));
    if (x->plan.failure.empty())
      return to(std::move(reply));
    storage::add_known_damage(in, x->plan.failure, [to, reply](std::string text) mutable {
      reply.mutable_left()->set_trouble(std::move(text));
      to(std::move(reply));
    });
  });
}

/// Returns the shards that can own slots, ascending.
std::vector<shard_id> shards_in(const storage::catalog_reply& placements) {
  auto result = std::vector<shard_id>{};
  for (const auto& entry : placements.entries)
    if (const auto shard = storage::shard_of_placement_key(entry.key);
        shard && *shard != storage::catalog_shard)
      result.push_back(*shard);
  std::ranges::sort(result);
  return result;
}

/// Returns the wanted map after the order. An empty one wants nothing to move.
expected<storage::slot_map> wanted_after(
  const OrderSlots& x, const storage::slot_entries& now,
  const std::vector<shard_id>& shards) {
  if (x.has_cancel())
    return storage::slot_map{};
  auto result = storage::slot_map{now.plan.owners.ranges};
  if (x.has_rebalance())
    return balanced(std::move(result), shards);
  auto slots = storage::slot_range{};
  if (!x.has_move() || !storage::get(x.move().slots(), slots))
    return fail(
      ec::invalid_argument, "slots have the numbers 0 to 16383, the smaller first");
  const auto to = shard_id{x.move().shard()};
  if (!std::ranges::binary_search(shards, to))
    return fail(
      ec::not_found,
      to == storage::catalog_shard
        ? "shard 0 is the catalog, and has no slots; choose another one"
        : "there is no shard " + to_string(to) + "; 'shard add' creates the next one");
  if (now.wanted && !now.wanted->ranges.empty())
    result = *now.wanted;
  return with_owner(std::move(result), slots, to);
}

std::string journal_text_of(const OrderSlots& x) {
  if (!x.has_move())
    return x.has_cancel() ? "the moves of slots are cancelled"
                          : "slots move to balance the shards";
  auto slots = storage::slot_range{};
  static_cast<void>(storage::get(x.move().slots(), slots)); // It was checked.
  return "slots " + to_string(slots) + " move to shard "
         + std::to_string(x.move().shard());
}

void write_wanted(
  const parts::rpc_context& in, const OrderSlots& x, const storage::slot_entries& now,
  const std::vector<shard_id>& shards, const parts::answer<OrderSlots>& to) {
  const auto wanted = wanted_after(x, now, shards);
  if (!wanted)
    return to.fail(wanted.error());
  if (
    wanted->ranges.size()
    > std::max(storage::slot_ranges_max, now.plan.owners.ranges.size()))
    return to.fail(fail(
      ec::too_large, "the slot map would have more than "
                       + std::to_string(storage::slot_ranges_max)
                       + " ranges; move whole ranges to the shards of their neighbours"));
  auto reply = OrderSlots::Reply{};
  *reply.mutable_left() = moves_left(now.plan, *wanted);
  if (x.dry_run())
    return to(std::move(reply));
  const auto put = put_at_version(
    storage::wanted_slots_key, encode(*wanted), now.wanted ? now.wanted_version : 0);
  const auto was_moving = now.wanted && !transfers(now.plan.owners, *now.wanted).empty();
  slots_catalog(in).write(storage::wanted_slots_key, put, [=](const catalog_written& y) {
    if (y.why)
      return to.fail(y.why);
    if (x.has_cancel() ? was_moving : !reply.left().moves().empty())
      parts::note(
        in, {"placement", journal_text_of(x), parts::author_of(in, x.author())});
    if (!x.has_cancel() || !was_moving)
      return to(reply);
    // With a new version of the plan, the mover can neither begin nor commit what it has
    // prepared. If the write fails, these few slots may still move.
    const auto same = storage::catalog_put{
      storage::slot_map_key, encode(now.plan), storage::has_version{now.version}};
    slots_catalog(in).write(
      storage::slot_map_key, same, [to, reply](const auto&) { to(reply); });
  });
}

void order_slots(
  const parts::rpc_context& in, const OrderSlots& x,
  const parts::answer<OrderSlots>& to) {
  read_slot_entries(in, [=](const expected<storage::slot_entries>& now) {
    if (!now)
      return to.fail(now.error());
    // This node's own map may lack a shard that was just added.
    slots_catalog(in).read(
      storage::catalog_list{storage::placement_prefix, {}, 0},
      or_fail(to, [=](const storage::catalog_reply& placed) {
        write_wanted(in, x, *now, shards_in(placed), to);
      }));
  });
}

void preview_slots(
  const parts::rpc_context& in, const PreviewSlots& x,
  const parts::answer<PreviewSlots>& to) {
  auto order = x.order();
  order.set_dry_run(true); // Viewers may ask, so the request must not decide this.
  const auto pass_on = [to](const OrderSlots::Reply& y) {
    auto reply = PreviewSlots::Reply{};
    *reply.mutable_left() = y.left();
    to(std::move(reply));
  };
  order_slots(in, order, parts::answer<OrderSlots>{or_fail(to, pass_on)});
}

void write_new_shard(
  const parts::rpc_context& in, const AddShard& x, const storage::placement& where,
  const parts::answer<AddShard>& to) {
  const auto put = storage::catalog_put{
    storage::placement_key(where.shard), encode(where), storage::is_absent{}};
  slots_catalog(in).write(
    storage::placement_prefix, put, [=, shard = where.shard](const catalog_written& y) {
      if (y.why)
        return to.fail(y.why);
      parts::note(
        in, {"placement", "shard " + to_string(shard) + " is added",
             parts::author_of(in, x.author())});
      auto reply = AddShard::Reply{};
      reply.set_shard(shard.value());
      to(std::move(reply));
    });
}

void add_shard(
  const parts::rpc_context& in, const AddShard& x, const parts::answer<AddShard>& to) {
  in.request<storage::placer_actor>(
    to, storage::plan_shard{},
    [=](const storage::placement& where) { write_new_shard(in, x, where, to); });
}

std::vector<parts::rpc> slots_rpcs() {
  return {
    parts::read_only(list_slot_moves), parts::read_only(preview_slots),
    parts::answering(order_slots), parts::answering(add_shard)};
}

} // namespace

parts::part slots_part() {
  return {
    .name = "slots",
    .stage = parts::part_stage::member,
    .needs = {"placement", "data"},
    .config = {schema_of<storage::mover_config>()},
    .children = slots_children,
    .rpcs = slots_rpcs(),
    .commands = {slots_command()}};
}

} // namespace troupe::router
