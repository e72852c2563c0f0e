#include "apps/redis/import_run.hpp"

#include "apps/backup/progress.hpp"
#include "apps/redis/batch_writer.hpp"

#include <algorithm>
#include <memory>
#include <random>

#include <fmt/format.h>

namespace troupe::apps::redis {

namespace {

/// Slots remember the last run, even if a restore has brought an earlier record back.
std::uint64_t run_after(const ImportRecord& x) {
  return std::max(x.run() + 1, static_cast<std::uint64_t>(wall_ms()));
}

} // namespace

std::int64_t wall_ms() {
  return to_milliseconds(backup::time_of_day().time_since_epoch());
}

database_finder existing_databases(target& cluster, const options& x) {
  const auto known = std::make_shared<std::map<std::uint32_t, target_database>>();
  return [&cluster, &x, known](std::uint32_t source) -> expected<const target_database*> {
    if (!known->contains(source)) {
      const auto name = x.databases.target_of(source);
      if (!name)
        return name.error();
      if (!*name)
        return static_cast<const target_database*>(nullptr);
      const auto found = cluster.open(**name);
      if (!found)
        return found.error();
      known->emplace(source, *found);
    }
    return &std::as_const(*known).at(source);
  };
}

error import_run::adopt(const expected<std::string>& bytes) {
  if (!bytes)
    return bytes.error();
  bytes_ = *bytes;
  return parts::parse(bytes_, record_)
           ? error{}
           : fail(ec::malformed, "the cluster's record of the last import is malformed");
}

error import_run::load() {
  const auto anchor = cluster_->open(options_->databases.anchor());
  if (!anchor)
    return anchor.error();
  anchor_ = anchor->terms.id;
  return adopt(cluster_->exchange_record(anchor_, {}, std::nullopt));
}

bool import_run::is_following() const {
  return record_.follows() && record_.stage() != ImportRecord::DONE;
}

error import_run::change(const std::function<error(ImportRecord&)>& apply) {
  constexpr auto attempts_max = 100;
  for (auto i = 0; i < attempts_max; ++i) {
    auto next = record_;
    if (auto why = apply(next))
      return why;
    next.set_pulse(next.pulse() + 1);
    const auto bytes = parts::serialize(next);
    if (auto why = adopt(cluster_->exchange_record(anchor_, bytes_, bytes)))
      return why;
    saved_at_ = std::chrono::steady_clock::now();
    if (bytes_ == bytes)
      return {};
  }
  return fail(ec::busy, "another import keeps changing the record of this database");
}

error import_run::save(const std::function<void(ImportRecord&)>& apply) {
  return change([&](ImportRecord& x) {
    if (x.owner() != owner_)
      return fail(
        ec::cancelled, "another 'troupe redis' has taken over or finished this import");
    if (apply)
      apply(x);
    return error{};
  });
}

error import_run::pulse(const std::function<void(ImportRecord&)>& apply) {
  const auto is_due
    = std::chrono::steady_clock::now() >= saved_at_ + std::chrono::seconds{1};
  return is_due ? save(apply) : error{};
}

error import_run::take_over() {
  auto random = std::random_device{};
  owner_ = std::uniform_int_distribution<std::uint64_t>{1}(random);
  const auto run = record_.run();
  return change([&](ImportRecord& x) {
    x.set_owner(owner_);
    return x.run() == run ? error{}
                          : fail(ec::cancelled, "another 'troupe redis' has just begun");
  });
}

error import_run::begin(bool follows, const std::string& identity) {
  claimed_.clear();
  const auto keeps_databases = is_following();
  auto why = save([&](ImportRecord& x) {
    auto next = ImportRecord{};
    next.set_stage(ImportRecord::LOADING);
    next.set_run(run_after(x));
    next.set_owner(owner_);
    next.set_pulse(x.pulse());
    next.set_follows(follows);
    next.set_identity(identity);
    if (keeps_databases) {
      *next.mutable_databases() = x.databases();
      next.set_finish(x.finish());
    }
    for (auto& each : *next.mutable_databases()) {
      each.set_needs_flush(true);
      each.set_is_ready(false);
    }
    x = std::move(next);
  });
  for (auto i = 0; !why && i < record_.databases_size(); ++i)
    why = make_ready(name_of(record_.databases(i)));
  return why;
}

const ImportRecord::Database* import_run::entry_of(const database_name& x) const {
  for (const auto& each : record_.databases())
    if (name_of(each) == x)
      return &each;
  return nullptr;
}

expected<bool> import_run::has_keys(const database_name& x) {
  auto result = false;
  const auto why = cluster_->scan(x, [&result](const std::vector<std::string>& keys) {
    result = !keys.empty();
    return result ? fail(ec::cancelled, "one key is enough") : error{};
  });
  return why && !result ? expected<bool>{why} : result;
}

error import_run::check_free(std::uint32_t source) {
  const auto name = options_->databases.target_of(source);
  if (!name || !*name)
    return name ? error{} : name.error();
  if (is_following() && entry_of(**name) != nullptr)
    return {};
  const auto found = cluster_->open(**name);
  if (!found)
    return found.error();
  if (found->is_followed)
    return fail(
      ec::already_exists,
      fmt::format(
        "database {} follows another Redis; end that with 'troupe redis finish'",
        to_string(**name)));
  const auto may_have_keys = (options_->replace && may_replace_) || options_->merge;
  const auto is_used = may_have_keys ? false : has_keys(**name);
  if (!is_used || !*is_used)
    return is_used ? error{} : is_used.error();
  if (!may_replace_)
    return fail(
      ec::already_exists,
      fmt::format(
        "the Redis has begun to use its database {0}, but database {1} of the cluster has "
        "keys, which were left alone. Empty it and continue, or run 'troupe redis finish "
        "--force' and follow anew with --map {0}=DATABASE or --map {0}=skip. --restart "
        "with --replace would flush it",
        source, to_string(**name)));
  return fail(
    ec::already_exists,
    fmt::format(
      "database {} of the cluster has keys; choose another with --into or --map, or add "
      "--replace to flush it{}",
      to_string(**name), options_->server ? "" : ", or --merge to keep them"));
}

error import_run::make_ready(const database_name& x) {
  if (auto why = record_.follows() ? cluster_->set_followed(x, true) : error{})
    return why;
  if (entry_of(x)->needs_flush())
    backup::say("flushing database " + to_string(x));
  if (auto why = entry_of(x)->needs_flush() ? cluster_->flush(x) : error{})
    return why;
  return save([&x](ImportRecord& record) {
    for (auto& each : *record.mutable_databases())
      if (name_of(each) == x)
        each.set_is_ready(true);
  });
}

expected<const target_database*> import_run::claim(std::uint32_t source) {
  if (const auto known = claimed_.find(source); known != claimed_.end())
    return known->second ? &std::as_const(*known->second) : nullptr;
  const auto name = options_->databases.target_of(source);
  if (!name)
    return name.error();
  if (!*name) {
    claimed_[source];
    return claim(source);
  }
  const auto add = [&](ImportRecord& x) {
    if (entry_of(**name) != nullptr)
      return;
    auto& entry = *x.add_databases();
    entry.set_set((*name)->set);
    entry.set_number((*name)->number);
    entry.set_needs_flush(options_->replace && may_replace_);
  };
  auto why = entry_of(**name) == nullptr ? check_free(source) : error{};
  if (!why)
    why = save(add);
  if (!why && !entry_of(**name)->is_ready())
    why = make_ready(**name);
  const auto found = why ? expected<target_database>{why} : cluster_->open(**name);
  if (!found)
    return found.error();
  claimed_[source] = *found;
  return claim(source);
}

error import_run::release() {
  if (auto why = save([](ImportRecord& x) {
        x.set_stage(ImportRecord::RELEASING);
        x.set_run(run_after(x));
      }))
    return why;
  const auto databases = record_.databases();
  auto writer
    = batch_writer{cluster_->sender(), record_.run(), [this] { return pulse(); }};
  auto position = std::uint64_t{0};
  for (const auto& each : databases) {
    const auto into = cluster_->open(name_of(each));
    if (!into)
      return into.error();
    const auto release_all = [&](const std::vector<std::string>& keys) {
      for (const auto& key : keys)
        if (
          auto why = writer.add(
            *into, {into->slot_of(key), router::redis::release_command(key)}, ++position))
          return why;
      return writer.flush();
    };
    if (auto why = cluster_->scan(into->name, release_all))
      return why;
  }
  for (const auto& each : databases)
    if (auto why = cluster_->set_followed(name_of(each), false))
      return why;
  return save([](ImportRecord& x) { x.set_stage(ImportRecord::DONE); });
}

} // namespace troupe::apps::redis
