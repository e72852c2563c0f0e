/// The commands and replies of the catalog, a small versioned map from keys to bytes.
///
/// The version of an entry is the LSN of the record that wrote it. So versions ascend
/// over all keys, and none is used twice. A put or delete can state which version it
/// expects to replace, which makes it safe to read, change and write an entry.
///
/// There is no command to watch entries. Committed changes are published through the
/// registry, as entries of kind config with the owner "catalog" (`feed.hpp`). A
/// subscriber first receives the present state, with the version of each entry.
///
/// `catalog_wire.hpp` converts commands to requests for shard 0. Source:
/// docs/internals/decisions/0003.
#pragma once

#include "storage/model/evaluator.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace troupe::storage {

struct is_anything {};

/// Writes an entry, if the present one is as expected.
struct catalog_put {
  std::string key; ///< 1 to 256 printable ASCII characters, no space.
  std::string value;
  std::variant<is_anything, is_absent, has_version> expected;
};

/// Deletes an entry, if it has the expected version.
struct catalog_delete {
  std::string key;
  std::optional<std::uint64_t> expected;
};

struct catalog_get {
  std::string key;
};

/// Lists the entries whose keys begin with `prefix`, in order, beginning at `from`.
struct catalog_list {
  std::string prefix;
  std::string from;        ///< To continue: the last key of the previous list, and "!".
  std::uint32_t limit = 0; ///< Entries; 0 is as many as fit into a reply.
};

/// Lists the values that a key has had, the newest first, including the present one. They
/// are kept after the entry is deleted.
struct catalog_history {
  std::string key;
  std::uint32_t limit = 0; ///< Values; 0 is all that are kept.
};

using catalog_command
  = std::variant<catalog_put, catalog_delete, catalog_get, catalog_list, catalog_history>;

struct catalog_entry {
  std::string key;
  std::string value;
  std::uint64_t version = 0;

  friend bool operator==(const catalog_entry&, const catalog_entry&) = default;
};

struct catalog_revision {
  std::string value;
  std::uint64_t version = 0;
  std::uint64_t replaced_at = 0; ///< LSN of the put or delete; 0 for the present value.

  friend bool operator==(const catalog_revision&, const catalog_revision&) = default;
};

enum class catalog_status : std::uint8_t {
  ok = 1,
  conflict = 2,  ///< Nothing was done: the entry is not as expected.
  not_found = 3, ///< Nothing was done: there is no such entry.
  refused = 4,   ///< Nothing was done: the command is wrong, or a limit is reached.
};

[[nodiscard]] std::string to_string(catalog_status x);

struct catalog_reply {
  catalog_status status = catalog_status::ok;
  std::uint64_t current = 0; ///< With conflict: the present version, 0 for none.
  std::string why{};         ///< With refused: the reason, as a sentence.
  std::vector<catalog_entry> entries{};    ///< One from get, several from list.
  bool more = false;                       ///< The list has reached its limit.
  std::vector<catalog_revision> history{}; ///< From history.

  friend bool operator==(const catalog_reply&, const catalog_reply&) = default;
};

} // namespace troupe::storage
