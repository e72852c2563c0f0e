#include "router/sql/port/transaction.hpp"

#include "actors/base/text.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// A group that joins executes them all.
constexpr std::size_t savepoints_max = 10'000;
constexpr std::size_t settings_of_next_max = 100;
constexpr std::size_t kept_text_max = 1'024;

} // namespace

commit_steps::commit_steps(
  const std::vector<std::string>& writers, const std::vector<std::string>& readers,
  const std::vector<std::string>& callers)
    : writer_count_{writers.size() + callers.size()} {
  // Whatever `completion_type` says.
  constexpr auto commit = "COMMIT AND NO CHAIN NO RELEASE";
  if (writer_count_ > 0)
    for (const auto& x : readers)
      steps_.push_back({x, "SELECT 1"});
  if (writer_count_ > 1)
    for (const auto& x : callers)
      steps_.push_back({x, "SELECT 1"});
  for (const auto* groups : {&writers, &callers})
    for (const auto& x : *groups)
      steps_.push_back({x, commit, true});
  for (const auto& x : readers)
    steps_.push_back({x, commit});
}

std::optional<sql_error>
commit_steps::take(std::size_t index, const std::optional<sql_error>& failure) {
  const auto& x = steps_[index];
  if (failure && committed_.empty() && failed_.empty()) {
    if (failure->state != "08007" || (x.commits_writes && writer_count_ == 1))
      return failure;
    if (!x.commits_writes)
      return transaction_lost(fmt::format("in the group '{}'", x.group));
  }
  // A writer may have committed. So the others must, and the loss of a reader is harmless.
  if (!x.commits_writes)
    return std::nullopt;
  if (failure && failed_.empty())
    cause_ = failure->text;
  (failure ? failed_ : committed_).push_back(x.group);
  return std::nullopt;
}

std::optional<sql_error> commit_steps::partial_failure() const {
  if (failed_.empty())
    return std::nullopt;
  return sql_error{
    1105, "08007",
    fmt::format(
      "The transaction is committed in the groups [{}], but perhaps not in [{}]. Look which "
      "of its writes have taken effect. The cause: {}",
      fmt::join(committed_, ", "), fmt::join(failed_, ", "), cause_)};
}

void sql_transaction::begin(std::string text, bool is_read_only) {
  begin_ = std::move(text);
  is_read_only_ = is_read_only;
}

std::optional<sql_error> sql_transaction::set_next(std::string text) {
  std::erase(next_, text);
  if (next_.size() >= settings_of_next_max || text.size() > kept_text_max)
    return sql_refusal(
      "SET TRANSACTION has too long a text, or too many before it",
      "Send it once, without comments");
  next_.push_back(std::move(text));
  return std::nullopt;
}

std::optional<sql_error> sql_transaction::save(const std::string& name) {
  std::erase(savepoints_, name);
  if (savepoints_.size() >= savepoints_max || name.size() > kept_text_max)
    return sql_refusal(
      fmt::format(
        "A transaction can have {} savepoints, with short names", savepoints_max),
      "Release those that it does not need");
  savepoints_.push_back(name);
  return std::nullopt;
}

void sql_transaction::release(std::string_view name) {
  savepoints_.erase(std::ranges::find(savepoints_, name), savepoints_.end());
}

void sql_transaction::roll_back_to(std::string_view name) {
  const auto found = std::ranges::find(savepoints_, name);
  if (found != savepoints_.end())
    savepoints_.erase(found + 1, savepoints_.end());
}

std::vector<std::string> sql_transaction::joining(bool begins) const {
  auto result = next_;
  if (has_begun() || begins)
    result.push_back(has_begun() ? begin_ : "BEGIN");
  for (const auto& x : savepoints_)
    result.push_back("SAVEPOINT " + quoted_name(x));
  return result;
}

void sql_transaction::join(
  const std::string& group, std::uint64_t number,
  const std::shared_ptr<const sharding_map>& map, const sql::settings& settings) {
  auto& x = parts_[group];
  if (x.number != 0)
    return;
  x.number = number;
  x.map = map;
  ++joined_count_;
  lacks_gap_locks_ = !locks_gaps(settings);
  locks_reads_ = locks_reads(settings);
}

std::optional<sql_error>
sql_transaction::check(std::span<const sql_access> all, bool allows_several) const {
  using kind = sql_access::kind;
  if (
    all.empty()
    || (all.front().what == kind::read && (!allows_several || locked_count_ < 2))
    || (all.size() == 1 && parts_.size() == parts_.count(all.front().group)))
    return std::nullopt;
  auto after = sql_transaction{};
  after.parts_ = parts_;
  after.locked_count_ = locked_count_;
  for (const auto& x : all)
    after.note(x);
  if (allows_several)
    return after.check_guards();
  const auto refusal = [](const std::string& reason) {
    return sql_refusal(
      reason, "Use a statement and a transaction for each, or set sql.transactions or "
              "@troupe_transactions to 'several'");
  };
  const part* written = nullptr;
  for (const auto& [group, x] : after.parts_) {
    if (x.is_written() && written != nullptr)
      return refusal(fmt::format(
        "This would write to both '{}' and '{}', whose groups cannot commit as one",
        written->written, x.written));
    if (x.is_written())
      written = &x;
    else if (
      x.has(kind::copy) && (x.has_locking_reads() || x.has(kind::serializable_read)))
      return refusal(fmt::format(
        "The locks in the group '{}' would end before the write to a global table is committed",
        group));
  }
  return std::nullopt;
}

