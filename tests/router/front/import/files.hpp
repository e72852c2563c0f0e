/// Files of nginx in memory.
#pragma once

#include "actors/base/glob.hpp"
#include "router/front/import/syntax.hpp"

#include <map>
#include <string>
#include <vector>

namespace troupe::router::front::nginx::test {

using file_texts = std::map<std::string, std::string>;

inline file_source source_with(const file_texts& files) {
  return {
    .read = [files](const std::string& path) -> expected<std::string> {
      if (files.contains(path))
        return files.at(path);
      return fail(ec::not_found, "cannot read " + path);
    },
    .find =
      [files](const std::string& pattern) {
        auto result = std::vector<std::string>{};
        for (const auto& x : files)
          if (glob_matches(pattern, x.first))
            result.push_back(x.first);
        return result;
      }};
}

} // namespace troupe::router::front::nginx::test
