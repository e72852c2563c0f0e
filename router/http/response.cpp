#include "router/http/response.hpp"

#include <array>
#include <charconv>
#include <utility>

namespace troupe::router {

namespace {

// Source: the HTTP Status Code Registry of IANA.
constexpr auto reasons = std::to_array<std::pair<unsigned, std::string_view>>({
  {100, "Continue"},
  {101, "Switching Protocols"},
  {102, "Processing"},
  {103, "Early Hints"},
  {200, "OK"},
  {201, "Created"},
  {202, "Accepted"},
  {203, "Non-Authoritative Information"},
  {204, "No Content"},
  {205, "Reset Content"},
  {206, "Partial Content"},
  {207, "Multi-Status"},
  {208, "Already Reported"},
  {226, "IM Used"},
  {300, "Multiple Choices"},
  {301, "Moved Permanently"},
  {302, "Found"},
  {303, "See Other"},
  {304, "Not Modified"},
  {305, "Use Proxy"},
  {307, "Temporary Redirect"},
  {308, "Permanent Redirect"},
  {400, "Bad Request"},
  {401, "Unauthorized"},
  {402, "Payment Required"},
  {403, "Forbidden"},
  {404, "Not Found"},
  {405, "Method Not Allowed"},
  {406, "Not Acceptable"},
  {407, "Proxy Authentication Required"},
  {408, "Request Timeout"},
  {409, "Conflict"},
  {410, "Gone"},
  {411, "Length Required"},
  {412, "Precondition Failed"},
  {413, "Content Too Large"},
  {414, "URI Too Long"},
  {415, "Unsupported Media Type"},
  {416, "Range Not Satisfiable"},
  {417, "Expectation Failed"},
  {418, "I'm a teapot"},
  {421, "Misdirected Request"},
  {422, "Unprocessable Content"},
  {423, "Locked"},
  {424, "Failed Dependency"},
  {425, "Too Early"},
  {426, "Upgrade Required"},
  {428, "Precondition Required"},
  {429, "Too Many Requests"},
  {431, "Request Header Fields Too Large"},
  {451, "Unavailable For Legal Reasons"},
  {500, "Internal Server Error"},
  {501, "Not Implemented"},
  {502, "Bad Gateway"},
  {503, "Service Unavailable"},
  {504, "Gateway Timeout"},
  {505, "HTTP Version Not Supported"},
  {506, "Variant Also Negotiates"},
  {507, "Insufficient Storage"},
  {508, "Loop Detected"},
  {510, "Not Extended"},
  {511, "Network Authentication Required"},
});

} // namespace

std::string_view reason_of(unsigned status) {
  const auto found
    = std::ranges::find(reasons, status, &std::pair<unsigned, std::string_view>::first);
  return found != reasons.end() ? found->second : std::string_view{};
}

void append_status_line(unsigned status, std::string& result, std::string_view reason) {
  result.append("HTTP/1.1 ").append(std::to_string(status)).append(" ");
  result.append(reason.empty() ? reason_of(status) : reason).append("\r\n");
}

void append_field(std::string_view name, std::string_view value, std::string& result) {
  result.append(name).append(": ").append(value).append("\r\n");
}

void append_field(std::string_view name, std::uint64_t value, std::string& result) {
  auto text = std::array<char, 20>{};
  const auto end = std::to_chars(text.data(), text.data() + text.size(), value).ptr;
  append_field(name, {text.data(), static_cast<std::size_t>(end - text.data())}, result);
}

void append_chunk(std::string_view payload, std::string& result) {
  auto size = std::array<char, 16>{};
  const auto end
    = std::to_chars(size.data(), size.data() + size.size(), payload.size(), 16).ptr;
  result.append(size.data(), end).append("\r\n").append(payload).append("\r\n");
}

} // namespace troupe::router
