/// Operators' overrides for single providers (a service on a node): no new calls, or another
/// load-balancing weight. All nodes read them from a text in the catalog (the cluster's metadata):
///
///     n1 hello.Greeter drain
///     n2 hello.Greeter weight=50
///
/// A line names a node and not a process, so it still applies after a restart.
#pragma once

#include "actors/base/error.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::registry {

enum class admin_mode : std::uint8_t {
  ready, ///< The provider gets calls as usual.
  drain, ///< It gets no new calls. Those in progress end normally.
  maint, ///< As if it had failed: calls in progress are repeated elsewhere, or fail.
};

[[nodiscard]] std::string_view to_string(admin_mode x);

struct provider_control {
  admin_mode mode = admin_mode::ready;
  std::optional<std::uint32_t> weight{}; ///< Replaces the provider's own one.

  friend bool operator==(const provider_control&, const provider_control&) = default;
};

class provider_controls {
public:
  /// The name of the entry in the catalog.
  static constexpr auto document = std::string_view{"provider"};

  static constexpr auto weight_max = std::uint32_t{1'000'000};

  /// Parses the format above, which `text` writes. Fails with ec::invalid_argument and the line.
  [[nodiscard]] static expected<provider_controls> parse(std::string_view text);

  [[nodiscard]] std::string text() const;

  /// Returns a provider's overrides, or the defaults. `service` is `group/interface:version`.
  [[nodiscard]] provider_control
  of(const std::string& node, const std::string& service) const;

  /// Replaces what is set for a provider. Defaults remove its line. Does not check `weight_max`.
  void set(const std::string& node, const std::string& service, provider_control x);

private:
  std::map<std::pair<std::string, std::string>, provider_control> all_; // Node, service.
};

} // namespace troupe::registry
