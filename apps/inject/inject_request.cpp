#include "apps/inject/inject_request.hpp"

#include "actors/base/config.hpp"
#include "actors/base/config_value.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/nearest.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <utility>

namespace troupe::apps {

namespace {

error wrong_request(std::string what) {
  return fail(ec::invalid_argument, std::move(what));
}

expected<std::vector<node_name>> read_names(const std::string& text) {
  auto result = std::vector<node_name>{};
  for (const auto& name : split(text, ',')) {
    if (name.empty())
      return wrong_request("a name is missing in '" + text + "'");
    const auto known = node_name{name};
    if (has_element(result, known))
      return wrong_request(name + " is there twice");
    result.push_back(known);
  }
  return result;
}

error read_groups(const std::string& target, inject_request& request) {
  auto all = std::vector<node_name>{};
  for (const auto& text : split(target, '/')) {
    auto group = read_names(text);
    if (!group)
      return group.error();
    for (const auto& name : *group) {
      if (has_element(all, name))
        return wrong_request(name.value() + " is in two groups");
      all.push_back(name);
    }
    request.groups.push_back(std::move(*group));
  }
  return {};
}

error read_target(const std::string& target, inject_request& request) {
  if (has_substring(target, ":") && request.what.kind == fault_kind::partition)
    return wrong_request("a partition has groups: inject partition n1,n2/n3");
  if (request.what.kind == fault_kind::partition)
    return read_groups(target, request);
  const auto parts = split(target, ':');
  const auto kind = std::string{to_string(request.what.kind)};
  const auto disturbs = disturbs_links(request.what.kind);
  if (parts.size() > 2 || (parts.size() == 2 && !disturbs)) {
    const auto* form
      = disturbs ? "n1, or n1:n2,n3 for some of its links" : "the name of a node";
    return wrong_request("'" + target + "' is no target of " + kind + "; write " + form);
  }
  auto node = read_names(parts.front());
  if (!node)
    return node.error();
  if (node->size() > 1)
    return wrong_request(
      kind + " strikes one node; order it for each of '" + target + "'");
  request.groups.push_back(std::move(*node));
  if (parts.size() == 1)
    return {};
  auto peers = read_names(parts.back());
  if (!peers)
    return peers.error();
  request.peers = std::move(*peers);
  if (has_element(request.peers, request.groups[0][0]))
    return wrong_request("a node has no link to itself");
  return {};
}

error take_time(const std::string& text, duration& result) {
  const auto parsed = parse_duration(text);
  if (!parsed)
    return wrong_request(sentence_of(parsed.error()));
  result = *parsed;
  return {};
}

error read_value_of(const std::string& text, injected_fault& fault) {
  if (fault.kind == fault_kind::reset || fault.kind == fault_kind::loss) {
    const auto failure = troupe::read_value(text, fault.ratio);
    return failure ? wrong_request(sentence_of(failure)) : error{};
  }
  if (fault.kind == fault_kind::delay)
    return take_time(text, fault.delay);
  if (fault.kind == fault_kind::slow_disk || fault.kind == fault_kind::starve)
    return take_time(text, fault.stall);
  if (fault.kind == fault_kind::wall_jump)
    return take_time(text, fault.jump);
  if (fault.kind == fault_kind::end_actor) {
    fault.actor = text;
    return {};
  }
  return wrong_request(std::string{to_string(fault.kind)} + " takes no value");
}

error read_flags(const parts::invocation& call, injected_fault& fault) {
  if (const auto given = call.flags.find("--for"); given != call.flags.end()) {
    if (auto failure = take_time(given->second, fault.length))
      return failure;
    if (fault.length == duration::zero())
      return wrong_request("--for is 0");
  }
  const auto jitter = call.flags.find("--jitter");
  if (jitter == call.flags.end())
    return {};
  if (fault.kind != fault_kind::delay)
    return wrong_request("--jitter is of delay alone");
  return take_time(jitter->second, fault.jitter);
}

error check_members(
  const std::vector<node_name>& names, const std::vector<node_name>& members) {
  for (const auto& x : names) {
    if (has_element(members, x))
      continue;
    auto known = std::vector<std::string>{};
    for (const auto& y : members)
      known.push_back(y.value());
    const auto guess = nearest(x.value(), known);
    const auto hint
      = guess.empty() ? "'members' lists all" : "did you mean " + guess + "?";
    return fail(ec::not_found, "there is no member " + x.value() + "; " + hint);
  }
  return {};
}

std::vector<node_name>
without(const std::vector<node_name>& all, const std::vector<node_name>& some) {
  auto result = std::vector<node_name>{};
  std::ranges::copy_if(all, std::back_inserter(result), [&](const node_name& x) {
    return !has_element(some, x);
  });
  return result;
}

/// Each node gets the names of all nodes in other groups, so both ends of a link are cut.
expected<std::vector<node_fault>>
spread_groups(const inject_request& request, const std::vector<node_name>& members) {
  auto groups = request.groups;
  if (groups.size() == 1)
    groups.push_back(without(members, groups.front()));
  if (groups.back().empty())
    return wrong_request("everybody is in one group: nobody would be cut off");
  auto all = std::vector<node_name>{};
  for (const auto& group : groups)
    all.insert(all.end(), group.begin(), group.end());
  auto result = std::vector<node_fault>{};
  for (const auto& group : groups)
    for (const auto& node : group) {
      result.push_back({node, request.what});
      result.back().what.peers = without(all, group);
    }
  return result;
}

} // namespace

expected<inject_request> read_inject_request(const parts::invocation& call) {
  auto result = inject_request{};
  const auto& words = call.arguments;
  const auto kind = find_fault(call.first_argument(), injectable_faults);
  if (!kind)
    return kind.error();
  // This former name stands for two faults.
  const auto is_slow = words.front() == "disk_stall" && words.size() > 2;
  result.what.kind = is_slow ? fault_kind::slow_disk : *kind;
  if (words.size() < 2)
    return wrong_request("name the target: inject " + words.front() + " n1 ...");
  if (auto failure = read_target(words[1], result))
    return failure;
  if (words.size() > 2)
    if (auto failure = read_value_of(words[2], result.what))
      return failure;
  if (auto failure = read_flags(call, result.what))
    return failure;
  // Only the node knows the maximum duration of its faults.
  if (auto failure = check(result.what, duration::max()))
    return failure;
  return result;
}

expected<std::vector<node_fault>>
spread(const inject_request& request, const std::vector<node_name>& members) {
  auto named = request.peers;
  for (const auto& group : request.groups)
    named.insert(named.end(), group.begin(), group.end());
  if (auto failure = check_members(named, members))
    return failure;
  if (request.what.kind == fault_kind::partition)
    return spread_groups(request, members);
  auto result = std::vector<node_fault>{{request.groups.front().front(), request.what}};
  result.back().what.peers = request.peers;
  return result;
}

std::string target_of(const node_name& node, const injected_fault& fault) {
  auto result = node.value();
  for (const auto& x : fault.peers)
    result += (&x == &fault.peers.front() ? ":" : ",") + x.value();
  return result;
}

} // namespace troupe::apps
