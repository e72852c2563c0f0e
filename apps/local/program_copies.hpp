/// Copies of the programs that nodes run, in DIR/programs, so that a rollback does not depend
/// on a path that a rebuild has replaced.
///
/// They are no hard links, because a linker or `cp` may write into the file once no process
/// runs it.
#pragma once

#include "actors/base/error.hpp"
#include "apps/local/options.hpp"

#include <string>

#include <sys/types.h>

namespace troupe::apps {

class program_copies {
public:
  explicit program_copies(const std::string& cluster_directory)
      : folder_{cluster_directory + "/programs"} {}

  /// Returns the path of a copy of `source`, which keeps its name. Programs with equal bytes
  /// share one copy. Fails with ec::system.
  [[nodiscard]] expected<std::string>
  keep(const std::string& source, const std::string& name) const;

  /// Deletes the copies that no node starts with.
  void drop_unused(const cluster_options& options) const;

private:
  std::string folder_;
};

/// A path from which the program of a process can be read, also if its file was replaced.
[[nodiscard]] std::string executable_of(pid_t process);

/// False if one of the files cannot be read.
[[nodiscard]] bool has_same_bytes(const std::string& one, const std::string& other);

/// Whether the file starts another program, by its first line.
[[nodiscard]] bool is_script(const std::string& path);

} // namespace troupe::apps
