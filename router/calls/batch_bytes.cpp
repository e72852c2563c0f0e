#include "router/calls/batch_bytes.hpp"

#include "actors/base/assert.hpp"

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <type_traits>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

static_assert(
  std::endian::native == std::endian::little, "numbers are copied as they are");

constexpr auto counts_bytes = std::size_t{2};
constexpr auto length_bytes = sizeof(std::uint32_t);
constexpr auto call_header_bytes = std::size_t{72};
constexpr auto result_header_bytes = std::size_t{50};

constexpr auto keyed_flag = 1U;
constexpr auto metadata_flag = 2U;
constexpr auto upload_flag = 4U;

// The parent spans of a batch travel as one more route, which has this name as its service. No call
// refers to that route, so release 0.4 skips it. It would refuse a batch with a new flag.
constexpr auto parents_name = std::string_view{" parents"};
constexpr auto parents_route_bytes = 4 * length_bytes + parents_name.size();
constexpr auto parent_header_bytes = std::size_t{14};
constexpr auto follows_timer_flag = 128U;

/// Fills a string whose size is known to suffice.
class batch_writer {
public:
  explicit batch_writer(std::size_t bytes_max) : bytes_(bytes_max, '\0') {}

  template <class T>
  void put(const T& x) {
    static_assert(std::has_unique_object_representations_v<T>);
    put_bytes(&x, sizeof(x));
  }
  void put_count(std::size_t x) { put(static_cast<std::uint8_t>(x)); }
  void put_length(std::size_t x) { put(static_cast<std::uint32_t>(x)); }
  void put_content(std::string_view x) { put_bytes(x.data(), x.size()); }
  void put_text(std::string_view x) {
    put_length(x.size());
    put_content(x);
  }

  [[nodiscard]] std::string finish() {
    bytes_.resize(size_);
    return std::move(bytes_);
  }

private:
  void put_bytes(const void* from, std::size_t count) {
    TROUPE_ASSERT(count <= bytes_.size() - size_);
    if (count > 0) // An empty view may have no address.
      std::memcpy(bytes_.data() + size_, from, count);
    size_ += count;
  }

  std::string bytes_;
  std::size_t size_ = 0;
};

/// Returns zeros and empty texts beyond the end, and remembers that.
class batch_reader {
public:
  explicit batch_reader(std::string_view bytes) : rest_{bytes} {}

  template <class T>
  [[nodiscard]] T get() {
    auto result = T{};
    if (const auto bytes = content(sizeof(T)); !bytes.empty())
      std::memcpy(&result, bytes.data(), sizeof(T));
    return result;
  }
  [[nodiscard]] std::size_t count() { return get<std::uint8_t>(); }
  [[nodiscard]] std::size_t length() { return get<std::uint32_t>(); }
  [[nodiscard]] uuid id() { return uuid{get<uuid::bytes>()}; }
  [[nodiscard]] std::string_view text() { return content(length()); }
  [[nodiscard]] std::string_view content(std::size_t bytes) {
    if (bytes > rest_.size()) {
      is_short_ = true;
      return rest_ = {};
    }
    return std::exchange(rest_, rest_.substr(bytes)).substr(0, bytes);
  }

  [[nodiscard]] bool is_short() const { return is_short_; }
  [[nodiscard]] bool at_end() const { return rest_.empty(); }

private:
  std::string_view rest_;
  bool is_short_ = false;
};

/// The names that many calls of a batch share.
struct call_route {
  std::string_view service;
  std::string_view method;
  std::string_view from;
  std::string_view node;
};

bool has_same_route(const invocation& a, const invocation& b) {
  return a.method == b.method && a.service == b.service && a.from == b.from
         && a.node == b.node;
}

std::size_t route_bytes(const invocation& x) {
  return 4 * length_bytes + x.service.size() + x.method.size() + x.from.size()
         + x.node.size();
}

std::size_t call_bytes(const invocation& x) {
  auto result = call_header_bytes + x.content.size();
  for (const auto& [name, value] : x.attachments)
    result += 2 * length_bytes + name.size() + value.size();
  return x.metadata.empty() ? result : result + length_bytes + x.metadata.size();
}

/// 0 if the call's header has all of its trace.
std::size_t parent_bytes(const invocation& x) {
  return x.trace.has_only_id() ? 0 : parent_header_bytes + x.trace.tracestate().size();
}

