#include "actors/net/tls_identity.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <memory>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace troupe::actors {

namespace {

constexpr auto pem_bytes_max = std::size_t{1} << 20;

using owned_bio = std::unique_ptr<BIO, void (*)(BIO*)>;
using owned_x509 = std::unique_ptr<X509, void (*)(X509*)>;
using shared_pkey = std::shared_ptr<EVP_PKEY>;

template <class... Arguments>
error pem_mistake(fmt::format_string<Arguments...> text, Arguments&&... arguments) {
  ERR_clear_error();
  return fail(
    ec::invalid_config, fmt::format(text, std::forward<Arguments>(arguments)...));
}

template <class Object>
std::string der_of(const Object* x, int (*encode)(const Object*, unsigned char**)) {
  auto result = std::string(static_cast<std::size_t>(std::max(encode(x, nullptr), 0)), 0);
  auto* to = reinterpret_cast<unsigned char*>(result.data());
  if (!result.empty())
    encode(x, &to);
  return result;
}

std::int64_t seconds_of(const ASN1_TIME* x) {
  auto parts = std::tm{};
  return ASN1_TIME_to_tm(x, &parts) == 1 ? timegm(&parts) : 0;
}

std::vector<std::string> dns_names_of(const X509* x) {
  auto result = std::vector<std::string>{};
  auto* names = static_cast<GENERAL_NAMES*>(
    X509_get_ext_d2i(x, NID_subject_alt_name, nullptr, nullptr));
  for (auto i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    const auto* name = sk_GENERAL_NAME_value(names, i);
    if (name->type != GEN_DNS)
      continue;
    auto host = lower_case(
      {reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
       static_cast<std::size_t>(ASN1_STRING_length(name->d.dNSName))});
    if (!host.empty() && std::ranges::all_of(host, [](char y) {
          return y > ' ' && y <= '~';
        }))
      result.push_back(std::move(host));
  }
  GENERAL_NAMES_free(names);
  return result;
}

certificate_summary summarise(const X509* x) {
  const auto issuer = owned_bio{BIO_new(BIO_s_mem()), BIO_vfree};
  X509_NAME_print_ex(issuer.get(), X509_get_issuer_name(x), 0, XN_FLAG_RFC2253);
  char* text = nullptr;
  const auto size = BIO_get_mem_data(issuer.get(), &text);
  auto digest = std::array<unsigned char, 32>{};
  X509_digest(x, EVP_sha256(), digest.data(), nullptr);
  return {
    dns_names_of(x), seconds_of(X509_get0_notBefore(x)),
    seconds_of(X509_get0_notAfter(x)),
    size > 0 ? std::string{text, static_cast<std::size_t>(size)} : std::string{},
    fmt::format("{:02X}", fmt::join(digest, ":"))};
}

/// Without it, OpenSSL would ask at the terminal.
int refuse_password(char*, int, int, void* was_asked) {
  *static_cast<bool*>(was_asked) = true;
  return -1;
}

struct pem_content {
  std::string name;
  std::vector<owned_x509> chain{};
  shared_pkey key{};
};

error why_empty(const pem_text& x) {
  if (x.text.find_first_not_of(" \t\r\n") == std::string::npos)
    return pem_mistake("{} is empty", x.name);
  if (x.text.starts_with("\xFF\xFE") || x.text.starts_with("\xFE\xFF"))
    return pem_mistake("{} is in UTF-16; save it as UTF-8", x.name);
  // A sequence with a length of two or three bytes, or the short one of a private key.
  if (
    x.text.size() > 2 && x.text[0] == '0'
    && (x.text[1] == '\x81' || x.text[1] == '\x82' || x.text[2] == '\x02'))
    return pem_mistake(
      "{} is in DER or PKCS #12, not in PEM; convert it with 'openssl x509 -inform der', "
      "'openssl pkey -inform der' or 'openssl pkcs12 -nodes'",
      x.name);
  if (has_substring(x.text, "CERTIFICATE REQUEST-----"))
    return pem_mistake("{} is a request for a certificate, not the certificate", x.name);
  return pem_mistake("{} has neither a certificate nor a private key in PEM", x.name);
}

expected<pem_content> content_of(const pem_text& x) {
  if (x.text.size() > pem_bytes_max)
    return pem_mistake("{} has more than 1 MiB, so it is no certificate", x.name);
  const auto text = tidy_pem(x.text);
  const auto open = [&text] {
    return owned_bio{
      BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_vfree};
  };
  auto result = pem_content{x.name};
  auto is_encrypted = false;
  ERR_clear_error();
  const auto source = open();
  while (auto* next
         = PEM_read_bio_X509_AUX(source.get(), nullptr, refuse_password, &is_encrypted))
    result.chain.emplace_back(next, X509_free);
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    return pem_mistake("{} has a certificate or key that is damaged or cut off", x.name);
  if (has_substring(text, "PRIVATE KEY-----")) {
    result.key = {
      PEM_read_bio_PrivateKey(open().get(), nullptr, refuse_password, &is_encrypted),
      EVP_PKEY_free};
    if (!result.key && is_encrypted)
      return pem_mistake(
        "the key in {} is encrypted; remove its password with 'openssl pkey'", x.name);
    if (!result.key)
      return pem_mistake("the key in {} is damaged, or of an unknown kind", x.name);
  }
  ERR_clear_error();
  if (result.chain.empty() && !result.key)
    return why_empty(x);
  return {std::move(result)};
}

bool key_fits(const pem_content& key, const owned_x509& certificate) {
  const auto result
    = key.key && X509_check_private_key(certificate.get(), key.key.get()) == 1;
  ERR_clear_error();
  return result;
}

bool is_spare_key(const pem_content& x, const std::vector<pem_content>& all) {
  return x.chain.empty() && std::ranges::none_of(all, [&](const pem_content& y) {
           return !y.chain.empty() && key_fits(x, y.chain.front());
         });
}

error why_without_key(const pem_content& x, const std::vector<pem_content>& all) {
  const auto* meant = x.key ? &x : nullptr;
  for (const auto& y : all)
    if (meant == nullptr && is_spare_key(y, all))
      meant = &y;
  if (meant == nullptr)
    return pem_mistake(
      "the key of the certificate in {} is missing; append it, or name its file too",
      x.name);
  if (std::ranges::any_of(x.chain, [&](const auto& y) { return key_fits(*meant, y); }))
    return pem_mistake(
      "the certificates in {} are in the wrong order; that of the key must be the first",
      x.name);
  return pem_mistake(
    "the key in {} does not fit the certificate in {}", meant->name, x.name);
}

expected<pem_text> read_pem_file(const std::string& path) {
  auto failure = std::error_code{};
  // Opening a pipe could block for ever.
  if (!std::filesystem::is_regular_file(path, failure))
    return pem_mistake(
      "cannot read {}: {}", path, failure ? failure.message() : "it is no regular file");
  auto file = std::ifstream{path, std::ios::binary};
  auto result = pem_text{path, {}};
  auto block = std::array<char, 4'096>{};
  while (file && result.text.size() <= pem_bytes_max) {
    file.read(block.data(), block.size());
    result.text.append(block.data(), static_cast<std::size_t>(file.gcount()));
  }
  if (!file.is_open() || file.bad())
    return pem_mistake(
      "cannot read {}: {}", path, std::generic_category().message(errno));
  return result;
}

} // namespace

