// Damages the smaller formats: tokens, keys, frames of links, the files of backups, answers of S3,
// sessions, JSON of requests, and fields of HTTP.
#include "actors/base/encoding.hpp"
#include "apps/backup/manifest.hpp"
#include "cluster/keys/published_keys.hpp"
#include "cluster/keys/token.hpp"
#include "cluster/link/framing.hpp"
#include "cluster/link/link_wire.hpp"
#include "router/front/certificates/tls_signing_key.hpp"
#include "router/front/routes/passwords.hpp"
#include "router/front/routes/static_file.hpp"
#include "router/sessions/stored_value_wire.hpp"
#include "storage/objects/s3_xml.hpp"
#include "storage/repository/backup_list.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::test;
using namespace std::literals;

namespace {

constexpr auto format_bits
  = std::array{"["sv,     "{"sv, R"(")"sv, "null"sv, "-"sv,     "18446744073709551615"sv,
               "1e999"sv, ":"sv, "<"sv,    "&#0;"sv, "a:1:{"sv, "\xff"sv,
               "\0"sv,    ","sv};

struct fuzzed_format {
  std::string sample;
  void (*read)(const std::string&);
};

void read_token(const std::string& x) {
  const auto part = troupe::to_base64url(x);
  const auto token = part + '.' + part + ".AAAA";
  const auto known = std::vector<cluster::token_issuer>{{"login", "i", "a"}};
  static_cast<void>(cluster::claims_issuer(token, known));
  expect(!cluster::check_token(token, known, 1, 1s), x, "a token needs no signature");
}

void read_frames(const std::string& x) {
  static_cast<void>(cluster::decode_link_frame(x));
  auto frames = cluster::frame_reader{1'000};
  frames.feed(as_bytes(x));
  static_cast<void>(frames.next());
}

std::vector<fuzzed_format> backup_formats() {
  auto shard = storage::stored_shard{};
  shard.slots = {{slot{0}, slot{99}}};
  shard.rows_sha256 = shard.index_sha256 = std::string(64, 'a');
  auto list = storage::backup_list{};
  list.shards = {shard};
  auto index = storage::shard_index{};
  index.layers.resize(1);
  auto manifest = apps::backup::manifest{};
  manifest.shards.resize(1);
  manifest.missing_slots = shard.slots;
  return {
    {to_text(list),
     [](const auto& x) { static_cast<void>(storage::parse_backup_list(x)); }},
    {to_text(index),
     [](const auto& x) { static_cast<void>(storage::parse_shard_index(x)); }},
    {to_json(manifest),
     [](const auto& x) { static_cast<void>(apps::backup::parse_manifest(x)); }},
    {"<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>a</Key><Size>1</Size>"
     "<LastModified>2026-01-01T00:00:00.000Z</LastModified></Contents></ListBucketResult>",
     [](const auto& x) { static_cast<void>(storage::parse_s3_page(x)); }}};
}

std::vector<fuzzed_format> request_formats() {
  return {
    {R"({"alg":"RS256","kid":"k","iss":"i","aud":["a"],"sub":"ann","exp":9})",
     read_token},
    {R"({"keys":[{"kty":"RSA","n":"AQAB","e":"AQAB","x5c":["AA"]},)"
     R"({"kty":"EC","crv":"P-256","x":"AQAB","y":"AQAB","use":"sig"}],"jwks_uri":"https://a"})",
     [](const auto& x) {
       static_cast<void>(cluster::read_public_keys(x));
       static_cast<void>(cluster::read_key_document(x));
     }},
    {"\x0a\x08\x08\x01\x10\x02\x1a\x02xy", read_frames},
    {std::string(40, '\0'), read_frames},
    {R"(a|a:1:{i:0;O:1:"C":1:{s:1:"p";d:1.5;}}user|s:3:"ann";)",
     [](const auto& x) { static_cast<void>(php_value(x, "user")); }},
    {"\xac\xed\0\5t\0\3ann"s, [](const auto& x) { static_cast<void>(java_value(x)); }},
    {R"({"a": {"b": 12, "c": [true, "\u00e4"]}})",
     [](const auto& x) { static_cast<void>(json_value(x, "a.b")); }},
    {"bytes=10-20",
     [](const auto& x) { static_cast<void>(router::front::range_in(x, 100)); }},
    {"ann:$apr1$salt$hash\nbob:{SHA}AAAA\n",
     [](const auto& x) { static_cast<void>(router::front::problem_of_passwords(x)); }}};
}

} // namespace

int main(int count, char** arguments) {
  auto all = request_formats();
  std::ranges::move(backup_formats(), std::back_inserter(all));
  return run_fuzzer(count, arguments, [&](random_source& random) {
    const auto& x = all[random.below(all.size())];
    x.read(damaged(x.sample, format_bits, random));
  });
}