void sql_transaction::note(const sql_access& x) {
  using kind = sql_access::kind;
  if (x.what == kind::read && locked_count_ == 0)
    return;
  auto& at = parts_[std::string{x.group}];
  at.accesses |= 1U << static_cast<int>(x.what);
  if (x.what != kind::read && at.lock_rank == 0)
    at.lock_rank = ++locked_count_;
  if (x.what == kind::lock)
    at.locked.emplace(x.schema);
  const auto is_locked = at.locked.contains(x.schema);
  // A client with a lower isolation level may run the same reads without locks. It then depends
  // on the order in which this transaction commits.
  if (x.what == kind::read || (x.what == kind::serializable_read && !is_locked)) {
    for (const auto& [group, other] : parts_) {
      if (group == x.group)
        continue;
      at.is_guarded = at.is_guarded || other.locks_at_any_level();
      if (!is_locked && !other.locked.empty())
        at.guards.insert(group);
    }
  }
  if (x.what == kind::write || x.what == kind::original)
    at.written = x.schema;
  if (x.what == kind::original)
    with_copies_.emplace(x.schema);
}

/// A group comes after those whose writes its locks may protect.
std::vector<std::string> sql_transaction::commit_order() const {
  auto result = std::vector<std::string>{};
  result.reserve(parts_.size());
  for (const auto& x : parts_)
    result.push_back(x.first);
  std::ranges::sort(result, {}, [this](const std::string& group) {
    const auto& x = part_in(group);
    const auto guarded = std::ranges::count_if(parts_, [&group](const auto& other) {
      return other.second.is_written() && other.second.guards.contains(group);
    });
    return std::tuple{
      x.has(sql_access::kind::original), guarded, !x.is_guarded, x.has_locking_reads(),
      locked_count_ - x.lock_rank};
  });
  return result;
}

std::optional<sql_error> sql_transaction::check_guards() const {
  auto committed = std::set<std::string>{};
  for (const auto& group : commit_order()) {
    const auto& x = part_in(group);
    // If all clients use SERIALIZABLE, each order is right, so their programs must keep working.
    const auto needs_guards
      = x.is_written() && !x.has(sql_access::kind::serializable_read);
    for (const auto& guard : x.guards)
      if (needs_guards && committed.contains(guard))
        return sql_refusal(
          fmt::format(
            "The locks in the group '{}' would end before '{}' commits, which was read under them",
            guard, group),
          "Use FOR UPDATE or LOCK IN SHARE MODE in those reads, too");
    if (x.is_written() || x.has(sql_access::kind::copy))
      committed.insert(group);
  }
  return std::nullopt;
}

commit_steps sql_transaction::commit() const {
  using kind = sql_access::kind;
  auto writers = std::vector<std::string>{};
  auto readers = std::vector<std::string>{};
  auto callers = std::vector<std::string>{};
  for (const auto& group : commit_order()) {
    const auto& x = part_in(group);
    auto& unwritten = x.has(kind::call) ? callers : readers;
    if (x.number != 0)
      (x.is_written() || x.has(kind::copy) ? writers : unwritten).push_back(group);
  }
  return {writers, readers, callers};
}

void sql_transaction::forget_accesses() {
  parts_.clear();
  with_copies_.clear();
  joined_count_ = locked_count_ = 0;
}

void sql_transaction::end(bool chains) {
  savepoints_.clear();
  forget_accesses();
  if (chains) {
    if (begin_.empty())
      begin_ = "BEGIN";
    return;
  }
  begin_.clear();
  next_.clear();
  is_read_only_ = locks_reads_ = lacks_gap_locks_ = false;
}

bool sql_transaction::is_newer_than_snapshot(
  std::string_view schema, std::string_view group) const {
  const auto& map = part_in(group).map;
  const auto former = map ? map->group_of(schema) : group;
  return !former.empty() && former != group;
}

/// A text in lower case that names the isolation level.
std::string sql_transaction::level(const sql::settings& settings) const {
  // MariaDB 11 has both names, and reports the one that was assigned.
  auto result = lower_case(settings.get("tx_isolation"))
                + lower_case(settings.get("transaction_isolation"));
  for (const auto& x : next_)
    if (auto text = lower_case(x); has_substring(text, "isolation"))
      result = std::move(text);
  return result;
}

bool sql_transaction::locks_reads(const sql::settings& settings) const {
  // A level that is given as a number or as DEFAULT has no name.
  const auto text = level(settings);
  return locks_reads_ || has_substring(text, "serializable")
         || (!text.empty() && !has_substring(text, "read"));
}

bool sql_transaction::locks_gaps(const sql::settings& settings) const {
  const auto has
    = [text = level(settings)](const char* word) { return has_substring(text, word); };
  return !lacks_gap_locks_ && !has("committed")
         && (has("repeatable") || has("serializable"));
}

const sql_transaction::part& sql_transaction::part_in(std::string_view group) const {
  static const auto none = part{};
  const auto found = parts_.find(group);
  return found == parts_.end() ? none : found->second;
}

} // namespace troupe::sql
