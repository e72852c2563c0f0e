#include "actors/base/containers.hpp"
#include "storage/objects/s3_signature.hpp"
#include "storage/objects/sha256.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;

namespace {

/// Signs a GET with the key and the time of the examples in Amazon's reference for S3.
std::vector<std::string>
signed_headers(std::string url, std::vector<std::string> headers = {}) {
  auto request
    = actors::web_request{.url = std::move(url), .headers = std::move(headers)};
  sign_s3_request(
    request, sha256_of(""),
    {"AKIAIOSFODNN7EXAMPLE", secret{"wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}},
    "us-east-1", wall_point{std::chrono::seconds{1'369'353'600}});
  return request.headers;
}

} // namespace

TEST_CASE("s3_signature: the examples of Amazon get their signatures") {
  const auto origin = std::string{"https://examplebucket.s3.amazonaws.com"};
  CHECK(
    signed_headers(origin + "/test.txt", {"range: bytes=0-9"}).back()
    == "authorization: AWS4-HMAC-SHA256 "
       "Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
       "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
       "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  CHECK(
    signed_headers(origin + "/?max-keys=2&prefix=J")
      .back()
      .ends_with("=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
}

TEST_CASE("s3_signature: the host has a port unless that is the scheme's default") {
  CHECK(has_element(signed_headers("https://e:443/b"), "host: e"));
  CHECK(has_element(signed_headers("http://[::1]:80/b"), "host: [::1]"));
  CHECK(has_element(signed_headers("http://e:443/b"), "host: e:443"));
  CHECK(has_element(signed_headers("http://e:8080/b?prefix=a"), "host: e:8080"));
}
