/// The commands and replies of the catalog: the cluster's metadata store, a small versioned map
/// from keys to bytes in shard 0. `catalog_wire.hpp` converts commands to requests for that shard.
///
/// An entry's version is the LSN (log index) of the record that wrote it. So versions ascend over
/// all keys and are never reused. A put or delete can expect a version (compare-and-swap).
///
/// There is no watch command. Committed changes appear in the registry (the directory gossiped to
/// all nodes), with the kind config and the owner "catalog" (`feed.hpp`). A subscriber first gets
/// the present state, with each entry's version. Source: docs/internals/decisions/0003.
#pragma once

#include "storage/model/evaluator.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace troupe::storage {

struct is_anything {}; ///< Makes a put unconditional.

/// Writes an entry, if the present one is as expected.
struct catalog_put {
  std::string key; ///< 1 to 256 printable ASCII characters, no space.
  std::string value;
  std::variant<is_anything, is_absent, has_version> expected;
};

/// Deletes an entry, if it has the expected version.
struct catalog_delete {
  std::string key;
  std::optional<std::uint64_t> expected; ///< None: any version.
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

/// One value in the history of a key.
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
