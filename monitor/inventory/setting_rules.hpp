/// Prepares settings for display to operators: hides secrets, and finds where nodes differ. No I/O.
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

/// Returns `text` with the user and password of each URL replaced by `hidden_text`.
[[nodiscard]] std::string without_logins(std::string_view text);

/// Returns `x` with secrets hidden, safe to send elsewhere. The value becomes printable UTF-8.
[[nodiscard]] node_setting without_secrets(node_setting x);

/// Whether the setting `name` is expected to differ between nodes: names, addresses, paths, sizes.
[[nodiscard]] bool is_per_node(std::string_view name);

struct setting_value {
  std::string value;
  std::vector<std::string> nodes; ///< The nodes that have this value.

  friend bool operator==(const setting_value&, const setting_value&) = default;
};

struct compared_setting {
  node_setting own; ///< The setting on the node that the others are compared with.
  std::vector<setting_value> values{}; ///< The most common one first. Empty: all agree.

  /// Whether the nodes disagree on a setting that should be the same everywhere.
  [[nodiscard]] bool differs() const { return !values.empty() && !is_per_node(own.name); }
};

using settings_by_node = std::map<std::string, std::vector<node_setting>>;

/// Compares each setting of `node`, in order, with all nodes that have it (releases differ).
/// Appends, without a value, the `app.*` settings that only other nodes have.
/// @pre `all` contains `node`.
[[nodiscard]] std::vector<compared_setting>
compare_settings(const std::string& node, const settings_by_node& all);

} // namespace troupe::monitor
