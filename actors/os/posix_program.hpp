/// Runs external programs and exchanges data with them. All functions block, except `launch`.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors {

struct program_start {
  std::vector<std::string> command; ///< The program and its arguments.
  std::string folder{};             ///< Its working directory. Empty: the present one.
  std::int64_t user = -1;           ///< The uid to run as. -1: the present one.
  std::int64_t group = -1;          ///< The gid to run as. -1: the present one.

  // The file descriptors that become its stdin, stdout and stderr. -1: /dev/null.
  int input = -1;
  int output = -1;
  int errors = -1;

  /// Detaches the program: it outlives this process, and is not its child.
  bool is_independent = false;
};

/// Starts a program. Returns its process id, or 0 if it is independent. Fails with ec::system.
/// Searches PATH; a missing program is reported only by `await_program`, which also reaps the
/// child.
[[nodiscard]] expected<int> launch(const program_start& x);

/// Waits until the child `process` exits, and kills it at the deadline. Fails unless the exit code
/// is 0. The error text is read from the descriptor `errors`, the child's stderr. It must be a
/// file, such as a `memory_descriptor`, or -1. The codes are ec::deadline_exceeded and ec::system.
[[nodiscard]] error await_program(int process, int errors, duration deadline);

/// Runs a program with `input` as stdin, and returns its stdout. Fails as `await_program` does.
[[nodiscard]] expected<std::string>
run_program(program_start x, std::string_view input, duration deadline);

/// Reads `bytes_max` bytes from a pipe, or fewer at its end. Fails with
/// ec::deadline_exceeded if the program writes nothing for `silence_max`.
[[nodiscard]] expected<std::string>
read_from_program(int pipe, std::size_t bytes_max, duration silence_max);

/// Writes to a pipe, which it makes non-blocking. Fails with ec::deadline_exceeded if the
/// program reads nothing for `silence_max`, and with ec::system if it has closed the pipe.
[[nodiscard]] error
write_to_program(int pipe, std::string_view bytes, duration silence_max);

/// Owns an anonymous in-memory file (memfd), for use as a program's stdin, stdout or stderr.
class memory_descriptor : public noncopyable {
public:
  explicit memory_descriptor(std::string_view content = {});
  ~memory_descriptor();
  [[nodiscard]] int get() const { return descriptor_; }
  [[nodiscard]] std::string content() const;

private:
  int descriptor_;
};

} // namespace troupe::actors
