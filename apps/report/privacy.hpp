/// Redacts possible secrets and user data from the bug report of `troupe report`. Does no I/O.
/// Free texts can quote anything, such as the error of an app with a customer's name. So these
/// functions list what is known to be harmless, and hide all else, also what later versions add.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace troupe::apps::report {

using document = nlohmann::ordered_json;

/// Returns `answer`, the JSON output of the shell command `command`, redacted.
[[nodiscard]] document harmless_answer(std::string_view command, document answer);

/// Redacts a log line (key=value or JSON), and returns it as key=value pairs. Returns none for
/// lines in neither format, unless they report a crash or a failed start.
[[nodiscard]] std::optional<std::string> harmless_line(std::string_view line);

} // namespace troupe::apps::report
