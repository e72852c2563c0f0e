/// What our parser reads from a connection, as text. Tests compare such texts.
#pragma once

#include "router/http/body.hpp"
#include "router/http/head.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::test {

/// Reads requests as a server does: it keeps what is incomplete until more arrives.
class http_transcript {
public:
  explicit http_transcript(head_limits limits = {}) : limits_{limits} {}

  void receive(std::string_view bytes) {
    input_ += bytes;
    while (!failed_ && (in_body_ ? read_body() : read_head())) {
    }
  }

  /// For each request: "GET /path host=a", then its body in brackets if it has one. At
  /// last the status of a rejection, or "..." if more input is needed.
  [[nodiscard]] std::string text() const {
    return text_ + (!failed_ && (in_body_ || !input_.empty()) ? "..." : "");
  }

private:
  bool read_head() {
    auto head = request_head{};
    const auto result = parse_request(input_, limits_, head);
    if (result.is == head_result::state::rejected)
      fail(result.status);
    if (result.is != head_result::state::complete)
      return false;
    text_ += std::string{head.method} + " " + std::string{head.target}
             + " host=" + std::string{head.host};
    body_ = body_reader{head};
    in_body_ = true;
    text_ += head.body == body_kind::none ? "" : " [";
    has_body_ = head.body != body_kind::none;
    input_.erase(0, head.bytes);
    return true;
  }

  bool read_body() {
    if (!body_.done()) {
      const auto piece = body_.next(input_);
      text_ += piece.payload;
      input_.erase(0, piece.used);
      if (body_.broken())
        fail(400);
      if (!body_.done())
        return !body_.broken() && !input_.empty();
    }
    text_ += has_body_ ? "]; " : "; ";
    in_body_ = false;
    return !input_.empty();
  }

  void fail(unsigned status) {
    text_ += std::to_string(status);
    failed_ = true;
  }

  head_limits limits_;
  std::string input_;
  std::string text_;
  body_reader body_;
  bool in_body_ = false;
  bool has_body_ = false;
  bool failed_ = false;
};

/// The transcript of input that arrives in these pieces.
inline std::string
transcript_of(const std::vector<std::string_view>& pieces, head_limits limits = {}) {
  auto result = http_transcript{limits};
  for (const auto piece : pieces)
    result.receive(piece);
  return result.text();
}

} // namespace troupe::router::test
