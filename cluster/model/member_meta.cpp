#include "cluster/model/member_meta.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/text.hpp"

#include <algorithm>

namespace troupe::cluster {

namespace {

constexpr auto inject_word = std::string_view{"inject"};
constexpr auto clocks_word = std::string_view{"clocks"};
constexpr auto order_word = std::string_view{"order"};
constexpr auto replies_word = std::string_view{"replies"};
constexpr auto health_word = std::string_view{"health"};
constexpr auto zone_word = std::string_view{"zone="};
constexpr auto roles_word = std::string_view{"roles="};
constexpr auto resp_word = std::string_view{"resp_cluster="};
constexpr auto resp_port_word = std::string_view{"resp:"};

std::vector<node_role> roles_in(std::string_view text) {
  auto result = std::vector<node_role>{};
  while (!text.empty()) {
    const auto comma = std::min(text.find(','), text.size());
    auto role = node_role{};
    if (!read_value(text.substr(0, comma), role))
      result.push_back(role);
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return result;
}

} // namespace

std::string_view to_string(node_role x) {
  switch (x) {
    case node_role::data:
      return "data";
    case node_role::management:
      return "management";
    case node_role::access:
      return "access";
  }
  return "unknown";
}

std::vector<node_role> all_node_roles() {
  return {node_role::data, node_role::management, node_role::access};
}

error read_value(std::string_view text, node_role& result) {
  return read_choice(text, result, all_node_roles());
}

bool member_meta::has(node_role x) const { return std::ranges::count(roles, x) > 0; }

std::string encode(const member_meta& x) {
  auto words = std::vector<std::string>{};
  if (x.inject)
    words.emplace_back(inject_word);
  if (!x.zone.empty())
    words.push_back(std::string{zone_word} + x.zone);
  if (x.roles != all_node_roles())
    words.push_back(std::string{roles_word} + print_value(x.roles));
  if (x.compares_clocks)
    words.emplace_back(clocks_word);
  if (x.checks_order)
    words.emplace_back(order_word);
  if (x.knows_replies)
    words.emplace_back(replies_word);
  if (x.reports_health)
    words.emplace_back(health_word);
  if (x.resp_cluster_port)
    words.push_back(std::string{resp_word} + std::to_string(*x.resp_cluster_port));
  for (const auto& [set, where] : x.resp_ports)
    words.emplace_back(resp_port_word).append(set).append("=").append(where);
  return join(words, " ");
}

member_meta decode_member_meta(std::string_view text) {
  auto result = member_meta{};
  while (!text.empty()) {
    const auto end = std::min(text.find(' '), text.size());
    const auto word = text.substr(0, end);
    if (word == inject_word)
      result.inject = true;
    else if (word == clocks_word)
      result.compares_clocks = true;
    else if (word == order_word)
      result.checks_order = true;
    else if (word == replies_word)
      result.knows_replies = true;
    else if (word == health_word)
      result.reports_health = true;
    else if (word.starts_with(zone_word))
      result.zone = word.substr(zone_word.size());
    else if (word.starts_with(roles_word))
      result.roles = roles_in(word.substr(roles_word.size()));
    else if (word.starts_with(resp_word))
      result.resp_cluster_port
        = parse_number<std::uint16_t>(word.substr(resp_word.size())).value_or(0);
    else if (const auto middle = word.find('=');
             word.starts_with(resp_port_word) && middle != word.npos)
      result.resp_ports.emplace(
        word.substr(0, middle).substr(resp_port_word.size()), word.substr(middle + 1));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return result;
}

} // namespace troupe::cluster
