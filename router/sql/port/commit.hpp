/// The commit of a transaction in its groups: the statements, and what their answers mean.
#pragma once

#include "router/sql/protocol/packet.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

class sql_commit {
public:
  struct step {
    std::string group;
    std::string_view text;
    bool commits_writes = false;
  };

  /// The readers prove that they still have their locks, and keep them until the writers have
  /// committed, in the given order.
  /// @param callers readers in which a function may have written. They commit after the writers.
  sql_commit(
    const std::vector<std::string>& writers, const std::vector<std::string>& readers,
    const std::vector<std::string>& callers = {});

  /// To be executed one after the other.
  [[nodiscard]] const std::vector<step>& steps() const { return steps_; }

  /// Takes the answer to a step. An error ends the commit, and the other groups must roll back.
  [[nodiscard]] std::optional<sql_error>
  take(std::size_t index, const std::optional<sql_error>& failure);

  /// After the last step: the error if perhaps only some writers have committed.
  [[nodiscard]] std::optional<sql_error> partial_failure() const;

private:
  std::vector<step> steps_;
  std::size_t writer_count_;
  std::vector<std::string> committed_;
  std::vector<std::string> failed_;
  std::string cause_;
};

} // namespace troupe::sql
