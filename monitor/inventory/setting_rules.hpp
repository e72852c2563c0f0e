/// Hides the secrets in settings, and compares the settings of nodes. Does no I/O.
///
/// The rules go by the names of settings, so that they also cover those of other versions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::monitor {

inline constexpr auto hidden_text = std::string_view{"(hidden)"};

struct node_setting {
  std::string name; ///< section.name, or app.APP.name
  std::string value;
  std::string default_value{};
  /// 16 bits of a checksum of a value that is hidden: enough to see that nodes differ, and too
  /// few to confirm a guess.
  std::optional<std::uint32_t> mark{};
};

/// `text` with the user and password of each URL replaced.
[[nodiscard]] std::string without_logins(std::string_view text);

/// `x` as it may leave its node. Its value is printable UTF-8.
[[nodiscard]] node_setting without_secrets(node_setting x);

/// Whether nodes differ in it on purpose: names, addresses, paths and sizes of the machine.
[[nodiscard]] bool is_per_node(std::string_view name);

struct setting_value {
  std::string value;
  std::vector<std::string> nodes;

  friend bool operator==(const setting_value&, const setting_value&) = default;
};

struct compared_setting {
  node_setting own;
  std::vector<setting_value> values{}; ///< The most common one first. Empty: all agree.

  [[nodiscard]] bool differs() const { return !values.empty() && !is_per_node(own.name); }
};

using settings_by_node = std::map<std::string, std::vector<node_setting>>;

/// Returns the settings of `node` in their order. A node of another version is not compared in a
/// setting that it lacks. A setting of an app that only others have is added without a value.
/// @pre `all` contains `node`.
[[nodiscard]] std::vector<compared_setting>
compare_settings(const std::string& node, const settings_by_node& all);

} // namespace troupe::monitor
