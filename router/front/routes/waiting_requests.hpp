/// Requests that wait until a server has room, in the order of their arrival.
///
/// Not thread-safe.
#pragma once

#include "actors/base/time.hpp"

#include <cstddef>
#include <functional>
#include <list>

namespace troupe::router {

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
  /// @pre `x` does not wait yet.
  void add(waiting_request& x, time_point until) { all_.push_back({&x, until}); }

  /// Call it before the request is destroyed.
  void remove(const waiting_request& x);

  [[nodiscard]] std::size_t size() const { return all_.size(); }

  /// Lets each request try again, while `has_room` says that a server has room.
  void try_again(const std::function<bool()>& has_room);

  /// Ends the waiting of requests whose time is over.
  void sweep(time_point now);

private:
  struct entry {
    waiting_request* which;
    time_point until;
  };
  std::list<entry> all_;
  std::list<entry> passed_; // Have tried again without success. Empty between calls.
};

} // namespace troupe::router
