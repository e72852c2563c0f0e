// Feeds random requests to the HTTP parser: valid ones with random damage. The parser must
// read the same, however the input is cut, and servers must read from us what we have read.

#include "router/front/routes/forwarding.hpp"
#include "router/front/routes/path.hpp"
#include "tests/router/http/transcript.hpp"
#include "tests/support/fuzz.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::test {
using namespace troupe::router::front;

namespace {

constexpr auto limits = head_limits{.bytes_max = 300, .fields_max = 8};

constexpr auto parts = std::to_array<std::string_view>(
  {"GET ",
   "POST ",
   "HEAD ",
   "/",
   "/a?b ",
   "* ",
   "http://h/x ",
   " HTTP/1.1\r\n",
   "HTTP/1.1\r\n",
   "HTTP/1.0\r\n",
   "Host: a\r\n",
   "Content-Length: 4\r\n",
   "Content-Length: 0\r\n",
   "Transfer-Encoding: chunked\r\n",
   "Connection: close\r\n",
   "Connection: upgrade, x\r\n",
   "Upgrade: websocket\r\n",
   "Expect: 100-continue\r\n",
   "X: y\r\n",
   "\r\n",
   "\n",
   "\r",
   "4\r\nabcd\r\n",
   "0\r\n",
   "0\r\n\r\n",
   "1;x=y\r\na\r\n",
   "abcd",
   "/../",
   "/..;/",
   ";x/",
   "%2e",
   " ",
   ":",
   "\t",
   ","});

constexpr auto requests = std::to_array<std::string_view>(
  {"GET /a HTTP/1.1\r\nHost: a\r\nX: y\r\n\r\n",
   "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\nabcd",
   "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
   "4\r\nabcd\r\n1;x\r\na\r\n0\r\nX: y\r\n\r\n",
   "GET http://b/ HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"});

std::string make_input(random_source& random) {
  auto result = std::string{};
  for (auto n = random.between(1, 4); n > 0; --n)
    result += any_of(requests, random);
  return damaged(std::move(result), parts, random);
}

std::vector<std::string_view> cut(std::string_view input, random_source& random) {
  auto result = std::vector<std::string_view>{};
  while (!input.empty()) {
    const auto count = std::min<std::size_t>(random.between(1, 40), input.size());
    result.push_back(input.substr(0, count));
    input.remove_prefix(count);
  }
  return result;
}

void check_pieces(const std::string& input, const std::vector<std::string_view>& pieces) {
  const auto whole = transcript_of({input}, limits);
  const auto in_pieces = transcript_of(pieces, limits);
  expect(
    whole == in_pieces, input,
    "whole: " + whole + "\nin " + std::to_string(pieces.size())
      + " pieces: " + in_pieces);
}

void check_forwarding(const std::string& input) {
  auto before = request_head{};
  if (parse_request(input, limits, before).is != head_result::state::complete)
    return;
  auto sent = std::string{};
  append_request(before, before.target, {"10.0.0.7"}, {}, sent);
  auto after = request_head{};
  const auto read = parse_request(sent, {}, after);
  expect(
    read.is == head_result::state::complete && after.bytes == sent.size()
      && after.method == before.method && after.target == before.target
      && after.host == before.host && after.body == before.body
      && after.body_bytes == before.body_bytes,
    input, "a server reads something else: " + sent);
}

void check_path(const std::string& input) {
  auto head = request_head{};
  if (
    parse_request(input, limits, head).is != head_result::state::complete
    || !head.target.starts_with('/'))
    return;
  auto space = std::string{};
  const auto path = normal_path(head.path(), space).text;
  auto bare_space = std::string{};
  const auto bare = without_parameters(path, bare_space);
  expect(
    path.empty() || (bare.starts_with('/') && !goes_up(bare)), input,
    "the path leads to a folder above");
}

void check(random_source& random) {
  const auto input = make_input(random);
  const auto text = std::string_view{input};
  for (std::size_t at = 1; at < input.size(); ++at)
    check_pieces(input, {text.substr(0, at), text.substr(at)});
  check_pieces(input, cut(input, random));
  check_forwarding(input);
  check_path(input);
}

} // namespace
} // namespace troupe::router::test

int main(int count, char** arguments) {
  return troupe::router::test::run_fuzzer(count, arguments, troupe::router::test::check);
}
