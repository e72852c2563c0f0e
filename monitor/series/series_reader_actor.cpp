#include "monitor/series/series_reader_actor.hpp"

#include "router/data/ask_data.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;

// Requests under way at once: more would need more memory for their replies.
constexpr auto under_way_max = std::size_t{16};

constexpr auto request_time_min = duration{1ms};

/// A query that is being answered.
class series_reading : public std::enable_shared_from_this<series_reading> {
public:
  using promise = caf::typed_response_promise<series_answer>;

  series_reading(
    series_reader_actor::pointer self, const actors::actor_context* context,
    router::data_client_actor data, read_series x, promise to)
      : self_{self}, context_{context}, data_{std::move(data)},
        deadline_{context->clock->now() + x.within}, query_{std::move(x.what)},
        to_{std::move(to)} {}

  void start() {
    ask(directory_slot(), query_.directories(), false, [this](const auto& reply) {
      const auto rows = rows_in(reply);
      if (!rows) {
        to_.deliver(rows.error());
        return;
      }
      query_.directories_read(*rows);
      read_more();
    });
  }

private:
  using stored_rows = std::vector<std::optional<storage::row>>;

  [[nodiscard]] duration time_left() const { return deadline_ - context_->clock->now(); }

  template <class Done>
  void ask(slot in, std::vector<std::string> keys, bool without_bytes, Done done) {
    auto request = router::data_read_request{};
    request.in = in;
    request.keys = std::move(keys);
    request.what = storage::row_fetch{storage::space::app, without_bytes};
    request.time_left = std::max(time_left(), request_time_min);
    router::ask_data(
      self_, data_, std::move(request),
      [keep = shared_from_this(), done](const expected<router::data_reply>& reply) {
        done(reply);
      });
  }

  static expected<stored_rows> rows_in(const expected<router::data_reply>& reply) {
    return reply ? storage::decode_rows(reply->reply)
                 : expected<stored_rows>{reply.error()};
  }

  void read_more() {
    while (under_way_ < under_way_max && time_left() > duration{}) {
      auto next = query_.next();
      if (!next)
        break;
      ++under_way_;
      auto keys = next->keys;
      const auto in = next->in;
      const auto without_bytes = next->without_bytes;
      ask(
        in, std::move(keys), without_bytes,
        [this, x = std::move(*next)](const auto& reply) {
          --under_way_;
          if (const auto rows = rows_in(reply))
            query_.rows_read(x, *rows);
          else
            silent_[query_.node_of(x)] = render(rows.error());
          read_more();
        });
    }
    if (under_way_ == 0)
      finish();
  }

  void finish() {
    auto result = series_answer{};
    for (const auto& [node, why] : silent_)
      result.problems.push_back(
        fmt::format("not all metrics of {} could be read: {}", node, why));
    if (query_.next())
      result.problems.emplace_back(
        "there was no time to read everything; ask for a shorter time or for hours");
    result.table = query_.table();
    to_.deliver(std::move(result));
  }

  series_reader_actor::pointer self_;
  const actors::actor_context* context_;
  router::data_client_actor data_;
  time_point deadline_;
  series_query query_;
  promise to_;
  std::size_t under_way_ = 0;
  std::map<std::string, std::string> silent_; // Why, by the name of the node.
};

} // namespace

series_reader_actor::behavior_type make_series_reader(
  series_reader_actor::pointer self, const actors::actor_context* context,
  const router::data_client_actor& data) {
  actors::install_defaults(self, context);
  return {[=](read_series& x) {
    auto promise = self->make_response_promise<series_answer>();
    std::make_shared<series_reading>(self, context, data, std::move(x), promise)->start();
    return promise;
  }};
}

} // namespace troupe::monitor
