/// The messages by which a replica downloads a snapshot (*copy*) of the database of another replica
/// (the *source*), like Raft's InstallSnapshot.
///
/// The receiver asks for each piece, and repeats the request if no answer comes. So
/// it alone decides how fast the copy is sent, and the source remembers only which copies it
/// has made. Any message may be lost, late or duplicated.
///
/// Database identity, name and size identify a file that never changes (`store_copy`). So
/// after a crash or with another copy, the receiver keeps the files that it has.
#pragma once

#include "storage/model/position.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::storage {

/// Larger pieces would delay the records that use the same connection.
inline constexpr std::size_t copy_piece_bytes = std::size_t{256} << 10;

/// Asks the source to make the copy, unless it exists already. Answered with `copy_list`.
struct copy_wanted {
  friend bool operator==(const copy_wanted&, const copy_wanted&) = default;
};

/// Asks for a chunk of a file. Answered with `copy_piece`.
struct piece_wanted {
  std::uint32_t file = 0; ///< Index in `copy_list::files`.
  std::uint64_t offset = 0;

  friend bool operator==(const piece_wanted&, const piece_wanted&) = default;
};

/// Tells the source that it may delete the copy.
struct copy_done {
  friend bool operator==(const copy_done&, const copy_done&) = default;
};

/// A request from the receiver to the source, which replies with a `copy_answer`.
struct copy_query {
  shard_id shard;
  std::uint64_t copy = 0; ///< Chosen by the receiver; another one for each copy.
  std::variant<copy_wanted, piece_wanted, copy_done> what;

  friend bool operator==(const copy_query&, const copy_query&) = default;
};

struct copied_file {
  std::string name;
  std::uint64_t bytes = 0;

  friend bool operator==(const copied_file&, const copied_file&) = default;
};

/// Whether two files of the same database are equal if they have the same name and size.
[[nodiscard]] inline bool never_changes(std::string_view name) {
  return name.ends_with(".sst");
}

/// The manifest of a copy.
struct copy_list {
  std::string database; ///< Identifies the source's database.
  position at;          ///< The copy has everything that was applied up to here.
  epoch of_source;      ///< The source's Raft term after it has made the copy.
  std::vector<copied_file> files;

  friend bool operator==(const copy_list&, const copy_list&) = default;
};

/// A chunk of a file. It has `copy_piece_bytes` bytes; fewer only at the end of the file.
struct copy_piece {
  std::uint32_t file = 0;
  std::uint64_t offset = 0;
  std::string bytes;

  friend bool operator==(const copy_piece&, const copy_piece&) = default;
};

/// The copy does not exist any more. The receiver can ask for another one.
struct copy_gone {
  friend bool operator==(const copy_gone&, const copy_gone&) = default;
};

struct copy_refused {
  std::string why;

  friend bool operator==(const copy_refused&, const copy_refused&) = default;
};

struct copy_answer {
  shard_id shard;
  std::uint64_t copy = 0;
  std::variant<copy_list, copy_piece, copy_gone, copy_refused> what;

  friend bool operator==(const copy_answer&, const copy_answer&) = default;
};

/// How far a receiver is.
struct copy_progress {
  std::uint64_t done_bytes = 0;
  std::uint64_t total_bytes = 0; ///< 0: unknown.

  friend bool operator==(const copy_progress&, const copy_progress&) = default;
};

} // namespace troupe::storage
