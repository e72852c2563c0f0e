/// The rows of a shard in a backup: entries sorted by key, as a stream of bytes cut into pieces.
///
/// An entry is `[size of key][size of value + 1][key][value]`, with sizes as varints of Protobuf. A
/// deletion has 0 as its second number. Pieces are cut at any byte, so no row is too large for them.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::storage {

/// None: a deletion.
using entry_value = std::optional<std::string_view>;

/// The two numbers before key and value.
[[nodiscard]] std::string entry_head(std::string_view key, entry_value value);

class entry_writer {
public:
  using piece_sink = std::function<error(std::string_view)>;

  entry_writer(std::size_t piece_bytes, piece_sink sink)
      : piece_bytes_{piece_bytes}, sink_{std::move(sink)} {}

  [[nodiscard]] error add(std::string_view key, entry_value value);

  /// Hands over the last piece, unless it is empty.
  [[nodiscard]] error flush();

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

private:
  std::size_t piece_bytes_;
  piece_sink sink_;
  std::string piece_;
  std::uint64_t bytes_ = 0;
};

/// Holds one piece and one entry in memory.
class entry_reader {
public:
  using piece_source = std::function<expected<std::string>(std::size_t number)>;

  entry_reader(std::size_t piece_count, piece_source source)
      : piece_count_{piece_count}, source_{std::move(source)} {}

  /// Goes to the next entry, at first to the first one.
  [[nodiscard]] error next();

  [[nodiscard]] bool has_ended() const { return has_ended_; }
  [[nodiscard]] const std::string& key() const { return key_; }
  [[nodiscard]] const std::string& value() const { return value_; }
  [[nodiscard]] bool is_deletion() const { return is_deletion_; }

private:
  [[nodiscard]] error take(std::uint64_t count, std::string& out);
  [[nodiscard]] error take_number(std::uint64_t& out);

  std::size_t piece_count_;
  piece_source source_;
  std::size_t next_piece_ = 0;
  std::string piece_;
  std::size_t offset_ = 0;
  std::string key_;
  std::string value_;
  bool is_deletion_ = false;
  bool has_ended_ = false;
};

/// The rows that layers yield together. For each key, the last layer that has an entry counts.
class merged_layers {
public:
  explicit merged_layers(std::vector<entry_reader> layers) : layers_{std::move(layers)} {}
  merged_layers(const merged_layers&) = delete;
  merged_layers& operator=(const merged_layers&) = delete;

  /// Goes to the next row, at first to the first one. Cost: O(layers).
  [[nodiscard]] error next();

  /// Null at the end.
  [[nodiscard]] const entry_reader* row() const { return row_; }

private:
  std::vector<entry_reader> layers_;
  entry_reader* row_ = nullptr;
  bool has_begun_ = false;
};

} // namespace troupe::storage
