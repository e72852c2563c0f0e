/// Answers one request from the cache: at once, after its own fetch, or after that of another
/// request. Or lets the origin answer. Runs on one loop.
#pragma once

#include "router/front/cache/loop_cache_io.hpp"
#include "router/front/cache/policy.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace troupe::router {

/// Source: RFC 9211.
[[nodiscard]] std::string cache_status_line(std::string_view parameters);

class cache_exchange final : public http_exchange {
public:
  /// @pre the references outlive it.
  cache_exchange(loop_cache& cache, cache_client& client, const cache_wish& wish);
  ~cache_exchange() override;

  void receive(std::string_view payload, bool last) override;
  [[nodiscard]] bool wants_body() const override { return true; }
  void output_moved() override;
  void client_ended() override { client_.abort(); }

  // For its fetch. Both may destroy the exchange.

  void send_fetched(const page_ptr& page, bool is_validated, std::string_view cookie);

  /// Sends a stale page instead of an error. Returns false if there is none.
  [[nodiscard]] bool send_stale();

  /// The fetch passes a response to the client, so the deadline for waiting is over.
  void stop_waiting();
  [[nodiscard]] cache_client& client() const { return client_; }

private:
  struct wait;

  [[nodiscard]] const request_head& head() const { return *client_.walk().facts().head; }
  [[nodiscard]] const cache_rule& rule() const { return *client_.walk().route()->cache; }
  [[nodiscard]] bool make_key();
  [[nodiscard]] page_store::query query(time_point now) const;
  [[nodiscard]] page_waiter waiter();
  void leave_fetch();

  // These may destroy the exchange, so each call is the last action.
  void look(time_point now);
  void woken(fetch_end how, const page_ptr& page);
  void waited_too_long();
  void pass(std::string_view why);
  void send_page(
    const page_ptr& page, time_point now, std::string_view status,
    std::string_view cookie = {});
  void send_rest();

  loop_cache& cache_;
  cache_client& client_;
  cache_wish wish_;
  std::shared_ptr<wait> wait_;       // Others have weak pointers.
  std::weak_ptr<cache_fetch> fetch_; // Its own.
  page_ptr page_;                    // While it is sent in parts.
  std::string_view rest_;
};

} // namespace troupe::router
