#include "actors/net/socket_stream_io.hpp"

#include "actors/net/silent_peer_io.hpp"

#include <algorithm>
#include <array>
#include <cerrno>

#include <boost/asio/post.hpp>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

namespace troupe::actors {

namespace {

using boost::asio::ip::tcp;

constexpr std::size_t read_bytes_max = std::size_t{64} << 10;

// Enough for a header of the PROXY protocol.
constexpr std::size_t peek_bytes_max = 1'024;

bool would_block() { return errno == EAGAIN || errno == EWOULDBLOCK; }

iovec vector_of(std::string_view text) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): sendmsg only reads it.
  return {const_cast<char*>(text.data()), text.size()};
}

/// Returns the number of bytes that the socket has accepted; negative if it is broken.
ssize_t send_plain(int descriptor, std::string_view first, std::string_view second) {
  auto texts = std::array{vector_of(first), vector_of(second)};
  auto message = msghdr{};
  message.msg_iov = texts.data();
  message.msg_iovlen = texts.size();
  // `send` is cheaper, because the kernel need not copy the message and its vectors.
  const auto count = second.empty()
                       ? ::send(descriptor, first.data(), first.size(), MSG_NOSIGNAL)
                       : ::sendmsg(descriptor, &message, MSG_NOSIGNAL);
  return count < 0 && would_block() ? 0 : count;
}

} // namespace

struct socket_stream::memory_share {
  std::optional<memory_holder> budget;
};

bool socket_stream::open(tcp::socket socket) {
  auto failure = boost::system::error_code{};
  socket.non_blocking(true, failure);
  if (!failure)
    socket.set_option(tcp::no_delay{true}, failure);
  // Otherwise a quiet stream or tunnel would outlive a peer without power by hours.
  if (failure || !probe_idle_peer(socket.native_handle(), {}))
    return false;
  const auto descriptor = socket.release(failure); // Asio does not watch it any more.
  return !failure && open(descriptor);
}

bool socket_stream::open(int descriptor) {
  descriptor_ = descriptor;
  lease_ = descriptor_lease{poller_.account()};
  return poller_.add(descriptor_, *this);
}

void socket_stream::await_input() {
  awaits_input_ = true;
  if (has_input_)
    poller_.report_soon(descriptor_);
}

void socket_stream::input_arrived(bool ended) {
  has_input_ = true;
  input_ends_ = input_ends_ || ended;
  if (std::exchange(awaits_input_, false))
    owner_.readable();
  else if (ended)
    owner_.end_arrived();
}

socket_stream::input socket_stream::read() {
  thread_local auto buffer = std::array<char, read_bytes_max>{};
  if (tls_)
    return read_encrypted(buffer.data(), buffer.size());
  const auto count = ::recv(descriptor_, buffer.data(), buffer.size(), 0);
  if (count == 0)
    return {{}, ending::orderly};
  if (count < 0) {
    has_input_ = !would_block();
    return {{}, has_input_ ? ending::broken : ending::none};
  }
  const auto bytes = static_cast<std::size_t>(count);
  // A short read has emptied the socket. Whatever comes later is reported again.
  has_input_ = bytes == buffer.size() || input_ends_;
  return {{buffer.data(), bytes}, ending::none};
}

// The end of the input is reported by the next read.
socket_stream::input socket_stream::read_encrypted(char* to, std::size_t size) {
  const auto done = tls_->read(to, size);
  has_input_ = done.bytes == size || done.ended || done.broken || input_ends_;
  if (done.bytes > 0)
    return {{to, done.bytes}, ending::none};
  if (done.ended)
    return {{}, ending::orderly};
  return {{}, done.broken ? ending::broken : ending::none};
}

socket_stream::input socket_stream::peek() {
  thread_local auto buffer = std::array<char, peek_bytes_max>{};
  const auto count = ::recv(descriptor_, buffer.data(), buffer.size(), MSG_PEEK);
  if (count == 0)
    return {{}, ending::orderly};
  has_input_ = false; // More input is reported again.
  if (count < 0)
    return {{}, would_block() ? ending::none : ending::broken};
  return {{buffer.data(), static_cast<std::size_t>(count)}, ending::none};
}

