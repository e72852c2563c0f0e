/// Simulated connections between processes.
///
/// Each end of a connection has its own id. Each direction has its own delay, and splits
/// the written bytes into pieces. The path from one process to another can be stalled;
/// then bytes wait, as they do while TCP retransmits lost packets.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/random.hpp"
#include "actors/remote/transport.hpp"
#include "apps/lab/plan/event_queue.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

namespace troupe::test {

class byte_network {
public:
  using end_id = actors::connection_id;

  /// Callbacks for events at an end.
  struct events {
    std::function<void(end_id, const byte_buffer&)> received;
    std::function<void(end_id)> broke; ///< The last event of an end.
  };

  byte_network(lab::event_queue& queue, random_source random, events told)
      : queue_{&queue}, random_{random}, told_{std::move(told)} {}

  /// Connects two processes. The first id is the dialler's end.
  std::pair<end_id, end_id> connect(std::size_t dialler, std::size_t acceptor);

  /// Ignored if the end is closed.
  void write(end_id from, const byte_buffer& bytes);

  /// Closes the end after the written bytes were delivered. This end gets no further
  /// events.
  void close(end_id x);

  /// Breaks the connection. Bytes under way are lost.
  void reset(end_id x);

  /// Delays the bytes for this end by `length`. Does not affect the other direction.
  void hold(end_id x, duration length);

  /// Ends a process. Its peers are not told if `silent` is true.
  void vanish(std::size_t process, bool silent);

  /// Stalls can be nested. Each needs its own `resume`.
  void stall(std::size_t from, std::size_t to) { ++stalls_[{from, to}]; }
  void resume(std::size_t from, std::size_t to);
  [[nodiscard]] bool flows(std::size_t from, std::size_t to) const;

  /// Returns the open ends of a process.
  [[nodiscard]] std::vector<end_id> ends_of(std::size_t process) const;
  [[nodiscard]] end_id other(end_id x) const { return ends_.at(x).other; }
  [[nodiscard]] bool open(end_id x) const { return ends_.at(x).open; }

  duration draw_delay();

private:
  struct piece {
    time_point ready;
    byte_buffer bytes;
    bool is_end = false;
  };

  struct end {
    std::size_t owner = 0;
    end_id other;
    duration delay{}; // Delays the bytes for this end.
    time_point held_until;
    bool open = true;
    bool reset = false; // It will break soon and receives no more bytes.
    std::deque<piece> inbox;
  };

  void put(end_id to, byte_buffer bytes, bool is_end);
  void pump(end_id x);
  void break_later(end_id x);

  lab::event_queue* queue_;
  random_source random_;
  events told_;
  std::map<end_id, end> ends_;
  std::map<std::pair<std::size_t, std::size_t>, int> stalls_;
  std::uint64_t last_id_ = 0;
};

} // namespace troupe::test
