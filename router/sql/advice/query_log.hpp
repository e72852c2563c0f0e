/// Reads the statements of a MySQL general log, slow log or script for `sql check FILE`, from
/// chunks of any size. Buffers one statement and one line at most, each cut at `logged_bytes_max`.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::sql {

inline constexpr std::size_t logged_bytes_max = std::size_t{16} << 20;

struct log_entry {
  enum class kind : std::uint8_t {
    connect,  ///< A session begins. `text` is its database, or empty.
    database, ///< `text` is the current database from now on.
    quit,
    query,
    prepare,
    execute, ///< The server has filled in the parameters.
  };

  kind what = kind::query;
  std::uint64_t connection = 0;
  std::uint64_t line = 0; ///< The line in which the entry begins.
  std::string text{};
  bool is_whole = true; ///< False: `text` was truncated.

  /// Appends to `text` as much as its limit allows.
  void append(std::string_view bytes);
  bool operator==(const log_entry&) const = default;
};

using log_receiver = std::function<void(const log_entry&)>;

/// The interface of the parser for one format. `log_reader` chooses and feeds the parser.
class query_log_format : public noncopyable {
public:
  virtual ~query_log_format() = default;

  virtual void read(std::string_view bytes) = 0;
  virtual void finish() = 0;
};

/// Detects the format from the file's start. Call `read` for each chunk, and then `finish`.
class log_reader {
public:
  explicit log_reader(log_receiver to); ///< `to` gets each parsed entry.

  /// Both fail with ec::invalid_argument if the file has none of the formats.
  [[nodiscard]] error read(std::string_view bytes);
  [[nodiscard]] error finish();

  /// "general log", "slow log" or "script".
  [[nodiscard]] std::string_view format_name() const { return name_; }

private:
  [[nodiscard]] error choose_format();

  log_receiver to_;
  std::string beginning_;
  std::string_view name_;
  std::unique_ptr<query_log_format> format_;
};

} // namespace troupe::sql
