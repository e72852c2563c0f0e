/// Parses nginx configuration files into a tree of directives, to import them as proxy routes.
/// Source: ngx_conf_read_token in nginx's src/core/ngx_conf_file.c.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front::nginx {

struct directive {
  std::string name{};
  std::vector<std::string> arguments{};
  std::string file{};
  std::size_t line = 0;

  /// A serial number in reading order. A file that is included twice has the same numbers again.
  std::size_t number = 0;

  bool is_block = false;

  /// Each `include` is followed by the directives of its files.
  std::vector<std::unique_ptr<directive>> children{};
  const directive* parent = nullptr;

  std::string problem{};      ///< Why an `include` could not be followed.
  bool finds_nothing = false; ///< Whether no file fits the pattern of an `include`.

  /// Set by the pass `survey` if context and argument count are right. Lookups skip invalid ones.
  bool is_valid = false;

  /// An index of `children`. `own` fills it.
  mutable std::multimap<std::string, const directive*, std::less<>> by_name{};

  [[nodiscard]] std::string place() const; ///< "file:line"

  /// Returns the direct children named `wanted`.
  [[nodiscard]] std::vector<const directive*> own(std::string_view wanted) const;

  /// The directives named `wanted` in the innermost block that has any, beginning with this one.
  [[nodiscard]] std::vector<const directive*> inherited(std::string_view wanted) const;
};

/// The import's only access to files.
struct file_source {
  std::function<expected<std::string>(const std::string& path)> read;

  /// The paths that fit a pattern of glob(7), in ascending order. Fails if a folder exists but
  /// cannot be listed.
  std::function<expected<std::vector<std::string>>(const std::string& pattern)> find;
};

struct configuration {
  /// The top block. Its name is "main", or "http" if the file is a fragment of an `http` block.
  std::unique_ptr<directive> root;
  std::string folder; ///< Relative paths of includes, keys and passwords begin here.
};

/// `text` is the content of the file `path`, or the output of `nginx -T`. Fails with
/// ec::invalid_config, naming file and line, where nginx could not read the text either.
[[nodiscard]] expected<configuration>
parse(std::string_view text, const std::string& path, const file_source& files);

} // namespace troupe::router::front::nginx