/// @param bytes The sum of `parent_bytes`.
void put_parents(
  batch_writer& out, const std::vector<invocation>& calls, std::size_t bytes) {
  out.put_text(parents_name);
  out.put_length(bytes);
  for (std::size_t i = 0; i < calls.size(); ++i)
    if (const auto& x = calls[i].trace; !x.has_only_id()) {
      out.put_count(i);
      out.put_count(x.flags | (x.follows_timer ? follows_timer_flag : 0));
      out.put(x.parent);
      out.put_text(x.tracestate());
    }
  out.put_length(0);
  out.put_length(0);
}

/// Returns false if a value is invalid.
bool get_parents(std::string_view bytes, std::vector<invocation>& calls) {
  for (auto in = batch_reader{bytes}; !in.at_end();) {
    const auto number = in.count();
    const auto flags = in.count();
    const auto parent = in.get<std::uint64_t>();
    const auto state = in.text();
    if (in.is_short() || number >= calls.size())
      return false;
    auto& x = calls[number].trace;
    x.parent = parent;
    x.flags = static_cast<std::uint8_t>(parent != 0 ? flags & known_trace_flags : 0);
    x.follows_timer = (flags & follows_timer_flag) != 0;
    x.set_tracestate(state);
  }
  return true;
}

void put_call(batch_writer& out, const invocation& x, std::size_t route) {
  out.put(x.id.caller.value().value());
  out.put(x.id.number);
  out.put(x.trace.id.value().value());
  out.put(std::int64_t{x.remaining.count()});
  out.put(x.answered_below);
  out.put(x.attempt);
  out.put_length(x.content.size());
  out.put_length(x.attachments.size());
  out.put_count(route);
  out.put(x.form);
  out.put(x.stream);
  out.put_count(
    (x.keyed ? keyed_flag : 0) | (x.metadata.empty() ? 0 : metadata_flag)
    | (x.uploads ? upload_flag : 0));
  out.put_content(x.content);
  for (const auto& [name, value] : x.attachments) {
    out.put_text(name);
    out.put_text(value);
  }
  if (!x.metadata.empty())
    out.put_text(x.metadata);
}

bool get_id(batch_reader& in, call_id& x) {
  x.caller = caller_id{in.id()};
  x.number = in.get<std::uint64_t>();
  return x.number > 0 && !x.caller.value().nil();
}

/// Returns false if a value is invalid.
bool get_call(batch_reader& in, const std::vector<call_route>& routes, invocation& x) {
  const auto has_id = get_id(in, x.id);
  x.trace.id = trace_id{in.id()};
  x.remaining = duration{in.get<std::int64_t>()};
  x.answered_below = in.get<std::uint64_t>();
  x.attempt = in.get<std::uint32_t>();
  const auto content_bytes = in.length();
  const auto attached = in.length();
  const auto route = in.count();
  x.form = in.get<content_form>();
  x.stream = in.get<stream_kind>();
  const auto flags = in.count();
  if (
    !has_id || route >= routes.size() || flags >= std::uint64_t{2} * upload_flag
    || x.stream > stream_kind::unlimited || x.form < content_form::protobuf
    || x.form > content_form::json)
    return false;
  x.keyed = (flags & keyed_flag) != 0;
  x.uploads = (flags & upload_flag) != 0;
  x.takes_batches = true;
  x.service = routes[route].service;
  x.method = routes[route].method;
  x.from = routes[route].from;
  x.node = routes[route].node;
  x.content = in.content(content_bytes);
  for (std::size_t i = 0; i < attached; ++i) {
    const auto name = in.text();
    if (!x.attachments.emplace(name, in.text()).second || in.is_short())
      return false;
  }
  if ((flags & metadata_flag) == 0)
    return true;
  x.metadata = in.text();
  return !x.metadata.empty();
}

bool get_result(batch_reader& in, invocation_result& x) {
  const auto has_id = get_id(in, x.id);
  x.sent = in.get<std::uint64_t>();
  x.attempt = in.get<std::uint32_t>();
  const auto content_bytes = in.length();
  const auto why_bytes = in.length();
  const auto app_code_bytes = in.length();
  x.outcome = in.get<outcome>();
  x.code = static_cast<ec>(in.count());
  x.content = in.content(content_bytes);
  if (why_bytes > 0 || app_code_bytes > 0) {
    x.why = in.content(why_bytes);
    x.app_code = in.content(app_code_bytes);
  }
  return has_id && x.outcome >= outcome::answered && x.outcome != outcome::stored
         && x.outcome <= outcome::stream_message;
}

