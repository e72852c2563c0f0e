#include "cluster/tcp/asio_admission.hpp"

#include <map>

namespace troupe::cluster {

namespace {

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

} // namespace troupe::cluster
