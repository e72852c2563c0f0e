#include "storage/objects/s3_signature.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/iso_time.hpp"
#include "actors/base/text.hpp"
#include "storage/objects/sha256.hpp"

#include <map>
#include <string_view>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

/// Leaves out the scheme's default port, because a proxy may remove it from the header.
std::string host_of(std::string_view origin) {
  const auto default_port
    = std::string_view{origin.starts_with("https:") ? ":443" : ":80"};
  if (origin.ends_with(default_port))
    origin.remove_suffix(default_port.size());
  return std::string{origin.substr(origin.find("://") + 3)};
}

} // namespace

void sign_s3_request(
  actors::web_request& x, const std::string& checksum, const s3_credentials& credentials,
  const std::string& region, wall_point now) {
  auto time = iso_time(now).substr(0, 19) + 'Z';
  std::erase_if(time, [](char y) { return y == '-' || y == ':'; });
  const auto path_begin = x.url.find('/', x.url.find("://") + 3);
  const auto path_end = x.url.find('?');
  const auto path = x.url.substr(path_begin, path_end - path_begin);
  const auto query = path_end == std::string::npos ? "" : x.url.substr(path_end + 1);
  x.headers.push_back("host: " + host_of(x.url.substr(0, path_begin)));
  x.headers.push_back("x-amz-content-sha256: " + checksum);
  x.headers.push_back("x-amz-date: " + time);
  if (const auto& token = credentials.session_token.reveal(); !token.empty())
    x.headers.push_back("x-amz-security-token: " + token);
  auto sorted = std::map<std::string, std::string>{};
  for (const auto& line : x.headers)
    sorted[line.substr(0, line.find(':'))] = trimmed(line.substr(line.find(':') + 1));
  const auto names = join(sorted, ";", [](const auto& y) { return y.first; });
  const auto lines
    = join(sorted, "\n", [](const auto& y) { return y.first + ':' + y.second; });
  const auto canonical = fmt::format(
    "{}\n{}\n{}\n{}\n\n{}\n{}", x.method, path, query, lines, names, checksum);
  const auto scope = fmt::format("{}/{}/s3/aws4_request", time.substr(0, 8), region);
  auto key = "AWS4" + credentials.key.reveal();
  for (const auto& part : split(scope, '/'))
    key = hmac_sha256_of(key, part);
  const auto signature = hmac_sha256_of(
    key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, sha256_of(canonical)));
  x.headers.push_back(fmt::format(
    "authorization: AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
    credentials.key_id, scope, names, to_hex(signature)));
}

} // namespace troupe::storage
