/// Parses the providers (servers) and consumers (clients) that Apache Dubbo registers in ZooKeeper:
///
///     /dubbo/INTERFACE/providers/URL
///     /dubbo/INTERFACE/consumers/URL
///     /dubbo/mapping/INTERFACE         data: the applications that provide it, with commas
///     /services/APPLICATION/INSTANCE   data: JSON
///
/// Source: Dubbo's ZookeeperRegistry and MetadataServiceNameMapping.
#pragma once

#include "registry/entries.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::dubbo {

/// The URLs by which Dubbo names the znodes of providers and consumers.
struct url {
  std::string protocol;
  std::string address; ///< HOST or HOST:PORT
  std::string path{};  ///< Without its first slash.
  std::map<std::string, std::string, std::less<>> parameters{};

  /// A parameter, or an empty text.
  [[nodiscard]] std::string operator[](std::string_view name) const;

  friend bool operator==(const url&, const url&) = default;
};

/// Parses a znode's name, without user and password. All resulting texts are printable UTF-8.
[[nodiscard]] std::optional<url> url_of_znode(std::string_view name);

[[nodiscard]] std::string znode_of(const url& x); ///< The inverse of `url_of_znode`.

/// Reverses Java's URLEncoder, and replaces what is not printable.
[[nodiscard]] std::string url_decoded(std::string_view text);

/// The URL parameter that marks the registrations of troupe's own nodes.
inline constexpr auto node_parameter = "troupe.node";

struct registration { ///< One provider or consumer of a service.
  registry::service_name service;
  url where;

  [[nodiscard]] std::uint32_t weight() const; ///< For load balancing; 100 by default.
  [[nodiscard]] bool is_enabled() const;
};

struct registrations {
  static constexpr auto count_max = std::size_t{50'000};

  std::vector<registration> providers{};
  /// Providers that are registered only under /services. Their groups and versions are unknown.
  std::vector<registration> instances{};
  std::vector<registration> consumers{};
  /// Addresses that troupe's own nodes have announced. The lists above omit them.
  std::set<std::string> node_addresses{};
  std::size_t unreadable_count = 0; ///< Znodes that are not in Dubbo's format.
  bool has_more = false;            ///< The lists are truncated, such as at `count_max`.
};

/// Returns the path patterns to read, that of `providers` first. `root` is usually "dubbo".
[[nodiscard]] std::vector<std::string> registration_patterns(const std::string& root);

/// Parses the znodes (data by path) that match `registration_patterns`.
[[nodiscard]] registrations
read_registrations(const std::map<std::string_view, std::string_view>& znodes);

} // namespace troupe::dubbo
