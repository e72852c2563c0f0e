/// Reads the tables [maps.NAME] of the routes file.
#pragma once

#include "actors/toml/reader.hpp"
#include "router/front/routes/rules.hpp"

#include <cstddef>
#include <string_view>

namespace troupe::router::front {

void read_maps(const toml_entry& all, rules& to);

/// Rejects `x`, the table of a route, if a template of the route or of its limits reads a map that
/// `rules` lack. Sets `mapped_templates`.
void link_maps(front::route& route, const toml_entry& x, const front::rules& rules);

/// How many bytes at the start of an exact key are a part of a URL before its query, and are
/// therefore percent-decoded. 0 unless `subject` has {path}, and otherwise only parts of a URL.
[[nodiscard]] std::size_t
path_bytes_in_key(std::string_view subject, std::string_view key);

} // namespace troupe::router::front
