/// Fetches a page (an HTTP response) from the origin server after a miss in the load balancer's
/// cache, for all requests that wait for it (its *flight*). Acts as the origin's client
/// (`downstream`). Buffers a response that may be shared, even if the request that began the fetch
/// has left. Streams any other response to that request alone. Runs on one event loop.
#pragma once

#include "router/front/cache/shared_cache_io.hpp"
#include "router/front/routes/request_info.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/steady_timer.hpp>

namespace troupe::router::front {

class cache_exchange;

class cache_fetch final : public downstream,
                          public std::enable_shared_from_this<cache_fetch> {
public:
  /// Prepares a fetch; call `start` next. Revalidates the page of `found`, if any. `cache` owns the
  /// fetch until it ends. `has_waited` extends the deadline; `keeps_range` forwards a Range header.
  [[nodiscard]] static std::shared_ptr<cache_fetch> make(
    loop_cache& cache, const cache_client& client, const page_store::finding& found,
    bool has_waited, bool keeps_range);

  cache_fetch(
    loop_cache& cache, const cache_client& client, flight_ptr flight, page_ptr old);
  ~cache_fetch();

  /// Sends the request. `first`, unless null, gets the response and may be destroyed in this call.
  void start(cache_exchange* first);
  void lose_client();  ///< Reports that `first` no longer wants the response.
  void output_moved(); ///< Resumes streaming after the client has taken output.

  void send(const response_part& x) override;
  [[nodiscard]] std::size_t unsent_bytes() const override;
  void skip_body() override {}
  void resume() override {}
  void upgrade() override {}
  void finish() override;
  void abort() override;
  [[nodiscard]] std::string_view address() const override { return address_; }
  [[nodiscard]] bool is_encrypted() const override { return is_encrypted_; }
  [[nodiscard]] const request& about() const override { return about_; }
  [[nodiscard]] front::report& report() override { return report_; }
  void refuse(unsigned status) override;
  [[nodiscard]] bool replaces(const response_head& x) override;
  void replace() override;
  void add_sticky_cookie(std::string_view line, std::string&) override { cookie_ = line; }

private:
  void watch(duration time);
  [[nodiscard]] bool make_room(std::size_t bytes);
  [[nodiscard]] std::size_t page_bytes_max() const;
  void take_range(std::string_view fields);
  void take_status(unsigned status);
  void take_head(const response_start& head);
  void collect(std::string_view data, bool last);
  void store();
  void relay(const response_start& head);
  void end_flight(const fetch_result& x);
  void fail(unsigned status);
  [[nodiscard]] cache_client* take_client();
  void end();

  loop_cache& cache_;
  flight_ptr flight_; // Until the waiters have been told.
  page_ptr old_;
  cache_exchange* first_ = nullptr;

  request about_;
  front::report report_{about_};
  kept_head head_;
  std::string address_;
  bool is_encrypted_;
  std::vector<std::string> labels_; // The page's labels that come from the request.
  time_point asked_;

  std::optional<cached_page> page_; // While it is collected.
  std::string first_fields_;        // As they came, in case the body is too large.
  std::shared_ptr<page_body> body_; // That of `page_`, unless it is validated.
  // What arrives while the client gets what was collected.
  std::optional<std::string> held_;
  std::string cookie_;
  bool has_range_ = false;
  bool may_be_cut_ = false;
  bool is_complete_ = false;
  bool is_validated_ = false;
  bool relays_ = false;
  bool has_ended_ = false;
  boost::asio::steady_timer timer_;

  std::unique_ptr<http_exchange> origin_; // Last, because it uses the others.
};

} // namespace troupe::router::front
