/// The order of the requests that wait until a server has room, on all threads of a front.
///
/// When there may be room, a *round* begins: each request for which a server has room gets a
/// turn, the oldest first. A request may still find no server in its turn, because that one has
/// failed it before. It keeps its place then.
///
/// Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>

namespace troupe::router::front {

class waiting_request {
public:
  waiting_request() = default;
  waiting_request(const waiting_request&) = delete;
  waiting_request& operator=(const waiting_request&) = delete;

  /// Asks for a server again. Returns false if there is still none.
  virtual bool try_again() = 0;

  /// It has waited for too long.
  virtual void give_up() = 0;

protected:
  ~waiting_request() = default;
};

class waiting_requests {
public:
  struct turn {
    std::uint64_t ticket = 0;
    std::size_t thread = 0;
  };

  /// Returns the ticket of a new request of this thread. Tickets grow.
  /// `bound` is the server that a cookie binds it to.
  [[nodiscard]] std::uint64_t
  add(std::size_t thread, std::optional<std::size_t> bound = {});
  void remove(std::uint64_t ticket) { all_.erase(ticket); }
  [[nodiscard]] std::size_t size() const { return all_.size(); }

  /// Returns true if the caller must now call `next_turn` until that returns none. A round that
  /// is under way is repeated instead.
  [[nodiscard]] bool begin_round();

  [[nodiscard]] bool is_in_round() const { return is_in_round_; }

  /// Whether a request that is bound to this server, or to none, could have one now.
  using room_check = std::function<bool(std::optional<std::size_t> bound)>;

  /// Returns none at the end of the round.
  [[nodiscard]] std::optional<turn> next_turn(const room_check& has_room);

private:
  struct entry {
    std::size_t thread = 0;
    std::optional<std::size_t> bound;
  };

  std::map<std::uint64_t, entry> all_; // By ticket.
  std::uint64_t last_ticket_ = 0;
  std::uint64_t last_turn_ = 0; // Its ticket.
  bool is_in_round_ = false;
  bool repeats_round_ = false;
};

} // namespace troupe::router::front
