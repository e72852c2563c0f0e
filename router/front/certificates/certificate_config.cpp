#include "router/front/certificates/certificate_config.hpp"

#include "cluster/keys/published_keys.hpp"
#include "router/front/routes/tls_choices.hpp"

#include <algorithm>

namespace troupe::router::front {

using namespace std::chrono_literals;

const std::vector<config_key>& certificate_config::keys() {
  using c = certificate_config;
  constexpr auto key = config_section<c>{"front"};
  static const auto result = std::vector{
    key(
      "certificate_warning", &c::certificate_warning, {0ms, std::chrono::days{3'650}},
      "Raises an alert when a certificate of a site or of the catalog expires within this "
      "time. For one from ACME, the time is at most a sixth of its life."),
    key(
      "ticket_key_life", &c::ticket_key_life, {1s, std::chrono::days{7}},
      "How long all nodes encrypt session tickets with the same key. Shorter limits what a "
      "stolen key reveals; below 2 h, more clients need a full handshake."),
    key(
      "tls_ciphers", &c::tls_ciphers,
      "Narrows the ciphers of TLS 1.2, as a list of OpenSSL: \"ECDHE+AESGCM\". Empty: ECDHE "
      "with AES-GCM or ChaCha20-Poly1305. Others cannot be added."),
    key(
      "tls_curves", &c::tls_curves,
      "The curves for the key exchange, for example \"X25519:secp384r1\". Empty: those of "
      "OpenSSL."),
    key(
      "tls_tickets", &c::tls_tickets,
      "Lets clients resume sessions with tickets. Without them, each connection needs a full "
      "handshake.")};
  return result;
}

error certificate_config::validate() const {
  if (!tls_ciphers.empty() && !has_ciphers(offered_ciphers, tls_ciphers))
    return fail(
      ec::invalid_config,
      std::string{"front.tls_ciphers must name only ciphers of "} + offered_ciphers);
  if (!tls_curves.empty() && !are_curves(tls_curves))
    return fail(
      ec::invalid_config, "front.tls_curves must name curves, such as X25519:secp384r1");
  return check_ranges(keys(), *this);
}

const std::vector<config_key>& acme_config::keys() {
  using c = acme_config;
  constexpr auto key = config_section<c>{"acme"};
  static const auto result = std::vector{
    key(
      "directory", &c::directory,
      "URL of the ACME directory of the authority that issues certificates for sites with "
      "tls = \"auto\". Empty: this node orders none."),
    key(
      "contact", &c::contact,
      "Mail address at which the authority can reach you. Some authorities need none."),
    key(
      "agree_to_terms", &c::agree_to_terms,
      "Whether you agree to the certificate authority's terms of service. Nothing is "
      "ordered without it."),
    key(
      "ca_file", &c::ca_file,
      "A PEM file with the authorities of the directory's HTTPS certificate. Empty means "
      "those of the system."),
    key(
      "retry_min", &c::retry_min, {1s, 24h},
      "Pause after the first failed order for a host. It doubles with each further failure. "
      "Shorter can exceed the authority's rate limits."),
    key(
      "retry_max", &c::retry_max, {1s, std::chrono::days{7}},
      "Longest pause between failed orders, unless the authority asks for a longer one."),
    key(
      "lease", &c::lease, {1s, 1h},
      "Another node takes over an order when its node has been silent for this long. "
      "Shorter can repeat an order of a slow node.")};
  return result;
}

std::string acme_config::missing() const {
  if (directory.empty())
    return "Set acme.directory to the URL of your authority's ACME directory, and "
           "acme.agree_to_terms = true";
  return agree_to_terms
           ? ""
           : "Read the authority's terms of service, and set acme.agree_to_terms = true";
}

error acme_config::validate() const {
  if (!directory.empty() && cluster::check_key_url(directory))
    return fail(
      ec::invalid_config,
      "acme.directory must be a URL that begins with https:// and has no user or password; "
      "http:// is for localhost only");
  if (
    !contact.empty()
    && (std::ranges::count(contact, '@') != 1 || !std::ranges::all_of(contact, [](char x) {
          return x > ' ' && x <= '~' && x != ',' && x != '<';
        })))
    return fail(
      ec::invalid_config,
      "acme.contact must be one mail address, such as ann@shop.example");
  if (retry_max < retry_min)
    return fail(ec::invalid_config, "acme.retry_max must be at least acme.retry_min");
  return check_ranges(keys(), *this);
}

} // namespace troupe::router::front
