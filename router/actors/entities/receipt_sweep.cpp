#include "router/actors/entities/receipt_sweep.hpp"

#include "actors/base/marks.hpp"
#include "router/actors/entities/entity_rows.hpp"
#include "router/actors/entities/job_receipt.hpp"
#include "router/data/messages.hpp"
#include "storage/model/receipt_keys.hpp"
#include "storage/model/row_fetch.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>

namespace troupe::router {

namespace {

constexpr auto sweep_request_time = duration{std::chrono::seconds{10}};
constexpr auto sweep_page_lists = std::uint32_t{256};
constexpr auto sweep_page_bytes = std::uint32_t{64} << 10U;

data_read_request sweep_read(slot in) {
  auto result = data_read_request{};
  result.in = in;
  result.time_left = sweep_request_time;
  return result;
}

using states_receiver = std::function<void(const std::vector<sender_state>&)>;

/// `reply` has the table of timers of the entity that has sent `x`.
sender_state state_of_job_change(const receipt& x, const expected<data_reply>& reply) {
  const auto rows = storage::decode_rows(reply ? reply->reply : std::string{});
  if (!rows || rows->size() != 1)
    return sender_state::unknown;
  const auto& table = rows->front();
  if (!table)
    return sender_state::acknowledged;
  const auto timers = decode_timers(table->bytes);
  if (!timers)
    return sender_state::unknown;
  return is_change_pending(x.key, entity_of_row(x.sender.where.key), *timers)
           ? sender_state::repeats
           : sender_state::acknowledged;
}

/// The message with the change of a job may have become a dead letter, which an operator can retry
/// under ever new keys. So such a change has only ended when its entity has no timer for it.
void confirm_job_changes(
  const row_reader& read, const std::vector<receipt>& all,
  const std::vector<sender_state>& states, const states_receiver& done) {
  struct inquiry {
    std::vector<sender_state> states;
    states_receiver done;
    std::size_t steps_left = 1;

    void end_step() {
      if (--steps_left == 0)
        done(states);
    }
  };
  const auto shared = std::make_shared<inquiry>(inquiry{states, done});
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (states[i] != sender_state::acknowledged || job_of_receipt(all[i].key).empty())
      continue;
    const auto& sender = all[i].sender.where;
    auto request = sweep_read(sender.in);
    request.keys.push_back(std::string{entity_of_row(sender.key)} + 't'); // `timers_key`
    request.what = storage::row_fetch{storage::space::app};
    ++shared->steps_left;
    read(std::move(request), [shared, i, x = all[i]](const expected<data_reply>& reply) {
      shared->states[i] = state_of_job_change(x, reply);
      shared->end_step();
    });
  }
  shared->end_step();
}

} // namespace

void receipt_sweep::begin(std::vector<storage::slot_range> slots, std::uint64_t wall_ms) {
  if (steps_ > 0)
    return;
  unread_ = std::move(slots);
  due_below_ = storage::receipt_list_key(wall_ms + 1, {});
  read_page();
}

void receipt_sweep::step_ended() {
  if (--steps_ == 0)
    read_page();
}

void receipt_sweep::read_page() {
  if (unread_.empty())
    return;
  steps_ = 1;
  auto request = sweep_read(unread_.back().first);
  request.what = storage::to_command(storage::row_scan{
    .last = unread_.back().last,
    .prefix = std::string{storage::receipt_list_prefix},
    .from = std::exchange(from_, {}),
    .count_max = sweep_page_lists,
    .bytes_max = sweep_page_bytes});
  with_.read(std::move(request), [this](const expected<data_reply>& x) {
    const auto page
      = x ? storage::decode_page(x->reply) : expected<storage::row_page>{x.error()};
    take(page ? *page : storage::row_page{});
  });
}

void receipt_sweep::take(const storage::row_page& page) {
  auto next = page.next;
  if (next && next->key >= due_below_)
    next = storage::scan_place{next->in.next()};
  if (next && next->in <= unread_.back().last) {
    unread_.back().first = next->in;
    from_ = next->key;
  } else {
    unread_.pop_back();
  }
  auto lists = std::vector<due_list>{};
  auto receipts = std::vector<receipt>{};
  auto senders = std::vector<sender_row>{};
  for (const auto& [at, value] : page.rows)
    if (
      auto all = at.key < due_below_ ? receipts_in(at.key, value.bytes) : std::nullopt) {
      for (const auto& x : *all)
        senders.push_back(x.sender);
      receipts.insert(receipts.end(), all->begin(), all->end());
      lists.push_back({at, value.version, std::move(*all)});
    }
  auto finish = states_receiver{
    [this, due = std::move(lists)](const std::vector<sender_state>& states) {
      delete_acknowledged(due, states);
      step_ended();
    }};
  ask_senders(
    with_.read, senders,
    [this, asked = std::move(receipts),
     then = std::move(finish)](const std::vector<sender_state>& states) {
      confirm_job_changes(with_.read, asked, states, then);
    });
}

void receipt_sweep::delete_acknowledged(
  const std::vector<due_list>& lists, const std::vector<sender_state>& states) {
  auto by_slot = std::map<slot, std::vector<due_list>>{};
  auto state = states.begin();
  for (const auto& list : lists) {
    auto is_needed = false;
    for (const auto& x : list.receipts)
      if (*state++ != sender_state::acknowledged)
        is_needed |= !x.sender.where.key.empty() || !with_.are_repeats_over();
    if (!is_needed)
      by_slot[list.at.in].push_back(list);
    else
      mark<"messages: a sweep keeps a receipt for its sender">();
  }
  steps_ += by_slot.size();
  for (auto& each : by_slot) {
    auto request = sweep_read(each.first);
    request.keys = {std::string{receipt_horizon::key}};
    request.what = storage::row_fetch{storage::space::app};
    with_.read(
      std::move(request),
      [this, ended = std::move(each.second)](const expected<data_reply>& x) {
        const auto rows = storage::decode_rows(x ? x->reply : std::string{});
        if (rows && rows->size() == 1)
          delete_lists(ended, receipt_horizon::of(rows->front()));
        else
          step_ended();
      });
  }
}

void receipt_sweep::delete_lists(
  const std::vector<due_list>& lists, const receipt_horizon& horizon) {
  using storage::space;
  auto what = storage::conditional_write{
    {horizon.is_unchanged()}, {}, std::string{write_done}, {}};
  auto latest_ms = std::uint64_t{0};
  auto keys = std::set<std::string>{}; // After a restore, two lists can have one receipt.
  for (const auto& list : lists) {
    // A restore that has brought the senders back has also changed this version.
    what.when.push_back({list.at.key, storage::has_version{list.version}, space::app});
    keys.insert(list.at.key);
    for (const auto& x : list.receipts) {
      keys.insert(x.key);
      latest_ms = std::max(latest_ms, x.sender.time_ms);
    }
  }
  for (const auto& key : keys)
    what.effects.push_back({key, std::nullopt, space::app});
  what.effects.push_back(horizon.raised_to(latest_ms));
  with_.write(
    {{},
     lists.front().at.in,
     std::move(what),
     storage::ack_mode::quorum,
     sweep_request_time},
    [this, count = keys.size() - lists.size()](const expected<data_reply>& x) {
      if (x && x->reply == write_done) {
        mark<"messages: a sweep deletes receipts">();
        with_.deleted(count);
      }
      step_ended();
    });
}

} // namespace troupe::router
