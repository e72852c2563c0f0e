#include "router/front/proxy/call_io.hpp"

#include "router/front/proxy/whole_request_wire.hpp"
#include "router/front/routes/forwarding.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace troupe::router::front {

namespace {

constexpr auto client_address = "client_address";

// Otherwise slow clients could fill the memory.
constexpr auto all_held_bytes_max = std::size_t{256} << 20;

// Attachments are texts in UTF-8, and a field can have any bytes.
bool is_ascii(std::string_view text) {
  return std::ranges::all_of(
    text, [](char x) { return static_cast<unsigned char>(x) < 128; });
}

} // namespace

call_exchange::~call_exchange() { all_held_bytes_ -= held_bytes_; }

void call_exchange::prepare(
  const request_head& head, std::string_view path, const request_info& info,
  bool is_from_proxy) {
  const auto& about = client_.about();
  const auto& rule = *about.where->rule;
  client_.report().result.server = rule.service;
  call_.service = rule.service;
  call_.method = rule.method.empty() ? path : rule.method;
  call_.request = request_of(head);
  is_head_ = head.method == "HEAD";
  if (rule.whole_request) {
    call_.is_whole = true;
    call_.is_encrypted = info.is_encrypted;
    call_.may_repeat = rule.retry_unsafe || is_head_ || head.method == "GET";
    call_.request.path = info.bare;
    call_.request.query = info.query.value_or("");
    correct_origin(call_.request.fields, head.host, is_from_proxy);
    std::erase_if(call_.request.fields, [&](const auto& x) {
      return !is_allowed_name(x.first, rule.field_names);
    });
  }
  call_.body_bytes_max = rule.body_bytes_max();
  call_.trace = about.trace.trace();
  call_.attachments.emplace(client_address, about.client);
  for (const auto& name : rule.attached_fields)
    if (const auto value = head.find(name); !value.empty() && is_ascii(value))
      call_.attachments.emplace(name, value);
  // Different clients may choose the same key.
  for (const auto& [name, value] : call_.attachments)
    if (name != client_address || call_.attachments.size() == 1)
      call_.sender.append(name).append("=").append(value).append("\n");
  if (head.body_bytes > call_.body_bytes_max)
    refuse_body();
}

void call_exchange::receive(std::string_view payload, bool last) {
  if (called_)
    return;
  call_.request.body += payload;
  held_bytes_ += payload.size();
  all_held_bytes_ += payload.size();
  if (call_.request.body.size() > call_.body_bytes_max)
    return refuse_body();
  if (all_held_bytes_ > all_held_bytes_max) {
    called_ = true;
    client_.skip_body();
    return respond({503, "text/plain", "too many requests for services\n", {}});
  }
  if (last)
    call();
}

void call_exchange::refuse_body() {
  call_.request.body.clear();
  call_.request.is_too_large = true;
  client_.skip_body(); // Nobody reads the rest.
  call();
}

void call_exchange::call() {
  called_ = true;
  caller_(
    std::move(call_), [self = std::weak_ptr{self_}, &loop = loop_](http_response x) {
      loop.post([self, x = std::move(x)] {
        if (const auto exchange = self.lock())
          (*exchange)->respond(x);
      });
    });
}

void call_exchange::respond(const http_response& x) {
  if (x.status == 204 || x.status == 304) { // They have neither a type nor a length.
    auto fields = std::string{};
    for (const auto& [name, value] : x.fields)
      append_field(name, value, fields);
    client_.send_head({x.status, fields}, {});
  } else {
    send_response(client_, x, is_head_, {});
  }
  client_.finish();
}

} // namespace troupe::router::front
