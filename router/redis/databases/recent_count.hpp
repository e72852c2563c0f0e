/// Caches the key counts of Redis databases for INFO, and queues callers while a count runs.
/// Counting takes at most a twentieth of the time, however often INFO asks. So the count of a small
/// database is nearly always new, and that of a large one is repeated seldom.
#pragma once

#include "actors/base/time.hpp"
#include "router/redis/databases/directory.hpp"

#include <chrono>
#include <functional>
#include <optional>
#include <vector>

namespace troupe::router::redis {

class recent_count {
public:
  using receiver = std::function<void(const database_sizes&)>;

  static constexpr auto timeout = duration{std::chrono::milliseconds{250}};

  /// Passes the sizes to `to`: cached ones at once, or new ones within `timeout`. If it returns
  /// true, the caller must start a count, call `counted` at its end, and call `tick` after
  /// `timeout`.
  [[nodiscard]] bool ask(time_point now, receiver to);

  /// Stores the result, and answers the waiting receivers. After a failure, the former sizes stay.
  void counted(time_point now, const expected<database_sizes>& result);

  /// Answers with the former sizes if counting takes too long.
  void tick(time_point now);

private:
  void answer_all();

  database_sizes sizes_;
  std::optional<time_point> counting_since_;
  time_point next_count_at_ = time_point::min();
  std::vector<receiver> waiting_;
};

} // namespace troupe::router::redis
