/// Streams the answers (*parts*) of several slots (shards) to a client of the SQL proxy as one.
/// Renumbers the packets, and hides the slots' schema names in column definitions and errors. Keeps
/// at most one packet, and passes long rows on in chunks unless it has to convert them.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/sql/protocol/packet.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// How to rewrite one part. Everything pointed to must outlive that part.
struct relay_options {
  /// The sharded database whose name replaces the schema names of its slots. Empty: no renaming.
  std::string_view database{};

  /// The rows continue those of the part before, so the definitions are left out. If the
  /// answer has no rows, it is left out as a whole, unless it is the last part or an error.
  bool continues = false;

  /// False: the end is left out, and its warnings are added to that of the last part.
  bool is_last = true;

  bool has_more = false;  ///< The end says that the result of another statement follows.
  bool to_binary = false; ///< Rows in text become those of a prepared statement.
  /// Rename the columns, if the counts match.
  const std::vector<std::string>* names = nullptr;
  std::uint64_t insert_id = 0; ///< Replaces that of an OK which has affected rows. 0: no.

  /// Replace those bits of each status that `status_mask` has.
  std::uint16_t status = 0;
  std::uint16_t status_mask = 0;
};

class relay : public noncopyable {
public:
  relay();
  ~relay();

  /// Call it first for each command. `command` is its last packet's number; the answer counts on.
  void begin_command(std::uint8_t command = 0);

  /// Starts a part: one server's answer to a statement. It may have several results, as for CALL.
  void begin_part(const relay_options& x);

  /// Takes the next bytes of the part, and appends to `out` what the client gets.
  void read(std::string_view bytes, std::string& out);

  /// Ends the answer with an error of troupe, between two parts.
  void fail(const sql_error& why, std::string& out);

  /// The error that has ended the present part. The client has got it.
  [[nodiscard]] const std::optional<sql_error>& failure() const;

  /// Counts the rows of the present result, over all its parts.
  [[nodiscard]] std::uint64_t rows() const;

  /// Counts the warnings of the present part alone.
  [[nodiscard]] std::uint16_t warnings() const;

  /// Whether the client has got anything of the present part.
  [[nodiscard]] bool has_sent() const;

private:
  class state;
  std::unique_ptr<state> state_;
};

/// Returns a server's message with `database` in place of the schema names of its slots.
[[nodiscard]] std::string without_slots(std::string_view text, std::string_view database);

} // namespace troupe::sql
