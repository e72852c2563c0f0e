/// The keys that protect the passwords of full logins before MySQL. As a MySQL server does,
/// the node makes them itself. They are in memory only. Runs on the loop of the SQL port.
#pragma once

#include "actors/net/tls_io.hpp"
#include "router/sql/protocol/sha2_password.hpp"

#include <future>
#include <memory>
#include <optional>

namespace troupe::sql {

class login_keys {
public:
  /// Begins to make the RSA key on another thread, unless that has been done.
  void prepare();

  /// Null if OpenSSL has failed. Within about 0.2 s after `prepare`, it waits for the key.
  [[nodiscard]] const rsa_key* rsa();

  /// A self-signed one, for a node that has no other. Null if OpenSSL has failed.
  [[nodiscard]] std::shared_ptr<const actors::tls_certificates> certificate();

private:
  std::shared_future<std::optional<rsa_key>> rsa_;
  std::shared_ptr<const actors::tls_certificates> certificate_;
};

} // namespace troupe::sql
