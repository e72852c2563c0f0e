/// Normalizes and encodes the paths of URLs for the load balancer. Backend servers read some paths
/// in different ways, and no spelling may bypass the checks of a route.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

struct path_form {
  std::string_view text; ///< The normalized path. Empty if invalid or above the root.
  bool went_up = false;  ///< It had a `..`, which servers may resolve in another way.

  /// A path parameter (`;x=y`) has an encoded slash. Some servers end the parameter there. Tomcat
  /// drops parameters before it decodes, up to the next real slash.
  bool is_ambiguous = false;
};

/// Decodes `path`, merges slashes, and resolves `.` and `..`, so that a route cannot be
/// avoided by writing its path in another way. Returns a view of `path`, or of `space`.
/// Rejects `..;` and `.;`, because some servers drop what follows a semicolon.
/// @pre `path` begins with a slash.
[[nodiscard]] path_form normal_path(std::string_view path, std::string& space);

/// Strips parameters as Tomcat does: the normal /a;x=y/b is /a/b. A view of `path`, or of `space`.
[[nodiscard]] std::string_view
without_parameters(std::string_view path, std::string& space);

/// Returns all paths that servers may take the raw path `sent` for, Tomcat's first: with and
/// without parameters, and with a backslash as a slash. Empty if one is invalid. `normal` is from
/// `normal_path`. %3B begins a parameter only if the path has others, or if the server gets it
/// decoded (`is_decoded`), as on a route that changes the path.
[[nodiscard]] std::vector<std::string>
readings_of(std::string_view sent, const std::string& normal, bool is_decoded);

/// Whether a part of `path`, which is decoded, leads to the folder above. Parts of normal
/// paths can do so: what follows the prefix /a in /a../b is ../b.
[[nodiscard]] bool goes_up(std::string_view path);

/// Appends `path`, which is decoded, as a request line needs it (RFC 3986, section 3.3).
void append_encoded(std::string_view path, std::string& result);

/// Encodes only what no URL may have, such as blanks. For texts that may be encoded already.
[[nodiscard]] std::string as_target(std::string_view text);

/// Decodes the %XX escapes. Returns `text` unchanged if it cannot be decoded.
[[nodiscard]] std::string percent_decoded(std::string_view text);

} // namespace troupe::router::front
