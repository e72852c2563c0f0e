#include "router/backups/backups_actor.hpp"

#include "actors/base/bytes.hpp"
#include "actors/parts/readable.hpp"
#include "router/data/entry_kinds.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

constexpr auto subscribe_deadline = std::chrono::seconds{10};
constexpr auto unfinished_condition = "restore_unfinished";
constexpr auto unfinished_subject = "cluster";

void show_drill(const registry::push& x, parts::alerts& to) {
  constexpr auto condition = "restore_drill";
  if (x.changes->empty() || x.changes->back().removed)
    return to.end(condition, unfinished_subject);
  to.raise(
    {condition, unfinished_subject,
     "This cluster was restored as a drill. It runs no jobs, orders no certificates, and uses "
     "no SQL or gRPC servers of the backup. 'troupe restore --release' ends that."});
}

} // namespace

gauge& backup_failures_gauge(metrics_registry& metrics) {
  return metrics.make_gauge(
    "troupe_router_backup_failures",
    "Scheduled backups that have failed since the last complete one.");
}

void backups_state::start(
  const actors::actor_context* context, const registry::registry_actor& entries,
  std::shared_ptr<parts::alerts> alerts) {
  context_ = context;
  alerts_ = std::move(alerts);
  show_last_backup();
  static_cast<void>(backup_failures_gauge(*context->metrics)); // Creates it.
  for (const auto* key :
       {backup_entry_key, restore_entry_key, schedule_entry_key, drill_entry_key}) {
    registry::subscribe_or_quit(
      self_, entries, subscribe_deadline, {registry::entry_kind::config, key});
  }
}

std::uint64_t backups_state::on(const registry::push& x) {
  if (x.wanted.name == drill_entry_key) {
    show_drill(x, *alerts_);
    return x.number;
  }
  for (const auto& change : *x.changes) {
    if (!change.entry.owner.is_catalog() || change.removed)
      continue;
    const auto entry = as_text(change.entry.value);
    if (x.wanted.name == restore_entry_key)
      restore_changed(entry);
    else if (x.wanted.name == backup_entry_key)
      last_by_hand_ = backup_of_entry(entry);
    else if (const auto found = schedule_of_entry(entry);
             found && !found->backups.empty())
      last_scheduled_ = found->backups.front();
  }
  show_last_backup();
  return x.number;
}

void backups_state::show_last_backup() const {
  const auto& last
    = last_by_hand_.time_ms > last_scheduled_.time_ms ? last_by_hand_ : last_scheduled_;
  const auto show = [this](const char* metric, const char* help, double value) {
    context_->metrics->make_gauge(metric, help).set(value);
  };
  show(
    "troupe_router_last_backup_timestamp_seconds",
    "Time of the cluster's last complete backup, since 1970; 0 if there is none.",
    static_cast<double>(last.time_ms) / 1'000);
  show(
    "troupe_router_last_backup_bytes", "Size of the last complete backup.",
    static_cast<double>(last.bytes));
  show(
    "troupe_router_last_backup_uploaded_bytes",
    "What the last complete backup has added to its store.",
    static_cast<double>(last.uploaded_bytes));
  show(
    "troupe_router_last_backup_duration_seconds",
    "How long the last complete backup took; 0 if that is not known.",
    static_cast<double>(last.duration_ms) / 1'000);
}

void backups_state::restore_changed(std::string_view entry) {
  ++change_count_;
  alerts_->end(unfinished_condition, unfinished_subject);
  if (const auto from = restore_under_way(entry)) {
    restored_from_ = parts::printable(*from);
    context_->clock->after(self_, restore_silence_max, caf::tick_atom_v, change_count_);
  }
}

void backups_state::tick(std::uint64_t change_count) {
  if (change_count != change_count_)
    return;
  alerts_->raise(
    {unfinished_condition, unfinished_subject,
     fmt::format(
       "The restore of {} has stopped before its end. Clients, jobs and messages wait. "
       "Run 'troupe restore' again, or give it up with 'troupe restore --abandon'.",
       restored_from_),
     true});
}

backups_actor::behavior_type make_backups(
  backups_actor::stateful_pointer<backups_state> self,
  const actors::actor_context* context, const registry::registry_actor& entries,
  std::shared_ptr<parts::alerts> alerts) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(context, entries, std::move(alerts));
  return {
    [state](const registry::push& x) { return state->on(x); },
    [state](caf::tick_atom, std::uint64_t change_count) { state->tick(change_count); }};
}

} // namespace troupe::router
