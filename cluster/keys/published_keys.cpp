#include "cluster/keys/published_keys.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text_gate.hpp"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

namespace troupe::cluster {

namespace {

using nlohmann::json;

constexpr auto key_url_bytes_max = std::size_t{2'048};

error no_key(std::string why) { return fail(ec::invalid_argument, std::move(why)); }

std::string member_text(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

std::string member_bytes(const json& object, const char* name) {
  return from_any_base64(member_text(object, name)).value_or("");
}

bool is_for_signatures(const json& key) {
  const auto use = member_text(key, "use");
  const auto uses = key.find("key_ops");
  return (use.empty() || use == "sig")
         && (uses == key.end() || std::any_of(uses->begin(), uses->end(), [](const json& x) {
               return x.is_string() && x.get<std::string>() == "verify";
             }));
}

expected<public_key> numbers_of_web_key(const json& key) {
  const auto type = member_text(key, "kty");
  if (type == "oct")
    return no_key("this is a shared secret; the issuer must sign with a private key");
  if (type == "RSA" && key.contains("n"))
    return public_key::from_rsa(member_bytes(key, "n"), member_bytes(key, "e"));
  if ((type == "EC" || type == "OKP") && key.contains("x"))
    return public_key::from_curve(
      member_text(key, "crv"), member_bytes(key, "x"), member_bytes(key, "y"));
  if (const auto chain = key.find("x5c"); chain != key.end() && chain->is_array()
                                          && !chain->empty()
                                          && chain->front().is_string())
    return public_key::from_der(
      from_any_base64(chain->front().get<std::string>()).value_or(""));
  return no_key(
    "a JSON Web Key needs 'kty' RSA with 'n' and 'e', or EC or OKP with 'crv' and 'x'");
}

expected<public_key> read_web_key(const json& key) {
  if (key.contains("d"))
    return private_key_refused();
  if (!is_for_signatures(key))
    return no_key("its 'use' or 'key_ops' says that it is not for signatures");
  const auto plain = numbers_of_web_key(key);
  if (!plain)
    return plain.error();
  return plain->named(member_text(key, "kid"), member_text(key, "alg"));
}

/// RFC 7517, 5: keys that cannot be used are ignored.
expected<key_document> read_web_key_set(const json& list) {
  if (!list.is_array())
    return no_key("its 'keys' is no list");
  if (list.size() > issuer_keys_max)
    return no_key("it has more than " + std::to_string(issuer_keys_max) + " keys");
  auto result = key_document{.why_none = "the set of keys is empty"};
  for (const auto& each : list) {
    auto key = read_web_key(each);
    if (key)
      result.keys.push_back(std::move(*key));
    else
      result.why_none
        = "no key of the set can be used; the last one: " + sentence_of(key.error());
  }
  if (!result.keys.empty())
    result.why_none.clear();
  return result;
}

expected<std::vector<public_key>> as_list(expected<public_key> key) {
  if (!key)
    return std::move(key.error());
  return std::vector<public_key>{std::move(*key)};
}

expected<std::vector<public_key>> read_json_keys(std::string_view text) {
  const auto root = json::parse(gated_json(text), nullptr, false);
  if (!root.is_object())
    return no_key("this begins like a JSON Web Key, but is no valid JSON");
  if (root.contains("jwks_uri"))
    return no_key("this is the configuration of a provider; write its jwks_uri instead");
  if (!root.contains("keys"))
    return as_list(read_web_key(root));
  auto set = read_web_key_set(root.at("keys"));
  if (!set)
    return std::move(set.error());
  if (set->keys.empty())
    return no_key(set->why_none);
  return std::move(set->keys);
}

expected<public_key> read_base64_key(std::string_view text) {
  const auto bytes = from_any_base64(text);
  if (!bytes)
    return no_key(
      "this is no public key; write a key or certificate in PEM or base64, or a JSON Web Key");
  return public_key::from_der(*bytes);
}

constexpr auto pem_begin = std::string_view{"-----BEGIN "};
constexpr auto pem_dashes = std::string_view{"-----"};

/// OpenSSL's reader is not used, because it refuses indented and joined lines.
expected<std::vector<public_key>> read_pem_keys(std::string_view text) {
  auto result = std::vector<public_key>{};
  auto failure = no_key("the line -----END is missing");
  for (auto at = text.find(pem_begin); at != text.npos; at = text.find(pem_begin)) {
    text.remove_prefix(at + pem_begin.size());
    const auto label = text.substr(0, text.find(pem_dashes));
    const auto end = text.find("-----END ");
    const auto begin = label.size() + pem_dashes.size();
    if (end == text.npos || end < begin || result.size() == issuer_keys_max)
      break;
    // What follows the first certificate are those of authorities, which sign no tokens.
    const auto is_certificate = label.ends_with("CERTIFICATE");
    if (is_certificate && !result.empty())
      break;
    auto key = read_base64_key(text.substr(begin, end - begin));
    if (key)
      result.push_back(std::move(*key));
    else
      failure = std::move(key.error());
    if (is_certificate)
      break;
  }
  if (result.empty())
    return failure;
  return result;
}

bool is_loopback_authority(std::string_view x) {
  const auto port = x.rfind(':');
  const auto host = x.ends_with(']') ? x : x.substr(0, port);
  return host == "localhost" || host == "[::1]"
         || (host.starts_with("127.") && std::ranges::count(host, '.') == 3
             && host.find_first_not_of("0123456789.") == host.npos);
}

} // namespace

expected<std::vector<public_key>> read_public_keys(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  if (text.find("PRIVATE KEY") != text.npos)
    return private_key_refused();
  if (text.starts_with('{'))
    return read_json_keys(text);
  if (text.find(pem_begin) != text.npos)
    return read_pem_keys(text);
  if (text.starts_with("https://") || text.starts_with("http://"))
    return no_key("this is a URL; write it as jwks_uri");
  return as_list(read_base64_key(text));
}

expected<key_document> read_key_document(std::string_view text) {
  const auto root = json::parse(gated_json(text), nullptr, false);
  if (!root.is_object())
    return no_key("the answer is no JSON object");
  if (root.contains("keys"))
    return read_web_key_set(root.at("keys"));
  auto result = key_document{
    .jwks_uri = member_text(root, "jwks_uri"), .issuer = member_text(root, "issuer")};
  if (result.jwks_uri.empty())
    return no_key("the answer has neither 'keys' nor 'jwks_uri'");
  return result;
}

error check_key_url(std::string_view url) {
  const auto is_plain = url.starts_with("http://");
  if (!is_plain && !url.starts_with("https://"))
    return no_key("the URL must begin with https://");
  const auto is_visible = [](char x) { return x > ' ' && x <= '~' && x != '\\'; };
  if (url.size() > key_url_bytes_max || !std::ranges::all_of(url, is_visible))
    return no_key("the URL must have at most 2048 visible ASCII characters, and no \\");
  const auto rest = url.substr(url.find("//") + 2);
  const auto authority = rest.substr(0, rest.find_first_of("/?#"));
  if (authority.empty() || authority.find('@') != authority.npos)
    return no_key("the URL needs a host, and must not have a user or password");
  if (is_plain && !is_loopback_authority(authority))
    return no_key(
      "the URL must begin with https://, or others could replace the keys on their way; "
      "http:// is for localhost only");
  return {};
}

std::string discovery_url(std::string_view issuer) {
  if (issuer.ends_with('/'))
    issuer.remove_suffix(1);
  return std::string{issuer} + "/.well-known/openid-configuration";
}

} // namespace troupe::cluster
