#include "router/front/routes/tls_choices.hpp"

#include "actors/base/containers.hpp"
#include "actors/net/tls_io.hpp"

#include <algorithm>

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace troupe::router::front {

namespace {

actors::tls_context trial_context() { return {SSL_CTX_new(TLS_method()), SSL_CTX_free}; }

// The context of the chosen certificate would replace a list of the first context.
int set_own_ciphers(SSL* ssl, int*, void* list) {
  return SSL_set_cipher_list(ssl, static_cast<const char*>(list));
}

} // namespace

std::vector<std::string> ciphers_in(const std::string& list) {
  const auto context = trial_context();
  auto result = std::vector<std::string>{};
  SSL_CTX_set_ciphersuites(context.get(), "");
  if (SSL_CTX_set_cipher_list(context.get(), (list + ":!PSK:!SRP").c_str()) == 1) {
    const auto* all = SSL_CTX_get_ciphers(context.get());
    for (auto i = 0; i < sk_SSL_CIPHER_num(all); ++i)
      result.emplace_back(SSL_CIPHER_get_name(sk_SSL_CIPHER_value(all, i)));
  }
  ERR_clear_error();
  return result;
}

bool has_ciphers(const std::string& list, const std::string& part) {
  const auto all = ciphers_in(list);
  const auto wanted = ciphers_in(part);
  return !wanted.empty() && std::ranges::all_of(wanted, [&](const std::string& x) {
    return has_element(all, x);
  });
}

bool are_curves(const std::string& list) {
  const auto result = SSL_CTX_set1_groups_list(trial_context().get(), list.c_str()) == 1;
  ERR_clear_error();
  return result;
}

void narrow_offer(
  const actors::tls_certificates& x, const std::string& ciphers,
  const std::string& curves, bool has_tickets) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): OpenSSL only hands it back.
  auto* list = const_cast<char*>(ciphers.c_str());
  if (!ciphers.empty())
    SSL_CTX_set_client_hello_cb(x.entrance(), set_own_ciphers, list);
  if (!curves.empty())
    SSL_CTX_set1_groups_list(x.entrance(), curves.c_str());
  if (!has_tickets) {
    SSL_CTX_set_options(x.entrance(), SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(x.entrance(), 0);
  }
}

} // namespace troupe::router::front
