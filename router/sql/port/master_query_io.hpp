/// Lets many clients of the SQL proxy share one query to the master database. Each caller of `ask`
/// gets the answer to a query sent after its call, so never a stale one. Runs on the proxy's loop.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

namespace troupe::sql {

template <class Result>
class master_query {
public:
  using callback = std::function<void(const Result*)>; ///< Null: no master answered.

  /// Sends the query, and calls its argument once.
  using sender = std::function<void(callback)>;

  /// @pre the loop runs what is posted to it before this object ends.
  master_query(boost::asio::io_context& context, sender send)
      : context_{context}, send_{std::move(send)} {}

  void ask(callback done) {
    next_.push_back(std::move(done));
    send_soon();
  }

private:
  // After the other input that has arrived, so that those clients share the query.
  void send_soon() {
    if (!next_.empty() && !std::exchange(is_busy_, true))
      boost::asio::post(context_, [this] { send_next(); });
  }

  void send_next() {
    std::swap(present_, next_);
    send_([this](const Result* result) {
      for (const auto& done : present_)
        done(result);
      present_.clear();
      is_busy_ = false;
      send_soon();
    });
  }

  boost::asio::io_context& context_;
  sender send_;
  std::vector<callback> present_;
  std::vector<callback> next_;
  bool is_busy_ = false;
};

} // namespace troupe::sql
