#include "apps/kit/service_node.hpp"
#include "router/sessions/web_session_actor.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <utility>

#include <caf/send.hpp>
#include <fmt/format.h>
#include <troupe/future.hpp>
#include <troupe/sessions.hpp>
#include <unistd.h>

namespace troupe {

namespace {

using router::session_action;
using router::session_operation;
using router::session_response;

constexpr auto session_name_bytes_max = std::size_t{1'000}; // As over HTTP.
constexpr auto no_such_session = 404U;

// An id with a colon would name a session of a Tomcat's application.
bool is_session_id(std::string_view x) {
  return !x.empty() && x.size() <= session_name_bytes_max
         && std::ranges::all_of(
           x, [](char c) { return c > ' ' && c <= '~' && c != ':'; });
}

session_operation order_for_session(session_action action, const std::string& id) {
  return {.action = action, .key = "session:" + id};
}

failure no_sessions_here() {
  return fail(
    code::invalid_argument, "an entity cannot use sessions; use them in its caller");
}

outcome<session_response> outcome_of_session(session_response x) {
  if (x.status < 300 || x.status == no_such_session)
    return x;
  const auto name = x.status == 504   ? code::deadline_exceeded
                    : x.status == 503 ? code::busy
                                      : code::invalid_argument;
  return fail(name, std::move(x.why));
}

result<session_response> ask_sessions(detail::host& from, session_operation what) {
  const auto* access = from.sessions();
  if (access == nullptr)
    return no_sessions_here();
  const auto actor = access->locator->get<router::web_session_actor>();
  if (!actor)
    return fail(code::busy, "this node is not ready; try again soon");
  auto to = std::make_shared<detail::delivery<session_response>>();
  const auto back = std::make_shared<detail::handover<session_response>>(
    from, detail::expectation{}, to);
  caf::anon_send(
    actor, router::web_session_call{std::move(what), [back](session_response x) {
                                      back->deliver(outcome_of_session(std::move(x)));
                                    }});
  return result<session_response>{to};
}

result<std::string> new_session_id(detail::host& from) {
  const auto* access = from.sessions();
  if (access == nullptr)
    return no_sessions_here();
  auto bits = std::array<std::uint64_t, 2>{};
  if (access->simulated)
    std::ranges::generate(bits, [&from] { return from.random_bits(); });
  else if (::getentropy(bits.data(), sizeof bits) != 0)
    return fail(code::internal, "the operating system gives no random numbers");
  return fmt::format("{:016x}{:016x}", bits[0], bits[1]);
}

} // namespace

sessions::sessions(service& owner, std::chrono::seconds idle)
    : host_{detail::host_of(owner)}, idle_{idle} {
  if (idle < std::chrono::seconds{1} || idle > std::chrono::years{10})
    throw std::invalid_argument{"sessions can be idle from a second to ten years"};
}

result<std::string> sessions::begin(detail::braced_map attributes) {
  const auto id = co_await new_session_id(host_);
  auto order = order_for_session(session_action::change, id);
  order.idle_s = idle_.count();
  co_await ask_sessions(host_, order);
  // Nobody has the id yet, so nobody sees a part of the attributes.
  for (const auto& each : attributes) {
    const auto exists = co_await set(id, each.first, each.second);
    if (!exists)
      co_return fail(code::busy, "the session has ended before it was complete");
  }
  co_return id;
}

result<std::optional<session_attributes>> sessions::find(std::string id) {
  auto found = std::optional<session_attributes>{};
  if (!is_session_id(id))
    co_return found;
  auto order = order_for_session(session_action::read, id);
  const auto read = co_await ask_sessions(host_, order);
  if (read.status == no_such_session)
    co_return found;
  // The key lives a tenth longer than the idle time, so most requests need no write.
  if (read.left_ms && std::cmp_less(*read.left_ms, read.idle_s * 1'000)) {
    order.action = session_action::change;
    order.idle_s = read.idle_s;
    order.must_exist = true;
    co_await ask_sessions(host_, order);
  }
  found.emplace();
  for (const auto& x : read.attributes)
    found->emplace(x.name, x.value);
  co_return found;
}

result<bool> sessions::set(std::string id, std::string name, std::string value) {
  if (name.empty() || name.size() > session_name_bytes_max)
    co_return fail(
      code::invalid_argument, "the name of an attribute has 1 to 1000 bytes");
  if (!is_session_id(id))
    co_return false;
  auto order = order_for_session(session_action::change, id);
  order.attribute = std::move(name);
  order.value = std::move(value);
  const auto done = co_await ask_sessions(host_, order);
  co_return done.status != no_such_session;
}

result<void> sessions::end(std::string id) {
  const auto order = order_for_session(session_action::remove, id);
  if (is_session_id(id))
    co_await ask_sessions(host_, order);
}

} // namespace troupe
