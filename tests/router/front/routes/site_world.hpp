/// Routes from a text, and requests that walk through them.
#pragma once

#include "router/front/routes/front_file.hpp"
#include "router/front/routes/route_walk.hpp"

#include <optional>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::front;

inline front::rules rules_from(std::string_view text) {
  const auto rules = front::parse_front_rules(
    "groups.g.servers = [{address = 'b:1'}]\n" + std::string{text}, "f");
  const auto mistake = rules ? std::string{} : sentence_of(rules.error());
  REQUIRE(mistake == "");
  return *rules;
}

struct sent_request {
  std::string target = "/";
  std::string host = "a.test";
  std::string method = "GET";
  std::string fields{};
  std::string client = "10.0.0.7";
  front::entrance entrance{80, false};
};

/// A request at its first route.
struct walked_request {
  walked_request(const front::rules& rules, const sent_request& x)
      : text{x.method + " " + x.target + " HTTP/1.1\r\nHost: " + x.host + "\r\n" + x.fields + "\r\n"},
        client{x.client}, finder{*route_finder::make(rules)},
        walk{
          rules,
          finder,
          {.head = &head,
           .entrance = x.entrance,
           .is_encrypted = x.entrance.is_encrypted,
           .client = client,
           .trace = "7f"}} {
    REQUIRE(parse_request(text, {}, head).is == head_result::state::complete);
    refusal = walk.begin();
  }
  walked_request(const walked_request&) = delete;
  walked_request& operator=(const walked_request&) = delete;

  /// The text of its route, or the status that it gets instead.
  [[nodiscard]] std::string outcome() const {
    if (refusal)
      return std::to_string(refusal.status) + refusal.location;
    const auto& route = *walk.route();
    return route.text ? route.text->source() : std::to_string(route.status);
  }

  std::string text;
  std::string client;
  request_head head;
  route_finder finder;
  route_walk walk;
  route_refusal refusal;
};

inline std::string outcome_of(const front::rules& rules, const sent_request& x) {
  return walked_request{rules, x}.outcome();
}

/// Follows each `go_to`. Returns the first guard or own answer, or the target for the server.
inline std::string end_of(const front::rules& rules, const sent_request& sent) {
  auto x = walked_request{rules, sent};
  for (; !x.refusal && !x.walk.screen();
       x.refusal = x.walk.go_to(x.walk.route()->go_to)) {
    const auto& route = *x.walk.route();
    if (x.walk.needs_password())
      return "401";
    if (
      !route.named_limits.empty() || !route.room.empty()
      || !x.walk.carried_limits().empty())
      return "gate";
    if (!route.group.empty())
      return x.walk.target_for_server().value_or("404");
    if (!route.redirect.empty())
      return "to " + x.walk.redirect().location;
    if (route.text)
      return route.text->expand(x.walk.info(), template_place::plain);
    if (route.go_to.empty())
      return x.outcome();
  }
  return x.refusal ? x.outcome() : std::to_string(x.walk.screen().status);
}

} // namespace troupe::router
