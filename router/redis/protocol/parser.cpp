#include "router/redis/protocol/parser.hpp"

#include "actors/base/assert.hpp"
#include "router/redis/protocol/inline_request.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace troupe::router::redis {

namespace {

// These limits are as in Redis.
constexpr auto restricted_argument_count_max = std::int64_t{10};
constexpr auto restricted_bulk_max = std::int64_t{16} << 10;

/// Capacity that `places_` keeps after a request with many arguments.
constexpr std::size_t kept_place_count_max = 1'024;

// The limits of Redis.
constexpr std::int64_t redis_argument_count_max = 2'147'483'647;
constexpr std::int64_t redis_bulk_max = std::int64_t{512} << 20;

std::string_view text_of(std::span<const char> bytes) {
  return {bytes.data(), bytes.size()};
}

/// Takes a line such as "$12\r\n" from the front of `rest`. Returns none unless the line is whole,
/// begins with `type`, and has a number in its shortest form.
std::optional<std::size_t> take_number_line(std::string_view& rest, char type) {
  constexpr auto digits_max = std::size_t{9};
  if (!rest.starts_with(type))
    return std::nullopt;
  const auto last = std::min(rest.size(), 1 + digits_max);
  auto result = std::size_t{0};
  auto i = std::size_t{1};
  for (; i < last && rest[i] >= '0' && rest[i] <= '9'; ++i)
    result = result * 10 + static_cast<std::size_t>(rest[i] - '0');
  if (
    i == 1 || (i > 2 && rest[1] == '0') || rest.size() < i + 2 || rest[i] != '\r'
    || rest[i + 1] != '\n')
    return std::nullopt;
  rest.remove_prefix(i + 2);
  return result;
}

} // namespace

const std::vector<config_key>& resp_limits::keys() {
  using c = resp_limits;
  constexpr auto key = config_section<c>{"resp"};
  static const auto result = std::vector{
    key(
      "argument_count_max", &c::argument_count_max, {1, 1'048'576},
      "Largest number of arguments of a command, including its name. This also limits a "
      "transaction. Larger delays other clients for longer, while the node reads a command.")
      .with_alias("door.argument_count_max"),
    key(
      "bulk_max", &c::bulk_max, {byte_size{1}, mib(512)},
      "Largest argument, and therefore largest value.")
      .with_alias("door.bulk_max"),
    key(
      "hash_fields_max", &c::hash_fields_max, {1, 1'000'000},
      "Largest hash, in fields, that HGETALL, HKEYS and HVALS accept, and most fields "
      "that HRANDFIELD returns. HSCAN reads hashes of any size.")
      .with_alias("door.hash_fields_max"),
    key(
      "inline_max", &c::inline_max, {byte_size{64}, mib(1)},
      "Longest line of the protocol, which limits inline commands.")
      .with_alias("door.inline_max"),
    key(
      "request_max", &c::request_max, {kib(1), gib(1)},
      "Largest command including all its arguments. A larger one gets an "
      "error. It must be larger than resp.bulk_max and smaller than "
      "data.request_max.")
      .with_alias("door.request_max")};
  return result;
}

