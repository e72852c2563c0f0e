/// Extracts a value, such as the user's name, from a web session stored by Java, PHP or Node.js.
/// All functions accept any bytes. They return none unless the value exists as a text or number.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

/// The value of an attribute in Java: a String or a Long in Java's serialization, or plain
/// text. Source: Java Object Serialization Specification, section 6.4.
[[nodiscard]] std::optional<std::string> java_value(std::string_view bytes);

/// A variable in a session of PHP, which is `name|value` for each. Source: PHP 8.2,
/// ext/session/session.c (serialize_handler "php") and ext/standard/var.c.
[[nodiscard]] std::optional<std::string>
php_value(std::string_view session, std::string_view name);

/// A text or a whole number in JSON. `path` has a dot between names: passport.user.
[[nodiscard]] std::optional<std::string>
json_value(std::string_view session, std::string_view path);

} // namespace troupe::router
