#include "router/sql/port/transaction.hpp"

#include "router/sql/map/refusal.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

// A group that joins executes them all.
constexpr std::size_t savepoints_max = 10'000;
constexpr std::size_t settings_of_next_max = 100;
constexpr std::size_t kept_text_max = 1'024;

// Slots of one group could be written together, but the program would fail when one of them moves.
bool is_one_place(const sql_write_target& x, const sql_write_target& y) {
  return x.schema == y.schema || (!x.is_slot && !y.is_slot && x.group == y.group);
}

} // namespace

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

std::optional<sql_error>
sql_transaction::save(const std::string& name, std::string text) {
  std::erase_if(savepoints_, [&name](const savepoint& x) { return x.name == name; });
  if (savepoints_.size() >= savepoints_max || text.size() > kept_text_max)
    return sql_refusal(
      fmt::format(
        "A transaction can have {} savepoints, with short names", savepoints_max),
      "Release those that it does not need");
  savepoints_.push_back({name, std::move(text)});
  return std::nullopt;
}

void sql_transaction::release(std::string_view name) {
  savepoints_.erase(
    std::ranges::find(savepoints_, name, &savepoint::name), savepoints_.end());
}

void sql_transaction::roll_back_to(std::string_view name) {
  const auto found = std::ranges::find(savepoints_, name, &savepoint::name);
  if (found != savepoints_.end())
    savepoints_.erase(found + 1, savepoints_.end());
}

std::vector<std::string> sql_transaction::joining(bool begins) const {
  auto result = next_;
  if (has_begun() || begins)
    result.push_back(has_begun() ? begin_ : "BEGIN");
  for (const auto& x : savepoints_)
    result.push_back(x.text);
  return result;
}

std::optional<sql_error> sql_transaction::write(
  const std::vector<sql_write_target>& targets, bool allows_several) {
  if (targets.empty())
    return std::nullopt;
  const auto& first = written_.empty() ? targets.front() : written_.front();
  for (const auto& x : targets)
    if (!allows_several && !is_one_place(first, x))
      return sql_refusal(
        fmt::format(
          "This would write to both '{}' and '{}', which cannot commit as one",
          first.schema, x.schema),
        fmt::format(
          "{}, or set sql.transactions or @troupe_transactions to 'several'",
          written_.empty()
            ? "Give the statement one value of the key, in WHERE or in its rows"
            : "Write to each in a transaction of its own"));
  for (const auto& x : targets)
    if (std::ranges::count(written_, x.schema, &sql_write_target::schema) == 0)
      written_.push_back(x);
  return std::nullopt;
}

void sql_transaction::end(bool chains) {
  savepoints_.clear();
  written_.clear();
  if (chains) {
    if (begin_.empty())
      begin_ = "BEGIN";
    return;
  }
  begin_.clear();
  next_.clear();
  is_read_only_ = false;
}

sql_error sql_partly_committed(
  const std::vector<std::string>& committed, const std::vector<std::string>& failed,
  const sql_error& why) {
  return {
    1105, "08007",
    fmt::format(
      "The transaction is committed in the groups [{}], but perhaps not in [{}]. Look which "
      "of its writes have taken effect. The cause: {}",
      fmt::join(committed, ", "), fmt::join(failed, ", "), why.text)};
}

} // namespace troupe::router
