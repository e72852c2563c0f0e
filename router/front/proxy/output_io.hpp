/// The way of a response to its client: compresses it, and keeps what a slow client has not taken.
#pragma once

#include "router/front/proxy/spool_io.hpp"
#include "router/front/routes/route.hpp"
#include "router/http/exchange.hpp"
#include "router/http/gzip.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::front {

/// What the threads of a front share. Thread-safe.
struct resources {
  spool_space spools{};
  std::atomic<std::size_t> compressor_count = 0;
  std::atomic<std::size_t> call_bytes = 0; ///< Bodies for services.
};

class front_output {
public:
  /// @pre the references outlive it.
  front_output(http_client& client, resources& shared)
      : client_{client}, shared_{shared}, kept_{shared.spools, spool::content::response} {
  }
  front_output(const front_output&) = delete;
  front_output& operator=(const front_output&) = delete;
  ~front_output() { end_compression(); }

  struct treatment {
    const front::route* route = nullptr; ///< Null: the response stays as it is.
    const request_head* request = nullptr;
    bool may_keep
      = false; ///< Its sender is a server, which should not wait for the client.
  };

  /// Sends the first part of the response.
  void begin(response_start head, const treatment& how, std::string_view data, bool last);

  /// Does nothing after the last part.
  void send(std::string_view data, bool last);

  /// Sends what the client has room for. Returns false if the rest is lost.
  [[nodiscard]] bool send_kept();

  /// As `http_client::unsent_bytes`, but 0 while more can be kept.
  [[nodiscard]] std::size_t unsent_bytes() const;

  [[nodiscard]] bool has_kept() const { return !kept_.empty(); }
  [[nodiscard]] std::size_t memory_bytes() const { return kept_.memory_bytes(); }
  [[nodiscard]] std::uint64_t body_bytes() const { return body_bytes_; } ///< Sent so far.

private:
  [[nodiscard]] bool
  begin_compression(unsigned level, std::optional<std::uint64_t> bytes);
  void end_compression();
  [[nodiscard]] std::string_view
  compressed(std::string_view data, bool last, std::string& space);

  http_client& client_;
  resources& shared_;
  std::optional<gzip_stream> compressor_;
  spool kept_;
  std::uint64_t body_bytes_ = 0;
  bool keeps_ = false;
  bool is_complete_ = false;
};

} // namespace troupe::router::front
