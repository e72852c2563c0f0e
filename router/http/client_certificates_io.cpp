#include "router/http/client_certificates_io.hpp"

#include "router/http/certificates_io.hpp"
#include "router/http/client_tls_config.hpp"

#include <utility>

namespace troupe::router {

expected<std::function<std::shared_ptr<const tls_certificates>()>>
client_certificates(const parts::environment& in) {
  using result = std::function<std::shared_ptr<const tls_certificates>()>;
  const auto& config = in.config_of<client_tls_config>();
  if (config.certificates.empty())
    return result{};
  auto opened = front_certificates::open(
    config.certificates, config.certificates_interval, in.context.log);
  if (!opened)
    return fail(
      code_of(opened.error()), "tls.certificates: " + sentence_of(opened.error()));
  return result{
    [files = std::shared_ptr{std::move(*opened)}] { return files->current(); }};
}

} // namespace troupe::router
