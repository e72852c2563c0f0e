#include "actors/base/config_value.hpp"
#include "actors/base/nearest.hpp"
#include "actors/parts/part.hpp"
#include "router/data/parts.hpp"
#include "router/data/slots.pb.h"
#include "storage/catalog/slot_plan.hpp"
#include "storage/model/key_slot.hpp"
#include "storage/model/shard_actions.hpp"
#include "storage/shards/admin.pb.h"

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

} // namespace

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

} // namespace troupe::router
