/// Starts, finds and ends processes on this machine. Started processes outlive the caller.
#pragma once

#include "actors/base/error.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <sys/types.h>

namespace troupe::actors {

/// A process that was alive when this object was created. A pidfd identifies the process,
/// so it is never confused with a later process of the same number.
class process {
public:
  process(const process&) = delete;
  process& operator=(const process&) = delete;
  process(process&& other) noexcept
      : number_{other.number_}, descriptor_{std::exchange(other.descriptor_, -1)} {}
  process& operator=(process&& other) noexcept {
    std::swap(number_, other.number_);
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  ~process();

  /// Returns a handle for the process id `number`, or nothing if no such process is alive.
  [[nodiscard]] static std::optional<process> open(pid_t number);

  [[nodiscard]] pid_t number() const { return number_; }

  /// Whether the process has not ended. A zombie has ended.
  [[nodiscard]] bool alive() const;

  /// Sends the signal `number`. If the process has ended already, that is not an error.
  /// Fails with ec::system when the operating system forbids it.
  [[nodiscard]] error signal(int number) const;

  /// Sends SIGKILL. Fails as `signal` does.
  [[nodiscard]] error kill() const;

  /// The arguments without the program; empty when the process has ended.
  [[nodiscard]] std::vector<std::string> arguments() const;

  /// Whether the process has the file `path` open. Also false when the process belongs to
  /// another user.
  [[nodiscard]] bool has_open(const std::string& path) const;

private:
  process(pid_t number, int descriptor) : number_{number}, descriptor_{descriptor} {}

  pid_t number_;
  int descriptor_;
};

struct process_spec {
  std::string program;                  ///< Absolute path.
  std::vector<std::string> arguments;   ///< Without the program.
  std::vector<std::string> environment; ///< NAME=value. No variable is inherited.
  std::string directory;                ///< Working directory.
  std::string output;                   ///< File to which stdout and stderr are appended.
};

/// Starts a program in its own session. The program inherits no descriptors, no terminal,
/// and no blocked or ignored signals. When this returns, `running_processes` lists the
/// process, unless it has ended. Fails with ec::not_found or ec::system.
/// @pre `arguments` is not empty: `running_processes` omits processes without arguments.
[[nodiscard]] expected<pid_t> start_detached(const process_spec& what);

struct running_process {
  pid_t number = 0;                   ///< The process id.
  std::vector<std::string> arguments; ///< Without the program.
};

/// The processes on this machine that have arguments, without zombies.
[[nodiscard]] std::vector<running_process> running_processes();

/// How the child process `number` ended ("exited with code 2"), or nothing while it runs.
/// Only the first call after the end returns a text.
[[nodiscard]] std::optional<std::string> how_ended(pid_t number);

} // namespace troupe::actors
