#include "cluster/tcp/asio_stream.hpp"

#include "actors/base/assert.hpp"
#include "actors/net/asio_error.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

namespace troupe::cluster {

namespace {

using boost::asio::ip::tcp;

constexpr auto chunk_bytes_min = std::size_t{4} << 10;
constexpr auto chunk_bytes_max = std::size_t{256} << 10;
constexpr auto small_reads_max = std::size_t{16};

constexpr auto buffers_max = std::size_t{64};                // In one call.
constexpr auto encrypted_bytes_max = std::size_t{256} << 10; // At a time.
constexpr auto record_bytes = std::size_t{16} << 10;         // Of TLS, at most.

// Joins small buffers, because each TLS record has a cost of its own, for both sides.
// Returns the first bytes of `from`, which may be in `memory`.
byte_view next_part(const actors::byte_queue& from, byte_buffer& memory) {
  auto views = std::array<byte_view, buffers_max>{};
  const auto count = from.peek(views);
  if (count == 1 || views[0].size() >= record_bytes)
    return views[0].first(std::min(views[0].size(), encrypted_bytes_max));
  memory.clear();
  for (auto i = std::size_t{0}; i < count; ++i) {
    if (memory.size() + views[i].size() > record_bytes)
      break;
    append(memory, views[i]);
  }
  return memory;
}

} // namespace

tcp_stream::tcp_stream(
  std::shared_ptr<io_residents> home, tcp::socket socket, actors::connection_id id,
  std::string peer, const tcp_stream_config& config, bool dialled)
    : home_{std::move(home)}, id_{id}, peer_{std::move(peer)}, config_{config},
      socket_{std::move(socket)}, linger_timer_{home_->context()},
      chunk_(chunk_bytes_min) {
  auto ignored = error_code{}; // The peer may be gone already; the first read tells.
  socket_.set_option(boost::asio::ip::tcp::no_delay{true}, ignored);
  if (config.keys)
    tls_ = std::make_unique<tls_channel>(config.keys, dialled);
}

void tcp_stream::start() {
  if (!home_->enter(shared_from_this()))
    return;
  auto failure = error_code{};
  // Asio would follow each read with one that finds nothing.
  descriptor_ = socket_.release(failure);
  itself_ = shared_from_this();
  awaits_input_ = true;
  if (failure || !home_->poller().add(descriptor_, *this)) {
    finish(actors::broken(peer_, "the system cannot watch another socket"));
    return;
  }
  if (tls_)
    flush_soon(); // The handshake.
}

// --- any thread ---

void tcp_stream::read(actors::connection_owner owner) {
  auto lock = std::unique_lock{mutex_};
  TROUPE_ASSERT(!reader_ && "a read is outstanding");
  if (closed_)
    return;
  reader_ = std::move(owner);
  auto reply = answer();
  if (!reading_ && wants_input()) {
    reading_ = true;
    home_->post([self = shared_from_this()] { self->resume_reading(); });
  }
  lock.unlock();
  reply.send();
}

void tcp_stream::write(byte_buffer bytes) {
  auto lock = std::unique_lock{mutex_};
  if (closed_ || why_ || !writable_)
    return;
  is_answered_ = true;
  unsent_.push(std::move(bytes));
  lock.unlock();
  flush_soon();
}

void tcp_stream::flush_soon() {
  auto lock = std::unique_lock{mutex_};
  if (std::exchange(flushing_, true))
    return;
  lock.unlock();
  flush_at_turn_end();
}

actors::peer_proof tcp_stream::proof() {
  const auto lock = std::lock_guard{mutex_};
  return owner_ ? actors::peer_proof{owner_->role, owner_->name, peer_}
                : actors::peer_proof{.address = peer_};
}

error tcp_stream::refusal() {
  const auto lock = std::lock_guard{mutex_};
  if (!owner_)
    return {};
  config_.keys->remember(*owner_); // It is still in use.
  return config_.keys->refusal_of(*owner_);
}

void tcp_stream::flush_at_turn_end() {
  home_->at_turn_end([self = shared_from_this()] { self->flush(); });
}

std::size_t tcp_stream::unsent_bytes() {
  auto lock = std::lock_guard{mutex_};
  return unsent_.size() + leaving_bytes_;
}

void tcp_stream::serves_client(std::size_t held_bytes) {
  const auto lock = std::lock_guard{mutex_};
  if (account_ == nullptr)
    return;
  if (!holder_)
    holder_.emplace(account_->memory(), [home = home_, weak = weak_from_this()] {
      home->post([weak] {
        if (const auto self = weak.lock())
          self->abort("the requests and replies of clients exceed limits.client_memory");
      });
    });
  const auto bytes = held_bytes + unsent_.size() + leaving_bytes_;
  if (std::exchange(held_bytes_, bytes) != bytes)
    holder_->moved();
  holder_->set_blocked(bytes > 0);
  holder_->set(bytes, 0);
}

void tcp_stream::close() {
  auto lock = std::unique_lock{mutex_};
  if (std::exchange(closed_, true))
    return;
  ahead_ = {};
  auto reader = std::exchange(reader_, nullptr);
  if (!why_)
    home_->post([self = shared_from_this()] { self->linger(); });
  lock.unlock();
}

actors::read_reply tcp_stream::answer() {
  if (!reader_ || (ahead_.empty() && !why_))
    return {};
  return {
    std::exchange(reader_, nullptr), id_, std::exchange(ahead_, byte_buffer{}), why_};
}

// What was written before the close may still wait for the end of the handshake.
bool tcp_stream::all_sent() const { return !flushing_ && unsent_.empty(); }

bool tcp_stream::wants_input() const {
  return !why_ && ahead_.size() < config_.read_ahead_bytes;
}

// --- admission, on the loop's thread ---

void tcp_stream::charge_to(actors::port_account& account) {
  lease_ = actors::descriptor_lease{&account};
  const auto lock = std::lock_guard{mutex_};
  account_ = &account;
}

tcp_standing tcp_stream::standing() {
  const auto lock = std::lock_guard{mutex_};
  if (!is_open())
    return tcp_standing::gone;
  if (closed_)
    return tcp_standing::closing;
  if (is_answered_)
    return holder_ ? tcp_standing::client : tcp_standing::node;
  return has_received_ ? tcp_standing::greeting : tcp_standing::silent;
}

void tcp_stream::abort(const char* why) {
  if (is_open())
    finish(fail(ec::link_lost, why));
}

// --- reading, on the loop's thread ---

void tcp_stream::input_arrived(bool ended) {
  input_ends_ = input_ends_ || ended;
  if (!awaits_input_)
    return;
  const auto self = shared_from_this(); // The read may close the socket.
  read_some();
}

void tcp_stream::resume_reading() {
  if (is_open() && !std::exchange(awaits_input_, true))
    home_->poller().report_soon(descriptor_);
}

void tcp_stream::read_some() {
  const auto got = ::recv(descriptor_, chunk_.data(), chunk_.size(), MSG_DONTWAIT);
  if (got < 0 && errno == EAGAIN)
    return;
  has_received_ = true;
  if (got <= 0) {
    end_input(
      got == 0 ? error_code{boost::asio::error::eof}
               : error_code{errno, boost::system::system_category()});
    return;
  }
  const auto count = static_cast<std::size_t>(got);
  // A short read has emptied the socket. Whatever comes later is reported again.
  const auto has_more = count == chunk_.size() || input_ends_;
  take_in(count);
  if (has_more && awaits_input_)
    home_->poller().report_soon(descriptor_);
}

void tcp_stream::end_input(error_code code) {
  if (tls_ && !tls_->is_open())
    finish(fail(
      ec::link_lost, "the peer has ended the connection before it has proven its key; it "
                     "may use none, or another one"));
  else if (code == boost::asio::error::eof)
    finish(actors::closed_by(peer_));
  else
    finish(actors::broken(peer_, actors::reason_of(code)));
}

void tcp_stream::take_in(std::size_t count) {
  auto content = byte_view{chunk_}.first(count);
  auto decrypted = byte_buffer{};
  if (tls_) {
    if (auto why = decrypt(content, decrypted)) {
      finish(std::move(why));
      return;
    }
    content = decrypted;
  }
  auto lock = std::unique_lock{mutex_};
  // After our close the input is only drained: a socket that is closed with unread bytes
  // resets the connection, and the peer could lose what it has not read yet.
  if (!closed_)
    append(ahead_, content);
  auto reply = answer();
  reading_ = wants_input();
  awaits_input_ = reading_;
  lock.unlock();
  reply.send();
  adapt_chunk(count);
}

void tcp_stream::adapt_chunk(std::size_t count) {
  if (count == chunk_.size() && count < chunk_bytes_max) {
    chunk_.assign(2 * count, std::byte{});
  } else if (count >= chunk_.size() / 4 || chunk_.size() == chunk_bytes_min) {
    small_reads_ = 0;
  } else if (++small_reads_ == small_reads_max) {
    chunk_ = byte_buffer(chunk_.size() / 2);
    small_reads_ = 0;
  }
}

void tcp_stream::finish(error why) {
  auto lock = std::unique_lock{mutex_};
  reading_ = false;
  why_ = std::move(why);
  unsent_.clear();
  leaving_bytes_ = 0;
  auto reply = answer();
  lock.unlock();
  reply.send();
  close_socket();
}

error tcp_stream::decrypt(byte_view bytes, byte_buffer& out) {
  if (tls_->is_open())
    return tls_->receive(bytes, out);
  auto why = tls_->receive(bytes, out);
  if (tls_->is_open()) {
    const auto lock = std::lock_guard{mutex_};
    owner_ = tls_->peer();
    config_.keys->remember(*owner_);
  }
  if (why) { // The peer is told, too.
    if (take_output())
      static_cast<void>(send_some());
  } else {
    flush_soon();
  }
  return why;
}

// --- writing, on the loop's thread ---

void tcp_stream::flush() {
  if (!take_output())
    return;
  switch (send_some()) {
    case flow::failed:
      drop_output();
      break;
    case flow::blocked:
      awaits_room_ = true;
      break;
    case flow::open:
      if (take_output())
        flush_at_turn_end();
      break;
  }
}

void tcp_stream::encrypt_output() {
  auto content = actors::byte_queue{};
  if (tls_->is_open()) {
    const auto lock = std::lock_guard{mutex_};
    content.splice(unsent_);
    leaving_bytes_ += content.size();
  }
  leaving_.push(tls_->take_output());
  // In parts, because the channel keeps the memory of the largest one.
  auto memory = byte_buffer{};
  while (!content.empty()) {
    const auto part = next_part(content, memory);
    const auto size = part.size();
    tls_->send(part);
    content.drop(size);
    leaving_.push(tls_->take_output());
  }
}

/// Returns whether there is something to send.
bool tcp_stream::take_output() {
  if (tls_)
    encrypt_output();
  auto lock = std::unique_lock{mutex_};
  if (!tls_)
    leaving_.splice(unsent_);
  if (why_)
    leaving_.clear();
  leaving_bytes_ = leaving_.size();
  // Somebody may have written since the output was encrypted.
  flushing_ = !leaving_.empty() || (tls_ && tls_->is_open() && !unsent_.empty());
  const auto done = closed_ && all_sent();
  const auto result = flushing_;
  lock.unlock();
  if (done)
    shut_down(SHUT_WR);
  return result;
}

tcp_stream::flow tcp_stream::send_some() {
  if (!is_open())
    return flow::failed;
  auto views = std::array<byte_view, buffers_max>{};
  auto places = std::array<iovec, buffers_max>{};
  const auto count = leaving_.peek(views);
  for (std::size_t i = 0; i < count; ++i)
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): sendmsg only reads it.
    places[i] = {const_cast<std::byte*>(views[i].data()), views[i].size()};
  auto message = msghdr{};
  message.msg_iov = places.data();
  message.msg_iovlen = count;
  const auto sent = ::sendmsg(descriptor_, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent < 0)
    return errno == EAGAIN ? flow::blocked : flow::failed;
  leaving_.drop(static_cast<std::size_t>(sent));
  return flow::open;
}

