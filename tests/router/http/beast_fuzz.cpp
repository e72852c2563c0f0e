// Feeds valid messages with random damage to our parser and to that of Boost.Beast. Ours may
// reject more. But what it accepts, Beast must read in the same way, up to the same end.

#include "actors/base/text.hpp"
#include "router/http/body.hpp"
#include "router/http/head.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#define BOOST_BEAST_USE_STD_STRING_VIEW
#include <boost/beast/http/basic_parser.hpp>

namespace troupe::router::test {
namespace {

namespace http = boost::beast::http;
using boost::beast::error_code;
using std::string_view;

constexpr auto request_lines = std::to_array<string_view>(
  {"GET /a?b=%20 HTTP/1.1", "POST / HTTP/1.1", "OPTIONS * HTTP/1.1",
   "M-X /\xc3\xa4 HTTP/1.1"});
constexpr auto status_lines = std::to_array<string_view>(
  {"HTTP/1.1 200 OK", "HTTP/1.1 404 Not Found", "HTTP/1.1 304 ",
   "HTTP/1.1 103 Early Hints"});
constexpr auto some_fields = std::to_array<string_view>(
  {"X: y\r\n", "x-empty:\r\n", "Accept:\t a, b \r\n", "Connection: close\r\n",
   "Connection: keep-alive, x\r\n", "Cookie: \xe4=\"1\"\r\n"});
constexpr auto endings = std::to_array<string_view>(
  {"\r\n", "Content-Length: 0\r\n\r\n", "content-length: 004\r\n\r\nabcd",
   "Transfer-Encoding: chunked\r\n\r\n4\r\nabcd\r\n0\r\n\r\n",
   "transfer-encoding:Chunked\r\n\r\n0A;x=y\r\n0123456789\r\n1\r\n\n\r\n0\r\nX: y\r\n\r\n"});
constexpr auto insertions = std::to_array<string_view>(
  {"\r\n", "\n", "\r", " ", "\t", ":", ",", ";", "\"", "\\", "0", "f", "-", "0\r\n\r\n",
   "1\r\na\r\n", "Content-Length: 4\r\n", "Transfer-Encoding: chunked\r\n", "HTTP/1.0"});

/// What a parser has read of the first message.
struct reading {
  std::string head;
  std::string body;
  std::size_t bytes = 0;

  void add(string_view name, string_view value) {
    head.append(name).append("=").append(value).append("\n");
  }
  bool operator==(const reading&) const = default;
};

template <bool IsRequest>
class beast_reader final : public http::basic_parser<IsRequest> {
public:
  reading result;
  error_code failure;
  bool has_head = false;

