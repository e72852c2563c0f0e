#include "router/front/import/steps.hpp"

#include "actors/base/text.hpp"
#include "router/front/import/values.hpp"

#include <algorithm>

namespace troupe::router::front::nginx {

namespace {

/// Whether `x` is or has a `rewrite` after which nginx chooses a location again.
bool changes_location(const directive& x) {
  if (x.name == "rewrite")
    return changes_path(x) && x.arguments.back() != "break";
  return std::ranges::any_of(
    x.children, [](const auto& y) { return changes_location(*y); });
}

} // namespace

std::vector<const directive*> everywhere(const directive& block, std::string_view names) {
  auto result = std::vector<const directive*>{};
  for (const auto& x : block.children) {
    if (!x->is_valid || is_among(x->name, "map types geo split_clients"))
      continue;
    if (is_among(x->name, names))
      result.push_back(x.get());
    const auto inner = everywhere(*x, names);
    result.insert(result.end(), inner.begin(), inner.end());
  }
  return result;
}

bool is_url(std::string_view text) {
  return text.starts_with("http://") || text.starts_with("https://")
         || text.starts_with("$scheme");
}

bool sets_variable(const directive& x, const std::string& name) {
  if (x.is_valid && x.name == "set")
    return lower_case(x.arguments[0]) == "$" + name;
  return std::ranges::any_of(
    x.children, [&](const auto& y) { return sets_variable(*y, name); });
}

bool reads_variable(const directive& x, const std::string& name) {
  const auto first = x.arguments.begin() + (x.is_valid && x.name == "set" ? 1 : 0);
  return std::any_of(first, x.arguments.end(), [&](const std::string& y) {
    return replace_all(lower_case(y), "${", "$").find("$" + name) != y.npos;
  });
}

bool is_extended_often(const directive& block, const std::string& name) {
  constexpr auto count_max = 6;
  auto count = 0;
  for (const auto* x : block.own("if"))
    for (const auto* y : x->own("set"))
      count += sets_variable(*y, name) && reads_variable(*y, name) ? 1 : 0;
  return count > count_max;
}

bool names_group(const directive& x, const std::string& name) {
  return std::ranges::any_of(x.arguments, [&](const std::string& y) {
    return lower_case(y).find("<" + name + ">") != std::string::npos;
  });
}

bool is_set_in_locations(const directive& server, const std::string& name) {
  return std::ranges::any_of(
    server.own("location"), [&](const auto* x) { return sets_variable(*x, name); });
}

bool changes_path(const directive& x) {
  if (x.is_valid && x.name == "rewrite")
    return !is_url(x.arguments[1])
           && (x.arguments.size() == 2 || is_among(x.arguments[2], "last break"));
  return std::ranges::any_of(x.children, [](const auto& y) { return changes_path(*y); });
}

bool is_carried_by_rewrite(const directive& server, const std::string& name) {
  const auto all = server.own("location");
  const auto named_one_leaves = std::ranges::any_of(all, [](const auto* x) {
    return x->arguments[0].starts_with('@') && changes_location(*x);
  });
  return std::ranges::any_of(all, [&](const auto* x) {
    return sets_variable(*x, name) && (named_one_leaves || changes_location(*x));
  });
}

bool is_passed_on(
  const directive& block, const directive& here, const std::string& name) {
  return std::ranges::any_of(block.own("location"), [&](const auto* x) {
    return (x != &here && sets_variable(*x, name)
            && (!x->own("try_files").empty() || !x->inherited("error_page").empty()))
           || is_passed_on(*x, here, name);
  });
}

bool may_be_skipped(const directive& server, const directive& step) {
  auto steps = std::vector<const directive*>{};
  for (const auto& x : server.children) {
    steps.push_back(x.get());
    if (x->name == "if")
      for (const auto& y : x->children)
        steps.push_back(y.get());
  }
  return std::any_of(steps.begin(), std::ranges::find(steps, &step), [](const auto* x) {
    return x->name == "break"
           || (x->name == "rewrite" && x->arguments.size() == 3 && changes_path(*x));
  });
}

bool may_start_again(const directive& server) {
  const auto has_path = [](const directive* x) {
    const auto& target = x->arguments.back();
    return !target.starts_with('=') && !target.starts_with('@') && !is_url(target);
  };
  return std::ranges::any_of(everywhere(server, "try_files error_page"), has_path)
         || std::ranges::any_of(server.inherited("error_page"), has_path);
}

bool may_precede(const directive& x, const directive& here) {
  const auto* block = &x;
  while (!is_among(block->name, "location server"))
    block = block->parent;
  if (block == &here)
    return false;
  for (const auto* outer = here.parent; outer != nullptr; outer = outer->parent)
    if (outer == &x)
      return true;
  return block->name == "server" || changes_location(*block)
         || !block->inherited("error_page").empty()
         || std::ranges::any_of(block->own("try_files"), [](const auto* y) {
              return !y->arguments.back().starts_with('=');
            });
}

bool is_deferred(const directive& x) {
  return x.name == "set"
         || (x.name == "if" && everywhere(x, "rewrite return break").empty());
}

} // namespace troupe::router::front::nginx
