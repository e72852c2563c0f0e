/// The TCP transport, with which actors listen for and dial other nodes outside of simulations. Its
/// sockets run on the same event loop as those actors. Host names are resolved asynchronously by
/// `dial`, and synchronously by `listen`. Thread-safe.
///
/// A pending read, dial or listener holds a strong reference to its owning actor. So that actor
/// must quit explicitly; dropping its handles does not end it.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/time.hpp"
#include "actors/remote/transport.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

namespace troupe::actors {
class event_loop;
class port_account;
} // namespace troupe::actors

namespace troupe::cluster {

class tls_keys;

struct asio_transport_config {
  /// How long a closed connection may take to send what is queued.
  std::chrono::milliseconds linger{1'000};

  /// Bytes read before anybody asks for them, per connection; one chunk of at most 256 KiB may come
  /// on top. Larger saves wake-ups when the owner is slow, smaller saves memory.
  std::size_t read_ahead_bytes = 256U << 10;

  /// Pause after an accept that failed, as it does when descriptors run out.
  std::chrono::milliseconds accept_backoff{100};

  /// The pre-shared TLS keys that authenticate both ends. Null: no authentication or encryption.
  std::shared_ptr<const tls_keys> keys{};

  /// Limits the accepted connections. Null: no limit. Must outlive all connection handles.
  actors::port_account* account = nullptr;

  /// None, or ec::invalid_config naming key, value and range.
  [[nodiscard]] error validate() const;
};

class asio_transport final : public actors::transport {
public:
  /// Told of each accept that failed, on the loop's thread.
  using accept_failure_handler = std::function<void(const error&)>;

  /// @pre `config` is valid. `loop` outlives the transport and all handles.
  explicit asio_transport(
    actors::event_loop& loop, asio_transport_config config = {},
    accept_failure_handler accept_failed = {});

  /// Closes all connections without notifying their owners. Sends queued bytes only if that does
  /// not block. Handles that outlive the transport do nothing.
  /// @pre not called on the loop's thread.
  ~asio_transport() override;

  [[nodiscard]] expected<std::unique_ptr<actors::listener>>
  listen(const actors::address& where, actors::listener_owner owner) override;

  /// Connects to `where`, and sends `owner` either `connected` or `dial_failed`, with `id`.
  void dial(
    const actors::address& where, actors::dial_id id, duration deadline,
    actors::dial_owner owner) override;

  /// Accepts that failed so far.
  [[nodiscard]] std::uint64_t accept_failure_count() const;

private:
  struct shared;
  std::shared_ptr<shared> shared_;
};

} // namespace troupe::cluster
