/// Reads the rows and listings that a worker has asked for, so that its turn can run again with
/// them. The reads see the changes of earlier calls that are not stored yet. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/actors/entities/active_entity.hpp"
#include "router/calls/service.hpp"
#include "router/grpc/entities/effects_wire.hpp"

#include <functional>
#include <list>
#include <set>
#include <string>

namespace troupe::router::grpc {

class turn_rows : public noncopyable {
public:
  struct source {
    service_runtime& runtime;
    const active_entity& in;
    time_point deadline;
    std::string subject; ///< Names the method in an error.
  };
  using continuation = std::function<void(const error&)>;

  /// @param loaded Gets the rows and pages. It must outlive this object.
  explicit turn_rows(code_v1::Turn& loaded) : loaded_{loaded} {}

  /// Notes what `x` needs. Fails with ec::malformed if that is too much, or nothing new.
  /// @pre `x` needs a row or a listing.
  [[nodiscard]] error ask(const code_v1::Effects& x);

  /// Notes a row that the worker has not asked for yet.
  void need(const std::string& row);

  [[nodiscard]] bool has_unread() const {
    return !unread_rows_.empty() || !unread_pages_.empty();
  }

  /// Reads some rows, or one page. `done` may run at once, and must keep this object alive.
  /// @pre `has_unread()`
  void read_next(const source& from, continuation done);

private:
  void read_rows(const source& from, continuation done);
  void read_page(const source& from, continuation done);

  code_v1::Turn& loaded_;
  std::set<std::string> needed_;
  std::list<std::string> unread_rows_; // Take no memory while they are empty.
  std::list<code_v1::Listing> unread_pages_;
};

} // namespace troupe::router::grpc
