/// A program from the PATH that runs in a process group of its own, so that Ctrl-C reaches only us.
/// It has no input, and gets SIGTERM if we die. Use it on the main thread.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <sys/types.h>

namespace troupe::apps {

class child_program : public noncopyable {
public:
  /// The program will inherit only descriptors that are open now.
  explicit child_program(std::vector<std::string> words);

  /// Starts the program. @pre An earlier start has ended.
  [[nodiscard]] error start();

  /// Sends a signal to the whole group, so also to what the program has left behind.
  void signal(int number) const;

  [[nodiscard]] bool has_ended();

  /// As a shell reports it. None until `has_ended` has returned true.
  [[nodiscard]] std::optional<int> exit_code() const { return code_; }

private:
  std::vector<std::string> words_;
  std::set<int> inherited_;
  pid_t child_ = 0;
  std::optional<int> code_;
};

} // namespace troupe::apps
