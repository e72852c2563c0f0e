#include "cluster/tcp/asio_listener.hpp"

#include "actors/net/asio_error.hpp"
#include "actors/net/asio_name_lookup.hpp"

#include <map>
#include <string_view>
#include <utility>

#include <boost/asio/error.hpp>
#include <boost/asio/ip/address.hpp>
#include <caf/send.hpp>
#include <sys/socket.h>

namespace troupe::cluster {

namespace {

using boost::asio::ip::tcp;

std::string_view remedy_for(const boost::system::error_code& code) {
  if (code == boost::asio::error::access_denied)
    return "choose a port above 1023, or run with permission to use this one";
  if (code.value() == EADDRNOTAVAIL)
    return "choose an address of this machine";
  return "choose another address";
}

error listen_error(const actors::address& where, const boost::system::error_code& code) {
  if (code == boost::asio::error::address_in_use)
    return actors::listen_in_use(where);
  return fail(
    code == boost::asio::error::access_denied ? ec::invalid_config : ec::system,
    "cannot listen on " + to_string(where) + ": " + actors::reason_of(code) + "; "
      + std::string{remedy_for(code)});
}

/// Waits for the name: a node listens once, at its start.
expected<boost::asio::ip::address> resolve_here(const actors::address& where) {
  auto found = actors::lookup_result{};
  auto context = boost::asio::io_context{};
  auto query = actors::name_query{context};
  query.find(where.host, actors::lookup_deadline, [&](const auto& x) { found = x; });
  context.run();
  if (!found.addresses.empty())
    return found.addresses.front();
  return fail(
    ec::system, "cannot listen on " + to_string(where) + ": " + found.failure
                  + "; check the host name");
}

actors::address address_of(const tcp::endpoint& x) {
  return {x.address().to_string(), x.port()};
}

// Connections in their handshake that the port keeps even if descriptors are used up. So
// many may arrive before a new one has to say something.
constexpr auto strangers_min = std::size_t{16};

} // namespace

void link_admission::admit(const std::shared_ptr<tcp_stream>& stream) {
  if (account_ == nullptr)
    return;
  const auto is_full = !account_->has_room();
  if (is_full || accepted_.size() >= forget_at_)
    forget_closed();
  if (const auto other = is_full ? least_needed() : nullptr) {
    account_->note_refusal();
    other->abort("this node has no file descriptors left for clients");
  }
  stream->charge_to(*account_);
  accepted_.push_back(stream);
}

void link_admission::forget_closed() {
  std::erase_if(accepted_, [](const std::weak_ptr<tcp_stream>& x) {
    const auto stream = x.lock();
    return !stream || stream->standing() >= tcp_standing::node;
  });
  forget_at_ = 2 * accepted_.size() + strangers_min;
}

std::shared_ptr<tcp_stream> link_admission::least_needed() {
  auto oldest = std::map<tcp_standing, std::shared_ptr<tcp_stream>>{};
  auto stranger_count = std::size_t{0};
  auto client_count = std::size_t{0};
  for (const auto& x : accepted_)
    if (const auto stream = x.lock()) {
      const auto standing = stream->standing();
      oldest.try_emplace(standing, stream);
      stranger_count += standing < tcp_standing::client ? 1U : 0U;
      client_count += standing == tcp_standing::client ? 1U : 0U;
    }
  if (oldest.contains(tcp_standing::closing) || stranger_count >= strangers_min)
    return oldest.begin()->second;
  // Clients give way only to clients, so that idle connections cannot push them out.
  const auto clients_fit = account_->has_room_instead_of(stranger_count);
  return clients_fit || client_count <= strangers_min ? nullptr
                                                      : oldest[tcp_standing::client];
}

tcp_acceptor::tcp_acceptor(tcp_listener_setup setup, actors::listener_owner owner)
    : setup_{std::move(setup)},
      listener_{
        setup_.home->context(),
        setup_.backoff,
        {.accepted =
           [this](tcp::socket socket, const tcp::endpoint& peer) {
             on_accept(std::move(socket), peer);
           },
         .failed = [this](const error_code& code, bool) { on_failure(code); }}},
      owner_{std::move(owner)} {}

expected<actors::address> tcp_acceptor::open(const actors::address& where) {
  auto host = resolve_here(where);
  if (!host)
    return host.error();
  if (const auto code = listener_.open({*host, where.port}))
    return listen_error(where, code);
  descriptor_ = listener_.descriptor();
  auto result = actors::address{where.host, listener_.port()};
  where_ = to_string(result);
  return result;
}

void tcp_acceptor::start() {
  if (setup_.home->enter(shared_from_this()))
    listener_.start(shared_from_this());
}

/// Null after `close`.
actors::listener_owner tcp_acceptor::present_owner() {
  const auto lock = std::lock_guard{mutex_};
  return owner_;
}

void tcp_acceptor::on_accept(tcp::socket socket, const tcp::endpoint& peer) {
  const auto owner = present_owner();
  if (!owner)
    return close_socket();
  auto stream = std::make_shared<tcp_stream>(
    setup_.home, std::move(socket), setup_.draw_id(), to_string(address_of(peer)),
    setup_.connections, false);
  admission_.admit(stream);
  stream->start();
  caf::anon_send(
    owner, actors::accepted{std::make_shared<tcp_connection>(std::move(stream))});
}

void tcp_acceptor::on_failure(const error_code& code) {
  if (!present_owner())
    return close_socket(); // The `shutdown` in `close` has made the accept fail.
  setup_.accept_failed(fail(
    ec::system,
    "cannot accept a connection on " + where_ + ": " + actors::reason_of(code)));
}

void tcp_acceptor::close() {
  auto owner
    = actors::listener_owner{}; // Outlives the lock, as its end may close others.
  auto lock = std::lock_guard{mutex_};
  std::swap(owner, owner_);
  if (descriptor_ < 0)
    return;
  // Ends the listening at once, from this thread; the loop closes the descriptor.
  ::shutdown(descriptor_, SHUT_RDWR);
  setup_.home->post([self = shared_from_this()] { self->close_socket(); });
}

void tcp_acceptor::stop() {
  auto lock = std::unique_lock{mutex_};
  auto owner = std::exchange(owner_, nullptr);
  lock.unlock();
  close_socket();
}

void tcp_acceptor::close_socket() {
  auto lock = std::unique_lock{mutex_};
  descriptor_ = -1;
  listener_.close();
  lock.unlock();
  setup_.home->leave(this);
}

} // namespace troupe::cluster