  explicit beast_reader(string_view input) {
    this->eager(true);
    this->body_limit(UINT64_MAX);
    while (!this->is_done() && !failure && result.bytes < input.size()) {
      const auto rest = input.substr(result.bytes);
      result.bytes += this->put(boost::asio::buffer(rest.data(), rest.size()), failure);
    }
    if (!failure && has_head && !this->is_done())
      this->put_eof(failure);
  }

private:
  void on_request_impl(
    http::verb, string_view method, string_view target, int version,
    error_code&) override {
    result.add(method, target);
    result.add("version", version == 10 ? "1.0" : "1.1");
  }
  void
  on_response_impl(int status, string_view reason, int version, error_code&) override {
    result.add(std::to_string(status), reason);
    result.add("version", version == 10 ? "1.0" : "1.1");
  }
  void
  on_field_impl(http::field, string_view name, string_view value, error_code&) override {
    if (!has_head) // We drop trailers.
      result.add(name, value);
  }
  void on_header_impl(error_code&) override { has_head = true; }
  void on_body_init_impl(const boost::optional<std::uint64_t>&, error_code&) override {}
  std::size_t on_body_impl(string_view data, error_code&) override {
    result.body += data;
    return data.size();
  }
  void on_chunk_header_impl(std::uint64_t, string_view, error_code&) override {}
  std::size_t
  on_chunk_body_impl(std::uint64_t, string_view data, error_code& x) override {
    return on_body_impl(data, x);
  }
  void on_finish_impl(error_code&) override {}
};

/// Returns nothing unless the message is complete.
std::optional<reading>
with_rest(reading result, const http_head& head, string_view input) {
  result.add("version", head.is_1_0 ? "1.0" : "1.1");
  for (const auto& x : head.fields)
    result.add(x.name, x.value);
  result.bytes = head.bytes;
  auto body = body_reader{head};
  while (!body.done() && !body.broken() && result.bytes < input.size()) {
    const auto piece = body.next(input.substr(result.bytes));
    result.body += piece.payload;
    result.bytes += piece.used;
  }
  return body.done() || body.until_close() ? std::optional{result} : std::nullopt;
}

std::optional<reading> our_request(string_view input) {
  auto head = request_head{};
  if (parse_request(input, {}, head).is != head_result::state::complete)
    return std::nullopt;
  auto result = reading{};
  result.add(head.method, head.target);
  return with_rest(result, head, input);
}

std::optional<reading> our_response(string_view input) {
  auto head = response_head{};
  if (parse_response(input, {}, "GET", head).is != head_result::state::complete)
    return std::nullopt;
  auto result = reading{};
  result.add(std::to_string(head.status), head.reason);
  return with_rest(result, head, input);
}

/// Beast knows no bare line feeds, and demands a blank after the status.
std::string in_strict_form(string_view response) {
  auto result = std::string{};
  for (auto is_over = false; !is_over;) {
    auto line = response.substr(0, response.find('\n'));
    response.remove_prefix(line.size() + 1);
    line.remove_suffix(line.ends_with('\r') ? 1 : 0);
    const auto lacks_blank = result.empty() && line.size() == 12;
    result.append(line).append(lacks_blank ? " \r\n" : "\r\n");
    is_over = line.empty();
  }
  return result.append(response);
}

/// Beast also checks the grammar of what we drop: Connection, extensions and trailers.
bool concerns_dropped_text(const error_code& x, bool has_head, string_view input) {
  if (has_head)
    return x == http::error::bad_chunk_extension || x == http::error::bad_field
           || x == http::error::bad_value || x == http::error::bad_content_length
           || x == http::error::bad_transfer_encoding;
  return x == http::error::bad_value
         && lower_case(input).find("connection:") != string_view::npos;
}

template <bool IsRequest>
void compare(reading ours, string_view input, string_view strict) {
  const auto beast = beast_reader<IsRequest>{strict};
  if (concerns_dropped_text(beast.failure, beast.has_head, input))
    return;
  // Beast knows no version above 1.1.
  if (beast.failure == http::error::bad_version) {
    const auto line = strict.substr(0, strict.find('\r'));
    const auto version = line.substr(IsRequest ? line.size() - 8 : 0, 8);
    if (version >= "HTTP/1.2" && version <= "HTTP/1.9")
      return;
  }
  expect(!beast.failure, input, "only we accept it: " + beast.failure.message());
  ours.bytes = ours.bytes + strict.size() - input.size();
  const auto text_of = [](const reading& x) {
    return x.head + x.body + "\nends at " + std::to_string(x.bytes) + "\n";
  };
  expect(
    ours == beast.result, input,
    "we:\n" + text_of(ours) + "Beast:\n" + text_of(beast.result));
}

std::string message_after(string_view first_line, random_source& random) {
  auto result = std::string{first_line} + "\r\nHost: a\r\n";
  for (auto n = random.below(3); n > 0; --n)
    result += any_of(some_fields, random);
  return result.append(any_of(endings, random));
}

void check(random_source& random) {
  const auto request = message_after(any_of(request_lines, random), random);
  expect(our_request(request).has_value(), request, "we reject a valid request");
  const auto requests = damaged(request + request, insertions, random);
  if (const auto ours = our_request(requests))
    compare<true>(*ours, requests, without_empty_lines(requests));

  const auto response = message_after(any_of(status_lines, random), random);
  expect(our_response(response).has_value(), response, "we reject a valid response");
  const auto responses = damaged(response + response, insertions, random);
  if (const auto ours = our_response(responses))
    compare<false>(*ours, responses, in_strict_form(responses));
}

} // namespace
} // namespace troupe::router::test

int main(int count, char** arguments) {
  return troupe::router::test::run_fuzzer(count, arguments, troupe::router::test::check);
}
