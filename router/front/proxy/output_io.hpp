/// The last stage of a response in the reverse proxy: compresses the response, and buffers
/// (*keeps*) it for a slow client.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/net/port_budget.hpp"
#include "router/front/routes/route.hpp"
#include "router/http/exchange.hpp"
#include "router/http/gzip.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::front {

/// The disk budget that all spools (body buffers) of a node share. Thread-safe.
struct spool_space {
  std::string folder{}; ///< For temporary files. Empty: memory only.
  std::uint64_t bytes_max = 0;
  std::function<bool()> disk_has_room{};   ///< Empty: it always has.
  actors::port_account* account = nullptr; ///< Counts file descriptors. May be null.
  std::atomic<std::uint64_t> used_bytes = 0;
};

/// A FIFO buffer for a receiver that is slower than its sender: a little in memory, and the rest in
/// an unlinked file.
/// Files are written and read on the calling thread. They are never synced, so that takes the
/// time of a copy unless the machine is short of memory.
class spool : public noncopyable {
public:
  static constexpr std::size_t memory_bytes_max = std::size_t{64} << 10;

  /// Responses get half of the space at most, and each an eighth: without a file they only slow
  /// their server down, but a request fails.
  enum class content : std::uint8_t { request, response };

  /// @pre `space` outlives it.
  spool(spool_space& space, content what) : space_{space}, what_{what} {}
  ~spool() { close(); }

  /// Appends `bytes`, even beyond the limits. The sender must stop when `is_full()`.
  void append(std::string_view bytes, bool may_use_file = true);

  /// Moves the oldest bytes to `piece`, at least one. Returns false if the file cannot be read.
  /// @pre not `empty()`.
  [[nodiscard]] bool take(std::string& piece);

  [[nodiscard]] bool empty() const { return tail_.empty() && read_ == written_; }
  [[nodiscard]] bool is_full() const { return tail_.size() >= memory_bytes_max; }
  [[nodiscard]] std::size_t memory_bytes() const { return tail_.size(); }

private:
  [[nodiscard]] bool has_room() const;
  [[nodiscard]] bool open();
  void close();

  spool_space& space_;
  content what_;
  int descriptor_ = -1;
  actors::descriptor_lease lease_;
  std::uint64_t written_ = 0;
  std::uint64_t read_ = 0;
  std::string tail_; // Follows the bytes of the file.
};

/// The resource usage that all threads of the proxy share. Thread-safe.
struct resources {
  spool_space spools{};
  std::atomic<std::size_t> compressor_count = 0;
  std::atomic<std::size_t> call_bytes = 0; ///< Buffered bodies of RPC calls.
};

/// Writes one response. Call `begin`, then `send`, and `send_kept` when the client takes output.
class response_output : public noncopyable {
public:
  /// @pre the references outlive it.
  response_output(http_client& client, resources& shared)
      : client_{client}, shared_{shared}, kept_{shared.spools, spool::content::response} {
  }
  ~response_output() { end_compression(); }

  struct treatment {
    const front::route* route = nullptr; ///< Null: the response stays as it is.
    const request_head* request = nullptr;
    /// Whether to buffer the response, so that its server need not wait for the client.
    bool may_keep = false;
  };

  /// Sends the first part of the response.
  void begin(response_start head, const treatment& how, std::string_view data, bool last);

  /// Sends more of the body. Does nothing after the last part.
  void send(std::string_view data, bool last);

  /// Sends as many buffered bytes as the client accepts. Returns false if the rest is lost.
  [[nodiscard]] bool send_kept();

  /// The backlog for flow control: the client's unsent bytes, but 0 while more can be buffered.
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
  std::unique_ptr<gzip_stream> compressor_;
  spool kept_;
  std::uint64_t body_bytes_ = 0;
  bool keeps_ = false;
  bool is_complete_ = false;
};

} // namespace troupe::router::front
