/// Translates Apache Dubbo's condition rules, tag rules and dynamic settings from YAML into
/// troupe's RPC routing rules and admin shell commands. See docs/services/dubbo.md.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::dubbo {

struct yaml_file {
  std::string path; ///< Shown in messages.
  std::string text;
};

/// Facts that the user supplies because Dubbo's files lack them.
struct import_hints {
  /// Maps each Dubbo application to the services that it provides.
  std::map<std::string, std::set<std::string>> services{};
  /// Maps the index of a Java method argument to the name of the request field that replaces it.
  std::map<std::string, std::string> fields{};
};

struct translation {
  std::string rules{}; ///< TOML that `rules set` accepts, or empty.
  std::size_t rule_count = 0;
  std::vector<std::string> commands{}; ///< Commands for the shell.
  /// "PATH:LINE: not translated: ...", or "PATH:LINE: note: ..." for what works differently.
  std::vector<std::string> remarks{};
  std::size_t omitted_count = 0; ///< Counts the "not translated" remarks.
};

/// Fails with ec::invalid_argument if a file is no YAML, is empty, or exceeds a limit.
[[nodiscard]] expected<translation>
translate(const std::vector<yaml_file>& files, const import_hints& hints = {});

} // namespace troupe::dubbo
