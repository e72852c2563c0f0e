/// Answers one request from the load balancer's cache of responses (*pages*): at once, or after its
/// own or another request's fetch. Otherwise passes it to the origin server. Single-threaded.
#pragma once

#include "router/front/cache/policy.hpp"
#include "router/front/cache/shared_cache_io.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace troupe::router::front {

/// Returns a Cache-Status header line (RFC 9211).
[[nodiscard]] std::string cache_status_line(std::string_view parameters);

class cache_exchange final : public http_exchange {
public:
  /// `walk` is the request's routing state. `receive` starts the lookup.
  /// @pre the references outlive the exchange.
  cache_exchange(
    loop_cache& cache, cache_client& client, route_walk& walk,
    const cache_request& wanted);
  ~cache_exchange() override;

  void receive(std::string_view payload, bool last) override;
  [[nodiscard]] bool wants_body() const override { return true; }
  void output_moved() override;
  void client_ended() override { client_.abort(); }

  // `cache_fetch` calls the functions below. Those that respond may destroy the exchange.

  /// Fetches the whole page for the waiters of `flight`, after a range has proved it cacheable.
  void fetch_whole(flight_ptr flight);

  [[nodiscard]] bool wants_range() const { return wanted_.has_range; }
  void pass_range() { pass("fwd=miss; detail=range"); } ///< Bypasses the cache.

  /// Sends a fetched page. `is_validated`: the origin said 304. `cookie`: a header line, or empty.
  void send_fetched(const page_ptr& page, bool is_validated, std::string_view cookie);

  /// Sends a stale page instead of an error. Returns false if there is none.
  [[nodiscard]] bool send_stale();

  /// Announces that the fetch streams its response straight to the client. The exchange first sends
  /// `collected` (the body so far), unless it is null, and then calls the fetch's `output_moved`.
  void begin_relay(const page_body_ptr& collected);
  [[nodiscard]] cache_client& client() const { return client_; }

private:
  struct wait;

  [[nodiscard]] const request_head& head() const { return *walk_.info().head; }
  [[nodiscard]] const cache_rule& rule() const { return *walk_.route()->cache; }
  [[nodiscard]] bool make_key();
  [[nodiscard]] page_store::query query(time_point now) const;
  [[nodiscard]] page_waiter waiter();
  void set_alarm(duration after);
  [[nodiscard]] std::string_view take_piece(const page_body& body);
  void refresh(const page_store::finding& x);
  void leave_fetch();

  // These may destroy the exchange, so each call is the last action.
  void look(time_point now);
  void begin_fetch(const page_store::finding& x, bool keeps_range);
  void woken(const fetch_result& x);
  void ring();
  void pass(std::string_view why);
  void send_page(
    const page_ptr& page, time_point now, std::string_view status,
    std::string_view cookie = {});
  void send_rest();

  loop_cache& cache_;
  cache_client& client_;
  route_walk& walk_;
  cache_request wanted_;
  wait_history history_;
  bool is_queued_ = false; // The end of a fetch will wake it.
  bool is_bypassed_ = false;
  std::shared_ptr<wait> wait_;       // Others have weak pointers.
  std::weak_ptr<cache_fetch> fetch_; // The fetch that this request began.
  page_body_ptr body_;               // While it is sent in parts.
  byte_range rest_;
};

} // namespace troupe::router::front
