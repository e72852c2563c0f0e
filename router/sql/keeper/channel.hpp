/// A streaming connection to a SQL server, for moving schemas between groups (a master with its
/// slaves). Waits suspend the calling fiber. Unlike a plain `server_link`, it can read an answer of
/// any size packet by packet, can let several servers work at once, and can connect to a slave.
#pragma once

#include "actors/base/address.hpp"
#include "router/sql/keeper/world.hpp"
#include "router/sql/protocol/answer.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

/// For statements whose time grows with the size of a table.
inline constexpr auto long_deadline = duration{std::chrono::hours{24}};

/// The largest row or event that a move takes.
inline constexpr std::size_t move_packet_max = std::size_t{256} << 20;

class channel : public server_link {
public:
  /// Sends a command without waiting. The previous answer must have been read.
  virtual void send(std::string_view payload, answer_kind kind) = 0;
  void send_query(std::string_view statement);

  /// Waits up to `timeout`, and returns whether the answer is complete. `receive` returns it.
  [[nodiscard]] virtual bool has_answered(duration timeout) = 0;
  /// An error of the server is in the result. After `deadline`, closes and throws ec::link_lost.
  [[nodiscard]] virtual query_result receive(duration deadline) = 0;

  /// Like `receive`, but an error of the server throws.
  query_result receive_well(duration deadline);

  /// Instead of `receive`: returns the next packet's payload, none at the end. Server errors throw.
  [[nodiscard]] virtual std::optional<std::string> next_packet(duration deadline) = 0;

  query_result execute(std::string_view statement, duration deadline) final;

  /// Gives the session the settings for a move. Names and values then arrive as the server stores
  /// them, foreign keys are ignored, and a wait for a lock lasts a second.
  void reset_settings();

  /// Takes a named server lock (GET_LOCK), and first kills the connection that holds it.
  /// `take_over` alone would wait a second before it kills.
  void seize(std::string_view lock);
};

/// Connects to a server of `group`; by default to its master. The channel calls `check_in`
/// often while it waits. It fails when the group gets another master.
using channel_opener = std::function<std::unique_ptr<channel>(
  sql::world& world, const std::string& group,
  const std::optional<actors::address>& slave, std::function<void()> check_in)>;

/// Returns a case-sensitive `column = name`; some columns of `information_schema` ignore case.
[[nodiscard]] std::string name_equals(std::string_view column, std::string_view name);

} // namespace troupe::sql