std::optional<certificate_summary> summary_of(std::string_view der) {
  const auto* from = reinterpret_cast<const unsigned char*>(der.data());
  const auto x
    = owned_x509{d2i_X509(nullptr, &from, static_cast<long>(der.size())), X509_free};
  ERR_clear_error();
  return x ? std::optional{summarise(x.get())} : std::nullopt;
}

expected<std::vector<pem_text>> read_pem_files(const std::vector<std::string>& paths) {
  auto result = std::vector<pem_text>{};
  for (const auto& path : paths) {
    auto failure = std::error_code{}; // Reading reports it.
    const auto files = std::filesystem::is_directory(path, failure)
                         ? std::vector{path + "/fullchain.pem", path + "/privkey.pem"}
                         : std::vector{path};
    for (const auto& file : files) {
      auto text = read_pem_file(file);
      if (!text)
        return text.error();
      result.push_back(std::move(*text));
    }
  }
  return result;
}

expected<std::vector<tls_identity>> identities_in(const std::vector<pem_text>& texts) {
  auto all = std::vector<pem_content>{};
  for (const auto& x : texts) {
    auto content = content_of(x);
    if (!content)
      return content.error();
    all.push_back(std::move(*content));
  }
  auto result = std::vector<tls_identity>{};
  for (const auto& x : all) {
    if (x.chain.empty())
      continue;
    const auto owner = std::ranges::find_if(
      all, [&](const pem_content& y) { return key_fits(y, x.chain.front()); });
    if (owner == all.end())
      return why_without_key(x, all);
    auto& made = result.emplace_back();
    for (const auto& each : x.chain)
      made.chain.push_back(der_of<X509>(each.get(), i2d_X509));
    made.key = secret{der_of<EVP_PKEY>(owner->key.get(), i2d_PrivateKey)};
    made.summary = summarise(x.chain.front().get());
    made.origin = x.name;
  }
  for (const auto& x : all)
    if (is_spare_key(x, all))
      return pem_mistake("{} has a key, but its certificate is missing", x.name);
  return result;
}

std::string tidy_pem(std::string_view text) {
  constexpr auto order_mark = std::string_view{"\xEF\xBB\xBF"};
  constexpr auto begin = std::string_view{"-----BEGIN "};
  auto result = std::string{};
  for (auto rest = text; !rest.empty();) {
    const auto is_line_start = result.empty() || result.back() == '\n';
    if (rest.starts_with(order_mark)) {
      rest.remove_prefix(order_mark.size());
      continue;
    }
    if (rest.starts_with(begin) && result.ends_with("-----"))
      result += '\n';
    if (
      !rest.starts_with("\r\n")
      && !(is_line_start && (rest[0] == ' ' || rest[0] == '\t')))
      result += rest[0] == '\r' ? '\n' : rest[0];
    rest.remove_prefix(1);
  }
  return result + '\n';
}

} // namespace troupe::actors