/// Reads `count` elements, which must be all that `in` has. `what` names them for errors.
template <class T, class Get>
error get_all(
  batch_reader& in, std::size_t count, std::string_view what, std::vector<T>& out,
  const Get& get) {
  const auto malformed = [what](std::string_view why) {
    return fail(ec::malformed, fmt::format("a batch of {} {}", what, why));
  };
  if (count == 0 || count > batch_count_max)
    return malformed(fmt::format("has {} of them", count));
  out.reserve(count);
  auto bytes = std::size_t{0};
  while (out.size() < count) {
    const auto is_valid = get(out.emplace_back());
    if (in.is_short())
      return malformed("is shorter than it announces");
    if (!is_valid)
      return malformed(fmt::format("has an invalid value in number {}", out.size()));
    // Each call gets a copy of its names, so a small message could fill much memory.
    bytes += batched_bytes(out.back());
    if (count > 1 && bytes > batch_bytes_max)
      return malformed("is too large");
  }
  return in.at_end() ? error{} : malformed("is longer than it announces");
}

} // namespace

std::size_t batched_bytes(const invocation& x) {
  const auto parent = parent_bytes(x);
  return route_bytes(x) + call_bytes(x) + (parent > 0 ? parents_route_bytes + parent : 0);
}

std::size_t batched_bytes(const invocation_result& x) {
  return result_header_bytes + x.content.size() + x.why.size() + x.app_code.size();
}

std::string encode(const call_batch& x) {
  const auto& calls = x.calls;
  TROUPE_ASSERT(calls.size() <= batch_count_max);
  auto firsts = std::array<std::uint8_t, batch_count_max>{}; // A call of each route.
  auto routes = std::array<std::uint8_t, batch_count_max>{}; // Of each call.
  auto route_count = std::size_t{0};
  auto bytes = counts_bytes;
  auto parents = std::size_t{0};
  for (std::size_t i = 0; i < calls.size(); ++i) {
    auto& route = routes.at(i);
    while (route < route_count && !has_same_route(calls[firsts.at(route)], calls[i]))
      ++route;
    if (route == route_count) {
      firsts.at(route_count++) = static_cast<std::uint8_t>(i);
      bytes += route_bytes(calls[i]);
    }
    bytes += call_bytes(calls[i]);
    parents += parent_bytes(calls[i]);
  }
  auto out = batch_writer{bytes + (parents > 0 ? parents_route_bytes + parents : 0)};
  out.put_count(calls.size());
  out.put_count(route_count + (parents > 0 ? 1 : 0));
  for (std::size_t i = 0; i < route_count; ++i) {
    const auto& first = calls[firsts.at(i)];
    for (const auto* name : {&first.service, &first.method, &first.from, &first.node})
      out.put_text(*name);
  }
  if (parents > 0)
    put_parents(out, calls, parents);
  for (std::size_t i = 0; i < calls.size(); ++i)
    put_call(out, calls[i], routes.at(i));
  return out.finish();
}

std::string encode(const result_batch& x) {
  TROUPE_ASSERT(x.results.size() <= batch_count_max);
  auto bytes = counts_bytes;
  for (const auto& each : x.results)
    bytes += batched_bytes(each);
  auto out = batch_writer{bytes};
  out.put_count(x.results.size());
  for (const auto& each : x.results) {
    out.put(each.id.caller.value().value());
    out.put(each.id.number);
    out.put(each.sent);
    out.put(each.attempt);
    for (const auto* text : {&each.content, &each.why, &each.app_code})
      out.put_length(text->size());
    out.put(each.outcome);
    out.put(static_cast<std::uint8_t>(each.code));
    for (const auto* text : {&each.content, &each.why, &each.app_code})
      if (!text->empty())
        out.put_content(*text);
  }
  return out.finish();
}

expected<call_batch> decode_call_batch(std::string_view bytes) {
  auto in = batch_reader{bytes};
  const auto count = in.count();
  auto routes = std::vector<call_route>(in.count());
  for (auto& x : routes)
    for (auto* name : {&x.service, &x.method, &x.from, &x.node})
      *name = in.text();
  auto parents = std::string_view{};
  if (routes.size() > 1 && routes.back().service == parents_name) {
    parents = routes.back().method;
    routes.pop_back();
  }
  auto result = call_batch{};
  const auto get = [&](invocation& x) { return get_call(in, routes, x); };
  if (auto why = get_all(in, count, "calls", result.calls, get))
    return why;
  if (!get_parents(parents, result.calls))
    return fail(ec::malformed, "a batch of calls has an invalid parent span");
  return result;
}

expected<result_batch> decode_result_batch(std::string_view bytes) {
  auto in = batch_reader{bytes};
  const auto count = in.count();
  auto result = result_batch{};
  const auto get = [&](invocation_result& x) { return get_result(in, x); };
  if (auto why = get_all(in, count, "results", result.results, get))
    return why;
  return result;
}

} // namespace troupe::router
