// Feeds damaged input to what precedes HTTP on a connection: the PROXY protocol and TLS.

#include "actors/net/tls_io.hpp"
#include "router/http/proxy_header_io.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <cstddef>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::router::test {
namespace {

using namespace std::string_view_literals;
using state = proxy_header::state;

// -- the PROXY protocol

constexpr auto headers = std::to_array<std::string_view>(
  {"PROXY TCP4 10.0.0.7 10.0.0.1 5000 80\r\n"sv, "PROXY TCP6 2001::9 ::1 5000 80\r\n"sv,
   "PROXY UNKNOWN\r\n"sv,
   "\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\x0a\0\0\x07\x0a\0\0\x01\x10\0\0\x50"sv,
   "\r\n\r\n\0\r\nQUIT\n\x20\0\0\0"sv});

constexpr auto parts = std::to_array<std::string_view>(
  {"PROXY "sv, "TCP4 "sv, " "sv, "\r\n"sv, "\0"sv, "!"sv, "\xff\xff"sv, "::"sv,
   "9999"sv});

void check_proxy_header(random_source& random) {
  const auto input
    = damaged(std::string{any_of(headers, random)} + "GET / HTTP/1.1\r\n", parts, random);
  const auto whole = parse_proxy_header(input);
  expect(whole.bytes <= input.size(), input, "the header is longer than the input");
  for (std::size_t i = 0; i < input.size(); ++i) {
    const auto part = parse_proxy_header(std::string_view{input}.substr(0, i));
    expect(
      part.is == state::partial || (part.is == whole.is && part.bytes == whole.bytes),
      input,
      "the first " + std::to_string(i) + " bytes are read in another way than the whole");
  }
}

// -- TLS

/// Writes a certificate and its key to a temporary file, and deletes it at the end.
class certificate_file {
public:
  certificate_file() {
    const auto key = std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)>{
      EVP_EC_gen("P-256"), EVP_PKEY_free};
    const auto made = std::unique_ptr<X509, void (*)(X509*)>{X509_new(), X509_free};
    X509_gmtime_adj(X509_getm_notBefore(made.get()), 0);
    X509_gmtime_adj(X509_getm_notAfter(made.get()), 86'400);
    X509_set_pubkey(made.get(), key.get());
    X509_sign(made.get(), key.get(), EVP_sha256());
    auto* file = ::fdopen(::mkstemp(path_.data()), "w");
    PEM_write_X509(file, made.get());
    PEM_write_PrivateKey(file, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    std::fclose(file);
  }
  certificate_file(const certificate_file&) = delete;
  certificate_file& operator=(const certificate_file&) = delete;
  ~certificate_file() { ::unlink(path_.c_str()); }

  [[nodiscard]] const std::string& path() const { return path_; }

private:
  std::string path_ = "/tmp/preface_fuzz.XXXXXX";
};

/// The first message of a client.
std::string client_hello() {
  const auto context = std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)>{
    SSL_CTX_new(TLS_client_method()), SSL_CTX_free};
  const auto client
    = std::unique_ptr<SSL, void (*)(SSL*)>{SSL_new(context.get()), SSL_free};
  auto* output = BIO_new(BIO_s_mem());
  SSL_set_bio(client.get(), BIO_new(BIO_s_mem()), output); // Takes both.
  SSL_set_tlsext_host_name(client.get(), "shop.example");
  constexpr auto protocols = "\x02h2\x08http/1.1"sv;
  SSL_set_alpn_protos(
    client.get(), reinterpret_cast<const unsigned char*>(protocols.data()),
    static_cast<unsigned>(protocols.size()));
  SSL_connect(client.get());
  auto result = std::string(4'096, '\0');
  result.resize(static_cast<std::size_t>(
    BIO_read(output, result.data(), static_cast<int>(result.size()))));
  return result;
}

void check_tls(
  const std::shared_ptr<const actors::tls_certificates>& keys, const std::string& hello,
  random_source& random) {
  auto ends = std::array{-1, -1};
  ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data());
  {
    auto session = actors::tls_session{keys, ends[0]};
    const auto tail = damaged(hello, parts, random);
    const auto input = damaged(hello, parts, random) + tail;
    const auto sent = ::send(ends[1], input.data(), input.size(), MSG_NOSIGNAL);
    auto output = std::array<char, 100>{};
    const auto read = session.read(output.data(), output.size());
    expect(
      sent > 0 && read.bytes == 0, input,
      "there is content before the end of the handshake");
    session.end_output();
  }
  for (const auto x : ends)
    ::close(x);
}

} // namespace
} // namespace troupe::router::test

int main(int count, char** arguments) {
  using namespace troupe::router;
  const auto keys = [] {
    const auto file = test::certificate_file{};
    return troupe::actors::tls_certificates::load({file.path()});
  }();
  if (!keys)
    return 1;
  const auto hello = test::client_hello();
  return test::run_fuzzer(count, arguments, [&](troupe::random_source& random) {
    for (auto i = 0; i < 20; ++i) // It is faster than TLS.
      test::check_proxy_header(random);
    test::check_tls(*keys, hello, random);
  });
}
