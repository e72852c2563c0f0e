#include "router/http/head.hpp"

#include "actors/base/text.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

namespace troupe::router {

namespace {

using head_state = head_result::state;

// A proxy looks for the name of each field in Connection.
constexpr auto connection_bytes_max = std::size_t{1} << 10U;

constexpr auto well_formed = head_result{head_state::complete, 0, {}};

constexpr head_result rejected(std::string_view reason, unsigned status = 400) {
  return {head_state::rejected, status, reason};
}

std::string_view without_blanks(std::string_view text) {
  const auto is_blank = [](char x) { return x == ' ' || x == '\t'; };
  while (!text.empty() && is_blank(text.front()))
    text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back()))
    text.remove_suffix(1);
  return text;
}

/// Calls `visit` for each element until it returns true. Returns whether it did.
template <class Visit>
bool any_of_list(std::string_view list, Visit visit) {
  while (!list.empty()) {
    const auto comma = std::min(list.find(','), list.size());
    if (visit(without_blanks(list.substr(0, comma))))
      return true;
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
  return false;
}

// The name is valid, so each character that equals a letter with bit 5 set is a letter.
bool name_is(std::string_view name, std::string_view lower_case) {
  return std::equal(
    name.begin(), name.end(), lower_case.begin(), lower_case.end(),
    [](char a, char b) { return (a | 0x20) == b; });
}

field_id id_of(std::string_view name) {
  const auto either = [&](auto one, field_id x, auto other, field_id y) {
    return name_is(name, one) ? x : name_is(name, other) ? y : field_id::other;
  };
  const auto only
    = [&](auto one, field_id x) { return name_is(name, one) ? x : field_id::other; };
  switch (name.size()) {
    case 2:
      return only("te", field_id::te);
    case 4:
      return only("host", field_id::host);
    case 6:
      return only("expect", field_id::expect);
    case 7:
      return either("trailer", field_id::trailer, "upgrade", field_id::upgrade);
    case 9:
      return only("x-real-ip", field_id::x_real_ip);
    case 10:
      if (name_is(name, "tracestate"))
        return field_id::tracestate;
      return either(
        "connection", field_id::connection, "keep-alive", field_id::keep_alive);
    case 11:
      return only("traceparent", field_id::traceparent);
    case 14:
      return only("content-length", field_id::content_length);
    case 15:
      return only("x-forwarded-for", field_id::x_forwarded_for);
    case 16:
      return either(
        "proxy-connection", field_id::proxy_connection, "x-forwarded-host",
        field_id::x_forwarded_host);
    case 17:
      return either(
        "transfer-encoding", field_id::transfer_encoding, "x-forwarded-proto",
        field_id::x_forwarded_proto);
    default:
      return field_id::other;
  }
}

/// Takes lines from the start of a text.
class line_source {
public:
  explicit line_source(std::string_view text) : rest_{text} {}

  /// Returns false if the line is not complete.
  [[nodiscard]] bool next(std::string_view& line) {
    const auto end = rest_.find('\n');
    if (end == std::string_view::npos)
      return false;
    line = rest_.substr(0, end + 1);
    rest_.remove_prefix(end + 1);
    return true;
  }

private:
  std::string_view rest_;
};

/// Whether some server could take the field for one that decides about the body: many read
/// names with `_` as those with `-`.
bool imitates_length(std::string_view name) {
  return (name.size() == 14 && equals_ignoring_case(name, "content_length"))
         || (name.size() == 17 && equals_ignoring_case(name, "transfer_encoding"));
}

// A line feed without a carriage return is not the end of a line to every parser.
bool ends_well(std::string_view line) { return line.ends_with("\r\n"); }

std::string_view without_line_end(std::string_view line) {
  return line.substr(0, line.size() - (ends_well(line) ? 2 : 1));
}

/// Returns why the line is no field, or an empty view.
/// @pre the line is not empty.
std::string_view parse_field(std::string_view line, http_field& result) {
  const auto text = without_line_end(line);
  if (text.front() == ' ' || text.front() == '\t')
    return "a field is folded";
  const auto colon = text.find(':');
  if (colon == std::string_view::npos)
    return "a field has no colon";
  result.name = text.substr(0, colon);
  result.value = without_blanks(text.substr(colon + 1));
  result.line = line;
  if (!is_token(result.name) || imitates_length(result.name))
    return "a field's name is not valid";
  if (!is_text(result.value))
    return "a field has a control character";
  result.id = id_of(result.name);
  return {};
}

/// Collects what the fields say about the message as a whole.
class head_meaning {
public:
  explicit head_meaning(http_head& head) : head_{head} {}

  [[nodiscard]] head_result take(const http_field& x) {
    switch (x.id) {
      case field_id::content_length:
        return take_length(x.value);
      case field_id::transfer_encoding:
        return take_encoding(x.value);
      case field_id::connection:
        connection_bytes_ += x.value.size();
        if (connection_bytes_ > connection_bytes_max)
          return rejected("Connection is too long", 431);
        take_connection(x.value);
        return well_formed;
      case field_id::upgrade:
        protocol_ = x.value;
        return well_formed;
      default:
        return well_formed;
    }
  }

  [[nodiscard]] head_result conclude() {
    if (has_length_ && chunked_)
      return rejected("both Content-Length and Transfer-Encoding");
    if (chunked_ && head_.is_1_0)
      return rejected("Transfer-Encoding in HTTP/1.0");
    head_.body = chunked_      ? body_kind::chunked
                 : has_length_ ? body_kind::length
                               : body_kind::none;
    head_.keep_alive = !close_ && (!head_.is_1_0 || keep_alive_);
    if (upgrade_ && !head_.is_1_0)
      head_.upgrade = protocol_;
    return well_formed;
  }

  [[nodiscard]] bool has_end() const { return has_length_ || chunked_; }

private:
  head_result take_length(std::string_view text) {
    if (has_length_)
      return rejected("several Content-Length");
    has_length_ = true;
    const auto bytes = parse_number<std::uint64_t>(text);
    if (!bytes)
      return rejected("Content-Length is not a number");
    head_.body_bytes = *bytes;
    return well_formed;
  }

  head_result take_encoding(std::string_view text) {
    if (chunked_)
      return rejected("several Transfer-Encoding");
    if (!equals_ignoring_case(text, "chunked"))
      return rejected("an unknown Transfer-Encoding", 501);
    chunked_ = true;
    return well_formed;
  }

  void take_connection(std::string_view list) {
    any_of_list(list, [this](std::string_view x) {
      if (equals_ignoring_case(x, "close"))
        close_ = true;
      else if (equals_ignoring_case(x, "keep-alive"))
        keep_alive_ = true;
      else if (equals_ignoring_case(x, "upgrade"))
        upgrade_ = true;
      else if (!x.empty())
        head_.connection_names = true;
      return false;
    });
  }

  http_head& head_;
  std::string_view protocol_;
  std::size_t connection_bytes_ = 0;
  bool has_length_ = false;
  bool chunked_ = false;
  bool close_ = false;
  bool keep_alive_ = false;
  bool upgrade_ = false;
};

void clear(http_head& x) {
  x.fields.clear();
  x.bytes = 0;
  x.body = body_kind::none;
  x.body_bytes = 0;
  x.upgrade = {};
  x.connection_names = false;
  x.rewritten.reset();
}

enum class line_ends : std::uint8_t { strict, any };

/// Parses all after the first line.
/// @pre `input` is no longer than `limits` allow.
head_result parse_fields(
  line_source& rest, std::string_view input, const head_limits& limits, line_ends ends,
  head_meaning& sum, http_head& result) {
  for (auto line = std::string_view{}; rest.next(line);) {
    if (ends == line_ends::strict && !ends_well(line))
      return rejected("a line ends without a carriage return");
    if (without_line_end(line).empty()) {
      result.bytes = static_cast<std::size_t>(line.data() + line.size() - input.data());
      return sum.conclude();
    }
    if (result.fields.size() == limits.fields_max)
      return rejected("too many fields", 431);
    auto& field = result.fields.emplace_back();
    if (const auto wrong = parse_field(line, field); !wrong.empty())
      return rejected(wrong);
    if (const auto taken = sum.take(field); taken.is == head_state::rejected)
      return taken;
  }
  if (input.size() >= limits.bytes_max)
    return rejected("the head is too large", 431);
  return {};
}

/// Lets all lines end with CRLF, so that clients read the fields that we have read.
void mend_line_ends(http_head& head) {
  if (std::ranges::all_of(head.fields, ends_well, &http_field::line))
    return;
  auto text = std::string{};
  for (const auto& x : head.fields)
    text.append(without_line_end(x.line)).append("\r\n");
  head.rewritten = std::make_shared<const std::string>(std::move(text));
  auto lines = line_source{*head.rewritten};
  for (auto& x : head.fields)
    if (auto line = std::string_view{}; lines.next(line))
      parse_field(line, x);
}

/// Returns what is before the next blank, and removes both.
std::string_view take_word(std::string_view& text) {
  const auto end = std::min(text.find(' '), text.size());
  const auto result = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return result;
}

// A higher minor version counts as 1.1: RFC 9110, section 2.5.
bool read_version(std::string_view text, http_head& result) {
  result.is_1_0 = text == "HTTP/1.0";
  return text.size() == 8 && text.starts_with("HTTP/1.") && text[7] >= '0'
         && text[7] <= '9';
}

/// Splits `http://host/path`, which clients send to proxies.
head_result split_absolute(request_head& result) {
  const auto scheme = result.target.substr(0, result.target.find("://"));
  if (
    scheme.size() == result.target.size()
    || !(equals_ignoring_case(scheme, "http") || equals_ignoring_case(scheme, "https")))
    return rejected("the target is not a path");
  const auto rest = result.target.substr(scheme.size() + 3);
  result.host = rest.substr(0, rest.find_first_of("/?"));
  if (result.host.empty() || result.host.starts_with(':'))
    return rejected("the target has no host");
  result.target = rest.substr(result.host.size());
  if (!result.target.starts_with('/')) {
    result.rewritten
      = std::make_shared<const std::string>(std::string{"/"}.append(result.target));
    result.target = *result.rewritten;
  }
  return well_formed;
}

head_result parse_request_line(std::string_view line, request_head& result) {
  if (!ends_well(line))
    return rejected("a line ends without a carriage return");
  line.remove_suffix(2);
  result.method = take_word(line);
  result.target = take_word(line);
  if (!is_token(result.method))
    return rejected("the method is not valid");
  if (!read_version(line, result))
    return rejected("the request line does not end with HTTP/1.1");
  if (!is_target(result.target))
    return rejected("the target is not valid");
  result.host = {};
  if (
    result.target.starts_with('/')
    || (result.target == "*" && result.method == "OPTIONS"))
    return well_formed;
  return split_absolute(result);
}

head_result check_host(request_head& result) {
  const auto is_host = [](const http_field& x) { return x.id == field_id::host; };
  const auto first = std::ranges::find_if(result.fields, is_host);
  if (first == result.fields.end())
    return result.is_1_0 ? well_formed : rejected("one Host is needed");
  if (std::any_of(first + 1, result.fields.end(), is_host))
    return rejected("one Host is needed, not several");
  if (result.host.empty()) // Otherwise the target's host counts: RFC 9112, section 3.2.2.
    result.host = first->value;
  return well_formed;
}

} // namespace