error resp_limits::validate() const {
  return first_error({
    check_ranges(keys(), *this),
    check_range(
      "resp.request_max", request_max, byte_size{bulk_max.bytes + 1'024}, gib(1)),
  });
}

std::span<char> resp_parser::space(std::size_t bytes) {
  auto needed = pending_bytes() + bytes;
  if (needed > capacity_) {
    // Doubles the buffer, so that a large request is copied only a few times. Grows for
    // received bytes only, never for an announced length.
    auto bound = limits_.request_max.bytes + bytes;
    if (needed > bound) // Many requests wait.
      bound = needed + needed / 4;
    reallocate(std::min(std::max(needed, 2 * capacity_), bound));
  } else if (capacity_ / 8 > needed) {
    reallocate(needed);
  } else if (capacity_ - end_ < bytes) {
    std::memmove(memory_.get(), memory_.get() + begin_, pending_bytes());
    end_ -= begin_;
    begin_ = 0;
  }
  return {memory_.get() + end_, bytes};
}

void resp_parser::reallocate(std::size_t bytes) {
  // A vector would fill it with zeros. NOLINTNEXTLINE(modernize-avoid-c-arrays)
  auto fresh = std::make_unique_for_overwrite<char[]>(bytes);
  if (pending_bytes() > 0)
    std::memcpy(fresh.get(), memory_.get() + begin_, pending_bytes());
  memory_ = std::move(fresh);
  capacity_ = bytes;
  end_ -= begin_;
  begin_ = 0;
}

void resp_parser::received(std::size_t bytes) {
  TROUPE_ASSERT(bytes <= capacity_ - end_);
  end_ += bytes;
}

resp_parser::outcome resp_parser::next(std::vector<std::string_view>& arguments) {
  if (mode_ == mode::broken)
    return outcome::broken;
  arguments.clear();
  for (;;) {
    auto done = missing_ > 0 ? read_argument(arguments) : begin_request(arguments);
    if (done)
      return *done;
  }
}

resp_parser::peeked
resp_parser::peek(std::size_t offset, std::span<std::string_view> arguments) const {
  if (at_ > 0 || restricted_ || mode_ != mode::reading)
    return {};
  const auto input = text_of(unread().subspan(offset));
  auto rest = input;
  const auto count = take_number_line(rest, '*').value_or(0);
  if (count == 0 || count > std::min(arguments.size(), limits_.argument_count_max))
    return {};
  for (auto& argument : arguments.first(count)) {
    const auto length = take_number_line(rest, '$');
    if (
      !length || *length > limits_.bulk_max.bytes || rest.size() < *length + 2
      || rest[*length] != '\r' || rest[*length + 1] != '\n')
      return {};
    argument = {rest.data(), *length};
    rest.remove_prefix(*length + 2);
  }
  const auto bytes = input.size() - rest.size();
  return bytes <= limits_.request_max.bytes ? peeked{bytes, count} : peeked{};
}

std::optional<resp_parser::outcome>
resp_parser::begin_request(std::vector<std::string_view>& arguments) {
  // The client may stay idle for long. Smaller buffers are likely to be needed again.
  constexpr auto kept_bytes_max = std::size_t{256} << 10;
  if (unread().empty()) {
    if (capacity_ > kept_bytes_max)
      reallocate(0);
    return outcome::more;
  }
  return unread().front() == '*' ? read_count() : read_inline(arguments);
}

std::optional<resp_parser::outcome>
resp_parser::read_inline(std::vector<std::string_view>& arguments) {
  auto found = line{};
  if (const auto stopped = find_line(found, "too big inline request"))
    return stopped;
  if (!split_inline(found.text, arguments))
    return fail_with("unbalanced quotes in request");
  advance(found.bytes);
  finish_request();
  if (arguments.empty())
    return std::nullopt;
  return outcome::request;
}

std::optional<resp_parser::outcome> resp_parser::read_count() {
  auto found = line{};
  if (const auto stopped = find_line(found, "too big mbulk count string"))
    return stopped;
  auto count = parse_integer(text_of(found.text).substr(1));
  if (!found.returns || !count || *count > redis_argument_count_max)
    return fail_with("invalid multibulk length");
  if (restricted_ && *count > restricted_argument_count_max)
    return fail_with("unauthenticated multibulk length");
  if (*count > static_cast<std::int64_t>(limits_.argument_count_max))
    refuse_request(
      "a command has at most " + std::to_string(limits_.argument_count_max)
      + " arguments (resp.argument_count_max); send several commands");
  advance(found.bytes);
  if (*count > 0)
    missing_ = static_cast<std::size_t>(*count);
  else
    finish_request(); // An empty request gets no reply.
  return std::nullopt;
}

std::optional<resp_parser::outcome> resp_parser::read_length() {
  auto found = line{};
  if (const auto stopped = find_line(found, "too big bulk count string"))
    return stopped;
  auto text = text_of(found.text);
  if (!text.starts_with('$')) {
    auto got = text.empty() ? ' ' : text.front();
    return fail_with(std::string{"expected '$', got '"} + got + '\'');
  }
  auto length = parse_integer(text.substr(1));
  if (!found.returns || !length || *length < 0 || *length > redis_bulk_max)
    return fail_with("invalid bulk length");
  if (restricted_ && *length > restricted_bulk_max)
    return fail_with("unauthenticated bulk length");
  advance(found.bytes);
  length_ = static_cast<std::size_t>(*length);
  if (*length_ > limits_.bulk_max.bytes)
    refuse_request(
      "an argument exceeds " + to_text(limits_.bulk_max) + " (resp.bulk_max)");
  else if (at_ + *length_ + 2 > limits_.request_max.bytes)
    refuse_request(
      "the command exceeds " + to_text(limits_.request_max) + " (resp.request_max)");
  return std::nullopt;
}

void resp_parser::refuse_request(std::string why) {
  if (std::exchange(mode_, mode::skipping) == mode::reading)
    failure_ = "ERR " + std::move(why);
}

// The last byte stays pending, so that the request counts as unfinished, and has its deadline.
void resp_parser::skip_bytes() {
  const auto count = std::min(unread().size(), *length_);
  *length_ -= count;
  advance(count);
  begin_ += std::exchange(at_, 1) - 1;
  places_.clear();
}

std::optional<resp_parser::outcome>
resp_parser::read_argument(std::vector<std::string_view>& arguments) {
  if (!length_) {
    if (auto stopped = read_length())
      return stopped;
  }
  if (mode_ == mode::skipping)
    skip_bytes();
  if (unread().size() < *length_ + 2)
    return outcome::more;
  if (text_of(unread().subspan(*length_, 2)) != "\r\n")
    return fail_with("no line break after a bulk string");
  places_.push_back({at_, *length_});
  advance(*length_ + 2);
  length_.reset();
  --missing_;
  if (missing_ > 0)
    return std::nullopt;
  if (std::exchange(mode_, mode::reading) == mode::skipping) {
    finish_request();
    return outcome::skipped;
  }
  arguments.reserve(places_.size());
  for (const auto& x : places_)
    arguments.emplace_back(memory_.get() + begin_ + x.offset, x.length);
  finish_request();
  return outcome::request;
}

std::optional<resp_parser::outcome>
resp_parser::find_line(line& result, std::string_view if_too_long) {
  auto bytes = unread();
  const auto* from = bytes.data() + scanned_;
  const auto* found
    = static_cast<const char*>(std::memchr(from, '\n', bytes.size() - scanned_));
  if (found == nullptr) {
    scanned_ = bytes.size();
    // The last byte may be the CR of a CR LF.
    return scanned_ > limits_.inline_max.bytes + 1 ? fail_with(if_too_long)
                                                   : outcome::more;
  }
  auto length = static_cast<std::size_t>(found - bytes.data());
  result.bytes = length + 1;
  result.returns = length > 0 && bytes[length - 1] == '\r';
  result.text = bytes.first(result.returns ? length - 1 : length);
  if (result.text.size() > limits_.inline_max.bytes)
    return fail_with(if_too_long);
  return std::nullopt;
}

void resp_parser::advance(std::size_t bytes) {
  at_ += bytes;
  scanned_ = 0;
}

void resp_parser::finish_request() {
  begin_ += at_;
  at_ = 0;
  places_.clear();
  if (places_.capacity() > kept_place_count_max)
    places_.shrink_to_fit();
}

resp_parser::outcome resp_parser::fail_with(std::string_view what) {
  mode_ = mode::broken;
  failure_ = "ERR Protocol error: " + std::string{what};
  return outcome::broken;
}

} // namespace troupe::router::redis