void tcp_stream::output_possible() {
  if (std::exchange(awaits_room_, false))
    flush_at_turn_end();
}

// The end of the connection is the reader's to find: behind the bytes that came before
// it.
void tcp_stream::drop_output() {
  leaving_.clear();
  auto lock = std::unique_lock{mutex_};
  writable_ = false;
  flushing_ = false;
  unsent_.clear();
  leaving_bytes_ = 0;
  lock.unlock();
  shut_down(SHUT_RDWR);
}

void tcp_stream::shut_down(int how) const {
  // Fails when the peer is gone already, which is as good.
  if (is_open())
    static_cast<void>(::shutdown(descriptor_, how));
}

// --- ending, on the loop's thread ---

void tcp_stream::linger() {
  if (!is_open())
    return;
  linger_timer_.expires_after(config_.linger);
  linger_timer_.async_wait([self = shared_from_this()](error_code code) {
    if (!code)
      self->close_socket();
  });
  auto lock = std::unique_lock{mutex_};
  reading_ = true;
  auto idle = all_sent();
  lock.unlock();
  resume_reading();
  if (idle)
    shut_down(SHUT_WR);
}

void tcp_stream::stop() {
  if (take_output())
    static_cast<void>(send_some());
  auto lock = std::unique_lock{mutex_};
  closed_ = true;
  ahead_ = {};
  unsent_.clear();
  leaving_bytes_ = 0;
  auto reader = std::exchange(reader_, nullptr);
  lock.unlock();
  close_socket();
}

// Each caller holds a reference.
void tcp_stream::close_socket() {
  auto ignored = error_code{}; // The descriptor is gone whatever this says.
  socket_.close(ignored);
  if (is_open()) {
    home_->poller().remove(descriptor_);
    static_cast<void>(::close(std::exchange(descriptor_, -1)));
  }
  awaits_input_ = false;
  lease_ = {};
  linger_timer_.cancel();
  home_->leave(this);
  itself_.reset();
}

} // namespace troupe::cluster
