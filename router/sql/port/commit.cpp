#include "router/sql/port/commit.hpp"

#include "router/sql/protocol/failures.hpp"

#include <fmt/format.h>

namespace troupe::sql {

sql_commit::sql_commit(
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
sql_commit::take(std::size_t index, const std::optional<sql_error>& failure) {
  const auto& x = steps_[index];
  if (failure && committed_.empty() && failed_.empty()) {
    if (failure->state != "08007" || (x.commits_writes && writer_count_ == 1))
      return failure;
    if (!x.commits_writes)
      return sql_lost_transaction(fmt::format("in the group '{}'", x.group));
  }
  // A writer may have committed. So the others must, and the loss of a reader is harmless.
  if (!x.commits_writes)
    return std::nullopt;
  if (failure && failed_.empty())
    cause_ = failure->text;
  (failure ? failed_ : committed_).push_back(x.group);
  return std::nullopt;
}

std::optional<sql_error> sql_commit::partial_failure() const {
  if (failed_.empty())
    return std::nullopt;
  return sql_error{
    1105, "08007",
    fmt::format(
      "The transaction is committed in the groups [{}], but perhaps not in [{}]. Look which "
      "of its writes have taken effect. The cause: {}",
      fmt::join(committed_, ", "), fmt::join(failed_, ", "), cause_)};
}

} // namespace troupe::sql
