/// Tab completion for the admin shell: commands, their actions (subcommands), flags and arguments.
/// The actions come from a command's help text. A line there that begins with the command's name
/// gives a syntax, up to the first two blanks: "shard lost show SHARD   shows ...". Its lower-case
/// words are actions.
#pragma once

#include "apps/shell/command.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps::shell {

struct completion {
  /// The position where the replaced text begins. It ends at the cursor.
  std::size_t begin = 0;
  /// In natural order, with quotes where necessary. All begin with the replaced text.
  std::vector<std::string> candidates;

  bool operator==(const completion&) const = default;
};

/// Asks the cluster for the names of all objects of a `kind`, such as "member". The caller needs
/// only those that begin with `typed`.
using cluster_names = std::function<std::vector<std::string>(
  std::string_view kind, std::string_view typed)>;

/// Completes `line`, the text before the cursor. Calls `names` at most once.
[[nodiscard]] completion
complete(const command_list& commands, std::string_view line, const cluster_names& names);

/// The longest common beginning of `words`. Never ends within a UTF-8 character.
[[nodiscard]] std::string common_beginning(const std::vector<std::string>& words);

} // namespace troupe::apps::shell
