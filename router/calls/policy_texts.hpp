/// This node's copy of the call policy: three *documents* (versioned texts) with RPC routing rules
/// and settings. They come from the node's own file, from the catalog (the cluster's configuration
/// store), or from the registry, which pushes catalog changes. The registry may be behind the file
/// after a restart, and cannot say that a text does not exist. So the registry alone never
/// makes the texts known. Not thread-safe.
#pragma once

#include "registry/provider_controls.hpp"
#include "router/documents/document_commands.hpp"
#include "router/rules/call_settings.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router {

inline constexpr auto rules_document
  = catalog_document{"rules", "rules for calls", "'rules set FILE' writes them", true};
inline constexpr auto service_document = catalog_document{
  settings_changes::document, "settings of services",
  "'service set SERVICE NAME=VALUE' adds one"};
inline constexpr auto provider_document = catalog_document{
  registry::provider_controls::document, "settings of providers",
  "'help provider' says how to add one"};

class policy_texts {
public:
  enum class source : std::uint8_t { file, catalog, registry };

  struct entry {
    std::uint64_t version = 0; ///< 0: the catalog has no such text.
    std::string text;
    source from = source::file;
  };

  /// Whether `x` should replace the node's version of `document`. Check this before `put`.
  [[nodiscard]] bool accepts(std::string_view document, const entry& x) const;
  void put(const std::string& document, entry x) { all_[document] = std::move(x); }

  [[nodiscard]] const std::map<std::string, entry, std::less<>>& all() const {
    return all_;
  }

  /// Whether the node has had all texts at some time, and so may make and execute calls.
  [[nodiscard]] bool are_known() const { return are_known_; }
  /// Call it after a catalog read, once its texts are `put`, or after founding a new cluster.
  void set_known() { are_known_ = true; }

  /// The content of the file: a line with the CRC-32C of the rest, and for each document a line
  /// "NAME VERSION BYTES", its text and a line break.
  [[nodiscard]] std::string encode() const;

  /// Parses the output of `encode`, and sets `are_known`. Fails with ec::malformed.
  [[nodiscard]] static expected<policy_texts> decode(std::string_view bytes);

private:
  std::map<std::string, entry, std::less<>> all_;
  bool are_known_ = false;
};

} // namespace troupe::router
