// The plans and merges that take too long for the loop. Part of `dispatcher`.
#include "actors/net/connection_failure.hpp"
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/port/errors.hpp"

#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace troupe::sql {

// Either takes some milliseconds.
bool dispatcher::is_long_work() const {
  constexpr auto text_bytes_max = std::size_t{32} << 10;
  constexpr auto values_max = std::size_t{10'000};
  return (now_.text.size() > text_bytes_max || merged_values_ > values_max)
         && groups_.in_worker;
}

/// @pre `work` owns all that it uses, because the client may leave meanwhile.
void dispatcher::in_worker(std::function<void()> work, step then) {
  groups_.in_worker(
    std::move(work), [weak = weak_from_this(), then = std::move(then)](bool has_run) {
      const auto self = weak.lock();
      if (!self || self->client_ == nullptr)
        return;
      if (!has_run)
        self->fail(
          {1041, "HY000", "The node lacks the resources for this long statement"});
      else if (!actors::survives(then))
        self->end(nullptr);
    });
}

void dispatcher::plan_in_worker() {
  // The statements of one query share a copy.
  if (!worker_text_ || command_ != command::query)
    worker_text_ = std::make_shared<const std::string>(now_.text);
  const auto made = std::make_shared<plan>();
  const auto map = groups_.places().map();
  in_worker(
    [made, map, text = worker_text_, size = now_.text.size(), terms = context(),
     database = std::string{context().database}]() mutable {
      terms.database = database;
      *made = plan_sql(std::string_view{*text}.substr(text->size() - size), terms);
    },
    [this, made, map] {
      if (is_interrupted_ || map != groups_.places().map())
        return route();
      plan_ = std::move(*made);
      follow_plan();
    });
}

void dispatcher::merge_round() {
  struct outcome {
    std::optional<sql::merge_round> round;
    query_result rows;
  };
  const auto x = std::make_shared<outcome>();
  const auto work = [x, merge = plan_.merge] {
    x->round = merge->next();
    if (!x->round)
      x->rows = merge->answer();
  };
  const auto proceed = [this, x] {
    if (x->round)
      return read_round(*x->round);
    x->rows.warnings = static_cast<std::uint16_t>(now_.warnings.rows.size());
    last_.found_rows = plan_.merge->found_rows();
    end_reading(std::nullopt, [this, x] { answer(std::move(x->rows)); });
  };
  if (is_long_work())
    return in_worker(work, proceed);
  work();
  proceed();
}

} // namespace troupe::sql
