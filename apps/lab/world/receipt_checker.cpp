#include "apps/lab/world/receipt_checker.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/encoding.hpp"
#include "apps/lab/check/replication_checker.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/model/patch.hpp"
#include "storage/model/receipt_keys.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

property_violated
broken_receipt_rule(const router::message_place& at, std::string_view what) {
  return property_violated{fmt::format(
    "receipts: {}: {} (hex) in slot {}", what, to_hex(at.key), at.in.value())};
}

} // namespace

void receipt_checker::handled(
  shard_id shard, lsn commit, const storage::replica_output& out) {
  if (shard == storage::catalog_shard)
    return;
  commits_[shard] = std::max(commits_[shard], commit);
  if (!out.apply)
    return;
  auto& applied = applied_[shard];
  for (const auto& x : out.apply->records) {
    if (x->at.seq <= applied)
      continue;
    applied = x->at.seq;
    if (const auto write = storage::write_in(*x)) // A move of slots changes no row.
      check_write(shard, applied, *write);
  }
}

void receipt_checker::check_write(shard_id shard, lsn seq, const storage::write_view& x) {
  auto deleted = std::vector<place>{};
  auto changes_outbox = false;
  for (const auto& each : x.effects) {
    if (each.space != storage::space::outbox && each.space != storage::space::app)
      continue;
    auto at = place{x.in, std::string{each.key}};
    if (each.space == storage::space::outbox) {
      changes_outbox = true;
      // A row that expires vanishes for readers before a record deletes it.
      if (each.has_value && each.expire_at_ms == 0)
        outbox_.insert(std::move(at));
      else
        outbox_.erase(at);
    } else if (!each.has_value) {
      deleted.push_back(std::move(at));
    } else if (each.key == router::receipt_horizon::key) {
      change_horizon(x.in, each);
    } else if (each.key.starts_with(storage::receipt_list_prefix) && !each.patch) {
      if (const auto listed = router::receipts_in(each.key, each.bytes))
        for (const auto& [key, sender] : *listed)
          add_receipt({x.in, key}, sender);
    }
  }
  for (const auto& at : deleted)
    delete_receipt(at);
  if (changes_outbox)
    release_receipts(shard, seq, x.in);
}

std::uint64_t receipt_checker::horizon_ms(slot in) const {
  const auto* row = find_or_null(horizons_, in);
  return row != nullptr ? router::receipt_horizon::of(*row).time_ms : 0;
}

void receipt_checker::change_horizon(slot in, const storage::effect_view& x) {
  const auto before_ms = horizon_ms(in);
  if (!x.patch)
    horizons_[in] = x.copy().value.value_or(storage::row{});
  else if (!apply_patch(x, horizons_[in]))
    throw broken_receipt_rule(
      {in, std::string{x.key}}, "a patch does not fit the horizon");
  if (horizon_ms(in) < before_ms)
    throw broken_receipt_rule({in, std::string{x.key}}, "the horizon goes back");
}

void receipt_checker::add_receipt(const place& at, const router::sender_row& sender) {
  if (!receipts_.emplace(at, sender).second)
    throw broken_receipt_rule(at, "a call is executed although it has a receipt");
  if (
    !router::entity_of_row(sender.where.key).empty()
    && !written_.emplace(at, sender.time_ms).second)
    throw broken_receipt_rule(at, "a message is executed again after a sweep");
  // The row of a job outlives its runs.
  if (!sender.where.key.starts_with(router::job_mark) && has_row(sender.where))
    needed_.emplace(sender.where, needed_receipt{at});
}

void receipt_checker::delete_receipt(const place& at) {
  const auto found = receipts_.extract(at);
  if (found.empty())
    return;
  const auto& sender = found.mapped();
  if (horizon_ms(at.in) < sender.time_ms)
    throw broken_receipt_rule(at, "a receipt is deleted beyond the horizon");
  // The sweep may have seen a deletion that no replica has applied yet, so the verdict must wait.
  for (auto [x, end] = needed_.equal_range(sender.where); x != end; ++x)
    if (x->second.at == at && !x->second.deleted_at)
      x->second.deleted_at = commits_;
}

bool receipt_checker::has_row(const place& sender) const {
  return outbox_.contains(sender)
         || (sender.key.starts_with(router::stored_call_mark)
             && outbox_.contains({sender.in, sender.key + router::retry_mark}));
}

void receipt_checker::release_receipts(shard_id shard, lsn seq, slot of_senders) {
  auto x = needed_.lower_bound({of_senders, {}});
  while (x != needed_.end() && x->first.in == of_senders) {
    if (has_row(x->first)) {
      ++x;
      continue;
    }
    if (const auto& [at, deleted_at] = x->second;
        deleted_at && find_or(*deleted_at, shard, lsn{}) < seq)
      throw broken_receipt_rule(at, "a receipt was deleted before the row of its sender");
    x = needed_.erase(x);
  }
}

} // namespace troupe::lab
