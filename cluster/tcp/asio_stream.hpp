/// One TCP connection to or from a node, with optional TLS. Implements `actors::connection`.
///
/// Any thread may call `read`, `write`, `unsent_bytes` and `close`; only the event loop uses the
/// socket. The writes of one loop iteration take one system call, as does reading what has arrived.
///
/// The loop reads ahead, `read_ahead_bytes` and one chunk at most, so that a `read` is
/// usually answered on the spot; then it stops, and TCP slows the peer down.
#pragma once

#include "actors/net/port_budget.hpp"
#include "actors/remote/byte_queue.hpp"
#include "actors/remote/read_reply.hpp"
#include "actors/remote/transport.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "cluster/tcp/asio_residents.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

namespace troupe::cluster {

struct tcp_stream_config {
  std::chrono::milliseconds linger; ///< Time to send queued bytes after `close`.
  std::size_t read_ahead_bytes;
  std::shared_ptr<const tls_keys> keys; ///< Null: the connection is not encrypted.
};

/// The state of an accepted connection. When descriptors run out, lower values are closed first.
enum class tcp_standing : std::uint8_t {
  closing,  ///< This side has closed the connection, which only lingers.
  silent,   ///< The peer has sent nothing.
  greeting, ///< In the handshake: the peer has had no answer yet.
  client,   ///< Established with a client, such as the operator's shell.
  node,     ///< Established with another node.
  gone,     ///< The descriptor is closed.
};

class tcp_stream final : public io_resident,
                         public actors::socket_owner,
                         public std::enable_shared_from_this<tcp_stream> {
public:
  /// `home` supplies the loop and calls `stop` at shutdown. `dialled`: this process has connected.
  tcp_stream(
    std::shared_ptr<io_residents> home, boost::asio::ip::tcp::socket socket,
    actors::connection_id id, std::string peer, const tcp_stream_config& config,
    bool dialled);

  /// Begins to read. On the loop's thread, once.
  void start();
  void stop() override;

  [[nodiscard]] actors::connection_id id() const { return id_; }
  [[nodiscard]] const std::string& peer() const { return peer_; }
  [[nodiscard]] actors::peer_proof proof(); ///< The peer's key owner and address.
  [[nodiscard]] error refusal(); ///< An error if the peer's key is no longer valid.

  /// Sends `owner` one message: the next bytes, or the disconnection. One read at a time.
  void read(actors::connection_owner owner);
  void write(byte_buffer bytes); ///< Queues without a limit. Ignored once closed.
  [[nodiscard]] std::size_t unsent_bytes();
  /// Marks the peer as a client. Charges `held_bytes` and unsent output to the client memory limit.
  /// `held_bytes` is all that the owner now buffers for this peer; call again to update it.
  void serves_client(std::size_t held_bytes);
  void close(); ///< Drops a pending `read`. Queued bytes get `linger` to be sent.

  // For the listener's limit on file descriptors (`account`), on the loop's thread:
  void charge_to(actors::port_account& account);
  [[nodiscard]] tcp_standing standing();
  /// Closes the descriptor at once. The reader gets ec::link_lost with `why`.
  void abort(const char* why);

private:
  using error_code = boost::system::error_code;

  enum class flow { open, blocked, failed };

  // On the loop's thread:
  void input_arrived(bool ended) override;
  void output_possible() override;
  void resume_reading();
  void read_some();
  void end_input(error_code code);
  void take_in(std::size_t count);
  void adapt_chunk(std::size_t count);
  [[nodiscard]] error decrypt(byte_view bytes, byte_buffer& out);
  void encrypt_output();
  void finish(error why);
  void flush();
  [[nodiscard]] bool take_output();
  [[nodiscard]] flow send_some();
  void drop_output();
  void linger();
  void shut_down(int how) const;
  [[nodiscard]] bool is_open() const { return descriptor_ >= 0; }
  void close_socket();

  void flush_at_turn_end();
  void flush_soon(); // On any thread.

  // Under the mutex:
  [[nodiscard]] actors::read_reply answer();
  [[nodiscard]] bool wants_input() const;
  [[nodiscard]] bool all_sent() const;

  // Never changed:
  std::shared_ptr<io_residents> home_;
  actors::connection_id id_;
  std::string peer_;
  tcp_stream_config config_;

  // Touched on the loop's thread only:
  boost::asio::ip::tcp::socket socket_; // Until `start`.
  int descriptor_ = -1;                 // From then on.
  std::shared_ptr<tcp_stream> itself_;  // For as long as the descriptor is open.
  bool awaits_input_ = false;           // Not while enough was read ahead.
  bool input_ends_ = false;             // No event will announce the end again.
  bool awaits_room_ = false;            // For output.
  boost::asio::steady_timer linger_timer_;
  byte_buffer chunk_;                // Where the system puts what it has received.
  std::size_t small_reads_ = 0;      // In a row, that filled less than a quarter of it.
  actors::byte_queue leaving_;       // Taken from unsent_, and not sent yet.
  std::unique_ptr<tls_channel> tls_; // Null: the connection is not encrypted.
  actors::descriptor_lease lease_;
  bool has_received_ = false;

  std::mutex mutex_; // Guards all below.
  actors::port_account* account_ = nullptr;
  std::optional<actors::memory_holder> holder_; // Only of a client.
  std::size_t held_bytes_ = 0;                  // As last reported.
  bool is_answered_ = false;
  actors::byte_queue unsent_;
  std::size_t leaving_bytes_ = 0; // leaving_.size(), for other threads.
  bool flushing_ = false;         // The loop sends, or is about to.
  bool writable_ = true;          // Until the system refuses a write.
  byte_buffer ahead_;             // Read, and not yet asked for.
  bool reading_ = true;           // The loop reads, or is about to.
  actors::connection_owner reader_;
  std::optional<key_owner> owner_; // Whose key the peer has.
  bool closed_ = false;            // By this side.
  error why_;                      // Set when the connection has ended otherwise.
};

/// The shared handle of a stream. Its destructor closes the stream.
class tcp_connection final : public actors::connection {
public:
  explicit tcp_connection(std::shared_ptr<tcp_stream> stream)
      : stream_{std::move(stream)} {}
  ~tcp_connection() override { stream_->close(); }

  [[nodiscard]] actors::connection_id id() const override { return stream_->id(); }
  [[nodiscard]] const std::string& peer() const override { return stream_->peer(); }
  [[nodiscard]] actors::peer_proof proof() const override { return stream_->proof(); }
  [[nodiscard]] error refusal() const override { return stream_->refusal(); }
  void read(actors::connection_owner owner) override { stream_->read(std::move(owner)); }
  void write(byte_buffer bytes) override { stream_->write(std::move(bytes)); }
  [[nodiscard]] std::size_t unsent_bytes() const override {
    return stream_->unsent_bytes();
  }
  void serves_client(std::size_t held_bytes) override {
    stream_->serves_client(held_bytes);
  }
  void close() override { stream_->close(); }

private:
  std::shared_ptr<tcp_stream> stream_;
};

} // namespace troupe::cluster
