/// Non-blocking reads and writes, with optional TLS, on one connection to a client or a server.
///
/// An idle connection holds no buffer: it waits until there is input, and then reads into
/// a buffer that all connections of the thread share. Output goes to the socket at once.
/// Only what the socket does not accept is copied, and sent later.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/net/connection_failure.hpp"
#include "actors/net/socket_poller_io.hpp"
#include "actors/net/tls_io.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/ip/tcp.hpp>

namespace troupe::actors {

/// Receives the events of a `socket_stream`.
class socket_stream_owner : public noncopyable {
public:
  socket_stream_owner() = default;

  /// There is input, or the end of it: call `read`.
  virtual void readable() = 0;

  /// Reports that the input has ended while no `await_input` was pending.
  virtual void end_arrived() {}

  /// Reports that some buffered output has been sent.
  virtual void output_moved() = 0;

  /// Tells the owner to close the connection: output cannot be sent any more, or the node needs the
  /// connection's memory. Never called from within `send` or `holds`.
  virtual void broken() = 0;

  /// Reports that buffered output cannot be sent. Unread input may remain.
  virtual void output_failed() { broken(); }

protected:
  ~socket_stream_owner() = default;
};

/// Runs `work`, and calls `connection.broken()` if it throws. For work outside of socket events.
template <class Work>
void contain(socket_stream_owner& connection, const Work& work) {
  if (!actors::survives(work))
    connection.broken();
}

/// Call `open`, then `await_input`. On `readable`, call `read`, and `await_input` again for more.
class socket_stream final : public socket_owner {
public:
  /// @pre `poller` and `owner` outlive the stream.
  socket_stream(socket_poller& poller, socket_stream_owner& owner)
      : poller_{poller}, owner_{owner} {}
  ~socket_stream() { close(); }

  /// Takes over a connected socket, with the default `tcp_probes`. Returns false if the connection
  /// is broken.
  [[nodiscard]] bool open(boost::asio::ip::tcp::socket socket);
  /// Takes a non-blocking socket of any family. Sets no options. Owns it even after a failure.
  [[nodiscard]] bool open(int descriptor);
  [[nodiscard]] bool is_open() const { return descriptor_ >= 0; }
  [[nodiscard]] int descriptor() const { return descriptor_; } ///< For socket options.

  /// Starts TLS as the server, for all further input and output. Call it after `open`.
  void encrypt(std::shared_ptr<const tls_certificates> keys) {
    tls_.emplace(std::move(keys), descriptor_);
  }
  /// Starts TLS as the client of a server. Takes over `ssl`.
  void encrypt_as_client(SSL* ssl) { tls_.emplace(ssl, descriptor_); }
  /// Lets the client choose HTTP/2 (ALPN). Call it after `encrypt`, before the first `read`.
  void offer_http2() { tls_->offer_http2(); }
  [[nodiscard]] bool is_encrypted() const { return tls_.has_value(); }

  /// Calls `readable` once, when there is input, but not before this returns.
  void await_input();
  [[nodiscard]] bool awaits_input() const { return awaits_input_; }

  enum class ending { none, orderly, broken }; ///< Still open, end of file, or an error.
  struct input {
    std::string_view bytes; ///< Valid until the next `read` on this thread.
    ending end = ending::none;
  };

  /// Whether the end of the input has arrived. There may be input before it.
  [[nodiscard]] bool input_ends() const { return input_ends_; }

  /// Reads up to 64 KiB without blocking. `bytes` is empty if no input is available.
  [[nodiscard]] input read();

  /// Returns up to 1 KiB of the input without consuming it. Does not work with TLS.
  [[nodiscard]] input peek();

  /// Drops input that `peek` has returned. `count` must not exceed its size.
  void skip(std::size_t count);

  /// Sends both texts, one after the other. Returns false if the connection is broken. Buffers any
  /// amount, so pause while `unsent_bytes` is large, and continue on `output_moved`.
  [[nodiscard]] bool send(std::string_view first, std::string_view second);

  /// Bytes that the socket has not accepted yet.
  [[nodiscard]] std::size_t unsent_bytes() const { return unsent_.size() - sent_; }

  /// Discards the unsent bytes.
  void drop_output();

  /// Reports the memory that the owner holds for this connection, and the size of the replies
  /// that it expects. Both count towards the node's budget, as unsent output does.
  void holds(std::size_t bytes, std::size_t expected_bytes = 0) {
    owner_bytes_ = bytes;
    expected_bytes_ = expected_bytes;
    if (holder_ || bytes + expected_bytes >= memory_holder::grain_bytes)
      report_memory();
  }

  /// Shuts down our side of the connection, when all output is sent.
  void end_output();

  /// Closes the socket at once. Output that the peer has not received is lost.
  void close();

  /// Checks an idle connection: false if it is closed or broken, and also if it has unread input.
  [[nodiscard]] bool is_alive() const;

private:
  void input_arrived(bool ended) override;
  void output_possible() override;
  void failed() override { owner_.broken(); }
  [[nodiscard]] input read_encrypted(char* to, std::size_t size);
  void keep(std::string_view text, std::size_t& sent);
  void report_memory();
  void give_up_memory();

  /// Returns the number of bytes that the socket has accepted; none if it is broken.
  [[nodiscard]] std::optional<std::size_t>
  send_now(std::string_view first, std::string_view second);

  socket_poller& poller_;
  socket_stream_owner& owner_;
  int descriptor_ = -1;
  std::optional<tls_session> tls_;
  bool has_input_ = false;  // There may be input that `read` has not returned.
  bool input_ends_ = false; // The end of the input has arrived.
  bool awaits_input_ = false;
  bool ends_output_ = false;
  std::string unsent_;
  std::size_t sent_ = 0; // Bytes of `unsent_` that are sent.

  descriptor_lease lease_;
  std::size_t owner_bytes_ = 0;
  std::size_t expected_bytes_ = 0;
  // Null until the connection needs much memory. Posted tasks hold only weak pointers to it.
  struct memory_share;
  std::shared_ptr<memory_share> holder_;
};

} // namespace troupe::actors