void socket_stream::skip(std::size_t count) {
  auto buffer = std::array<char, peek_bytes_max>{};
  has_input_ = ::recv(descriptor_, buffer.data(), count, 0) >= 0;
}

std::optional<std::size_t>
socket_stream::send_now(std::string_view first, std::string_view second) {
  if (!tls_) {
    const auto count = send_plain(descriptor_, first, second);
    return count < 0 ? std::nullopt : std::optional{static_cast<std::size_t>(count)};
  }
  thread_local auto both = std::string{}; // For one record instead of two.
  if (!second.empty()) {
    both.assign(first).append(second);
    first = both;
  }
  const auto done = tls_->write(first);
  return done.broken ? std::nullopt : std::optional{done.bytes};
}

bool socket_stream::send(std::string_view first, std::string_view second) {
  auto sent = std::size_t{0};
  if (unsent_bytes() == 0) {
    const auto count = send_now(first, second);
    if (!count)
      return false;
    sent = *count;
  }
  keep(first, sent);
  keep(second, sent);
  if (unsent_bytes() > 0)
    report_memory();
  return true;
}

void socket_stream::report_memory() {
  if (poller_.account() == nullptr || !is_open())
    return;
  if (!holder_) {
    holder_ = std::make_shared<memory_share>();
    const auto give_up = [this, alive = std::weak_ptr{holder_}] {
      if (!alive.expired())
        give_up_memory();
    };
    holder_->budget.emplace(
      poller_.account()->memory(),
      [loop = poller_.executor(), give_up] { boost::asio::post(loop, give_up); });
  }
  holder_->budget->set_blocked(unsent_bytes() > 0);
  holder_->budget->set(unsent_.capacity() + owner_bytes_, expected_bytes_);
}

// A reset, because the kernel would keep its own buffers for a peer that does not read.
void socket_stream::give_up_memory() {
  const auto reset = linger{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(descriptor_, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
  owner_.broken();
}

/// Appends what is not sent yet. `sent` counts the bytes that are, from `text` on.
void socket_stream::keep(std::string_view text, std::size_t& sent) {
  const auto count = std::min(text.size(), sent);
  unsent_.append(text.substr(count));
  sent -= count;
}

void socket_stream::output_possible() {
  if (tls_ && tls_->reading_needs_output())
    poller_.report_soon(descriptor_);
  if (unsent_bytes() == 0)
    return;
  const auto count = send_now(std::string_view{unsent_}.substr(sent_), {});
  if (!count)
    return owner_.output_failed();
  sent_ += *count;
  if (unsent_bytes() == 0) {
    std::string{}.swap(unsent_); // An assignment would keep the memory.
    sent_ = 0;
    if (ends_output_)
      end_output();
  } else if (sent_ > unsent_.size() / 2) { // So each byte is moved at most once.
    unsent_.erase(0, std::exchange(sent_, 0));
  }
  if (holder_ && *count > 0)
    holder_->budget->moved();
  report_memory();
  owner_.output_moved();
}

void socket_stream::drop_output() {
  std::string{}.swap(unsent_);
  sent_ = 0;
  if (holder_)
    report_memory();
}

void socket_stream::end_output() {
  ends_output_ = unsent_bytes() > 0;
  if (ends_output_)
    return;
  if (tls_)
    tls_->end_output();
  ::shutdown(descriptor_, SHUT_WR); // If the peer is gone, the next read fails.
}

void socket_stream::close() {
  if (descriptor_ < 0)
    return;
  poller_.remove(descriptor_);
  tls_.reset();
  ::close(std::exchange(descriptor_, -1));
  lease_ = {};
  holder_.reset();
  std::string{}.swap(unsent_); // The owner may live on, until its calls have ended.
  sent_ = 0;
}

bool socket_stream::is_alive() const {
  auto byte = char{};
  return ::recv(descriptor_, &byte, 1, MSG_PEEK) < 0 && would_block();
}

} // namespace troupe::actors
