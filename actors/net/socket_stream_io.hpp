/// The socket of one connection, to a client or to a server.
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

  /// The end of the input has arrived while nobody awaits input.
  virtual void end_arrived() {}

  /// The socket has accepted output that had to wait.
  virtual void output_moved() = 0;

  /// Output cannot be sent any more, or the node needs the memory of this connection. Never
  /// called by `send` or `holds` itself.
  virtual void broken() = 0;

  /// Output that had to wait cannot be sent. Input may still be there.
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

class socket_stream final : public socket_owner {
public:
  /// @pre `poller` and `owner` outlive it.
  socket_stream(socket_poller& poller, socket_stream_owner& owner)
      : poller_{poller}, owner_{owner} {}
  ~socket_stream() { close(); }

  /// Takes over a connected socket. Returns false if the connection is broken.
  [[nodiscard]] bool open(boost::asio::ip::tcp::socket socket);
  /// Takes a non-blocking socket of any family. Sets no options.
  [[nodiscard]] bool open(int descriptor);
  [[nodiscard]] bool is_open() const { return descriptor_ >= 0; }

  /// Lets all further input and output pass through TLS.
  void encrypt(std::shared_ptr<const tls_certificates> keys) {
    tls_.emplace(std::move(keys), descriptor_);
  }
  /// Starts TLS as the client of a server. Takes over `ssl`.
  void encrypt_as_client(SSL* ssl) { tls_.emplace(ssl, descriptor_); }
  /// @pre `is_encrypted()`
  void offer_http2() { tls_->offer_http2(); }
  [[nodiscard]] bool is_encrypted() const { return tls_.has_value(); }

  /// Calls `readable` once, when there is input, but not before this returns.
  void await_input();
  [[nodiscard]] bool awaits_input() const { return awaits_input_; }

  enum class ending { none, orderly, broken };
  struct input {
    std::string_view bytes; ///< Valid until the next `read` on this thread.
    ending end = ending::none;
  };

  /// Whether the end of the input has arrived. There may be input before it.
  [[nodiscard]] bool input_ends() const { return input_ends_; }

  /// Reads what has arrived. Returns nothing if there is none.
  [[nodiscard]] input read();

  /// Returns the beginning of the input, which `read` will return too. Not with TLS.
  [[nodiscard]] input peek();

  /// Drops input that `peek` has returned.
  void skip(std::size_t count);

  /// Sends both texts, one after the other. Returns false if the connection is broken.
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

  /// Whether the peer has not closed the connection, as far as the socket knows.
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
