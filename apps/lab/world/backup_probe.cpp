#include "apps/lab/world/backup_probe.hpp"

#include "router/backups/backups.pb.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

constexpr auto chain_length_max = std::size_t{100};

/// An entry for each rule. Each is "# before" in the backup, and "# after" in the cluster.
constexpr auto restored_entries = std::to_array<std::pair<const char*, const char*>>({
  {"rights", "# before"},
  {"revoked-keys", "# after\n# before\n"},
  {"join-tokens", "# after"},
  {"front/room/lab", "# after"},
});

slot chain_slot(std::size_t link) {
  return slot{static_cast<std::uint16_t>(link * 6'007 % storage::slot_count)};
}

/// Counts the chain's rows in a cut: those before the first gap, and all.
std::pair<std::size_t, std::size_t> chain_in(const cluster_cut& x) {
  auto unbroken = std::size_t{0};
  auto all = std::size_t{0};
  for (std::size_t i = 0; i < chain_length_max; ++i)
    if (!x.bytes_of(chain_slot(i), "chain").empty() && all++ == i)
      ++unbroken;
  return {unbroken, all};
}

} // namespace

backup_probe::backup_probe(
  backup_environment in, random_source random, std::optional<restore_trouble> trouble)
    : client_{std::move(in), random}, steps_{*client_.in().engine},
      restore_{client_, steps_, backup_, std::move(trouble)} {}

void backup_probe::put_entries(storage::catalog_put x) {
  for (const auto& entry : restored_entries) {
    x.key = entry.first;
    steps_.then([this, x](const step_outcome& done) { client_.put_entry(x, done); });
  }
}

// -- the backup

void backup_probe::set_back(duration pause) {
  if (backup_.shards.empty())
    back_up();
  put_entries({{}, "# after", storage::is_anything{}});
  steps_.then_wait(pause);
  steps_.then([this](const step_outcome& done) {
    client_.ask_node(with_entries<storage::v1::RestoreRows>(backup_.entries()), done);
  });
}

void backup_probe::extend_chain() {
  if (steps_.stopped() || !backup_.shards.empty() || chain_length_ == chain_length_max)
    return;
  client_.write(
    chain_slot(chain_length_), app_row_write("chain", "link"), [this](bool is_written) {
      chain_length_ += is_written ? 1 : 0;
      client_.in().engine->after(
        is_written ? duration{} : step_queue::retry_pause, [this] { extend_chain(); });
    });
}

void backup_probe::back_up() {
  // With this condition, an attempt that arrives late changes nothing.
  put_entries({{}, "# before", storage::is_absent{}});
  restore_.prepare_backup();
  steps_.then_call([this] { extend_chain(); });
  steps_.then_wait(step_queue::retry_pause);
  steps_.then([this](const step_outcome& done) {
    client_.take_cut(backup_, [this, done, acknowledged = chain_length_](bool is_cut) {
      if (is_cut && !steps_.stopped())
        judge_backup(acknowledged);
      done(is_cut);
    });
  });
}

void backup_probe::judge_backup(std::size_t acknowledged) const {
  if (const auto [unbroken, all] = chain_in(backup_);
      unbroken < std::max(all, acknowledged))
    client_.in().violated(fmt::format(
      "backups: a cut lacks row {} of a chain. It has {}, and {} were acknowledged before it",
      unbroken + 1, all, acknowledged));
}

// -- the restore

void backup_probe::restore() {
  if (backup_.shards.empty()) {
    if (!restore_.has_trouble())
      return;
    back_up();
  }
  for (std::size_t i = 0; i < chain_length_; i += 3)
    steps_.then([this, i](const step_outcome& done) {
      client_.write(chain_slot(i), app_row_write("chain", std::nullopt), done);
    });
  put_entries({{}, "# after", storage::is_anything{}});
  restore_.restore([this] { judge_restore(); });
}

void backup_probe::judge_restore() {
  has_restored_ = true;
  if (chain_in(restore_.opened()).first < chain_in(backup_).first)
    client_.in().violated("backups: a row is not restored");
  auto found = restore_.opened().entries();
  for (const auto& [key, value] : restored_entries)
    if (found[key] != value)
      client_.in().violated(
        fmt::format("backups: after a restore, {} is '{}'", key, found[key]));
}

} // namespace troupe::lab
