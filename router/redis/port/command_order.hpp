/// Decides when a pipelined Redis command must wait for earlier commands of its connection.
/// A shard's master (leader) keeps the order only within a hash slot: another shard may have no
/// master, and a row of another slot may be on disk. But a client that expects a single Redis
/// relies on the order of all its commands, for example to release a lock after its writes.
/// Does no I/O. Cost: O(1). Not thread-safe; each connection owns one `command_order`.
#pragma once

#include "router/redis/commands/data_command.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace troupe::router::redis {

/// Which commands may be in flight in several slots at once. `nothing`: only reads with reads.
/// `loads`: also `order_class::load` writes with each other. `all`: any commands.
enum class overlap_mode : std::uint8_t { nothing, loads, all };

[[nodiscard]] std::string_view to_string(overlap_mode x);

enum class order_class : std::uint8_t {
  read,
  load,  ///< An unconditional SET, HSET, EXPIRE or RESTORE.
  write, ///< Any other write with a short reply.
  take,  ///< A write whose reply may have values, such as LPOP or a script.
};

[[nodiscard]] order_class order_class_of(const data_command& x);

class command_order {
public:
  /// Whether a command to the slot `in` must wait for earlier replies. If not, send it and call
  /// `began`. Call `ended` on its reply.
  [[nodiscard]] bool must_wait(order_class what, slot in, overlap_mode mode) const;

  void began(order_class what, slot in) {
    auto& x = of(what);
    x.is_mixed = x.count > 0 && (x.is_mixed || x.in != in);
    x.in = in;
    ++x.count;
  }

  void ended(order_class what) { --of(what).count; }

  /// The number of such commands in flight.
  [[nodiscard]] std::size_t count_of(order_class what) const {
    return all_[static_cast<std::size_t>(what)].count;
  }

private:
  struct under_way {
    std::size_t count = 0;
    slot in{};
    bool is_mixed = false; // They may be in several slots.
  };

  [[nodiscard]] under_way& of(order_class what) {
    return all_[static_cast<std::size_t>(what)];
  }

  std::array<under_way, 4> all_{};
};

} // namespace troupe::router::redis
