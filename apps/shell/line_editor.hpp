/// Reads the admin shell's input, with editing, history, search (Ctrl-R) and completion (Tab).
/// Only this file uses libedit. The user's ~/.editrc applies.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "apps/shell/completion.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::apps::shell {

class line_editor : public noncopyable {
public:
  /// Completes `line`, the text before the cursor.
  using completer = std::function<completion(std::string_view line)>;

  explicit line_editor(completer complete);
  ~line_editor();

  /// Returns the next line, an empty line after Ctrl-C, or nothing at the end of the input.
  [[nodiscard]] std::optional<std::string> read(std::string prompt);

  /// Adds `line` to the history, unless it equals the newest entry.
  void remember(const std::string& line);

private:
  struct parts;
  std::unique_ptr<parts> parts_;
};

} // namespace troupe::apps::shell