std::string_view http_head::find(std::string_view lower_case) const {
  const auto found = std::ranges::find_if(fields, [&](const http_field& x) {
    return equals_ignoring_case(x.name, lower_case);
  });
  return found != fields.end() ? found->value : std::string_view{};
}

std::string_view without_empty_lines(std::string_view input) {
  while (!input.empty() && (input.front() == '\r' || input.front() == '\n'))
    input.remove_prefix(1);
  return input;
}

bool list_contains(std::string_view list, std::string_view lower_case) {
  return any_of_list(
    list, [&](std::string_view x) { return equals_ignoring_case(x, lower_case); });
}

head_result
parse_request(std::string_view input, const head_limits& limits, request_head& result) {
  clear(result);
  result.method = {};
  result.is_http2 = false;
  input = input.substr(0, limits.bytes_max);
  const auto text = without_empty_lines(input);
  // Not HTTP at all, TLS for example: there may never be an end of the line.
  if (!text.empty() && !is_token(text.substr(0, 1)))
    return rejected("the method is not valid");
  auto rest = line_source{text};
  auto line = std::string_view{};
  const auto has_line = rest.next(line);
  if (
    has_line
      ? line.size() > limits.first_line_bytes_max
      : text.size() >= limits.first_line_bytes_max || input.size() == limits.bytes_max)
    return rejected("the request line is too long", 414);
  if (!has_line)
    return {};
  if (const auto first = parse_request_line(line, result);
      first.is == head_state::rejected)
    return first;
  auto sum = head_meaning{result};
  const auto done = parse_fields(rest, input, limits, line_ends::strict, sum, result);
  if (done.is != head_state::complete)
    return done;
  if (const auto host = check_host(result); host.is == head_state::rejected)
    return host;
  if (!is_host(result.host))
    return rejected("Host is not valid");
  result.expects_continue
    = !result.is_1_0 && equals_ignoring_case(result.find("expect"), "100-continue");
  return well_formed;
}

head_result parse_response(
  std::string_view input, const head_limits& limits, std::string_view method,
  response_head& result) {
  clear(result);
  input = input.substr(0, limits.bytes_max);
  auto rest = line_source{input};
  auto line = std::string_view{};
  if (!rest.next(line))
    return input.size() < limits.bytes_max ? head_result{}
                                           : rejected("the head is too large");
  line = without_line_end(line);
  const auto version = take_word(line);
  const auto status = take_word(line);
  result.reason = line;
  result.status = parse_number<std::uint32_t>(status).value_or(0);
  if (
    !read_version(version, result) || status.size() != 3 || result.status < 100
    || !is_text(result.reason))
    return rejected("the status line is not valid");
  auto sum = head_meaning{result};
  const auto done = parse_fields(rest, input, limits, line_ends::any, sum, result);
  if (done.is != head_state::complete)
    return done;
  mend_line_ends(result);
  if (
    method == "HEAD" || result.status < 200 || result.status == 204
    || result.status == 304)
    result.body = body_kind::none;
  else if (!sum.has_end())
    result.body = body_kind::until_close;
  return well_formed;
}

} // namespace troupe::router
