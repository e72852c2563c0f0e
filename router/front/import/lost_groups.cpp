#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/limits.hpp"
#include "router/front/import/passes.hpp"
#include "router/front/import/request.hpp"
#include "router/front/import/steps.hpp"
#include "router/front/import/values.hpp"

#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::router::front::nginx {

namespace {

// In the order in which nginx reads their variables, after the steps of a location.
constexpr auto late_readers = std::to_array<std::string_view>(
  {"auth_basic", "auth_basic_user_file", "root", "alias", "try_files", "index",
   "proxy_pass", "proxy_cache_key", "proxy_cache_bypass", "proxy_set_header",
   "proxy_ssl_name", "proxy_redirect", "proxy_cookie_domain", "proxy_cookie_path",
   "error_page", "expires", "add_header"});

/// The names that follow `mark` in `text`, in lower case.
std::set<std::string> names_after(std::string_view mark, const std::string& text) {
  auto result = std::set<std::string>{};
  const auto plain = replace_all(replace_all(lower_case(text), "${", "$"), "?p<", "?<");
  for (auto at = plain.find(mark); at != plain.npos; at = plain.find(mark, at)) {
    at += mark.size();
    const auto end = plain.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_", at);
    result.insert(plain.substr(at, end - at));
  }
  result.erase("");
  return result;
}

std::set<std::string> variables_in(const directive& x) {
  auto result = std::set<std::string>{};
  for (std::size_t i = 0; i < x.arguments.size(); ++i)
    if (!(x.name == "set" && i == 0) && !(x.name == "map" && i == 1))
      result.merge(names_after("$", x.arguments[i]));
  return result;
}

class group_watch {
public:
  group_watch(const directive& http, verdict_table& verdicts)
      : http_{http}, verdicts_{verdicts} {
    auto readers = std::multimap<std::string, const directive*>{};
    auto open = std::vector<const directive*>{};
    for (const auto* map : http.own("map")) {
      auto inputs = variables_in(*map);
      for (const auto& x : map->children) {
        inputs.merge(variables_in(*x));
        if (x->name.starts_with('~'))
          open.push_back(map);
        for (const auto& name : names_after("?<", x->name))
          by_group_[name] = map;
      }
      for (const auto& name : inputs)
        readers.emplace(name, map);
    }
    for (std::size_t i = 0; i < open.size(); ++i)
      for (const auto& name : names_after("$", open[i]->arguments[1]))
        if (matching_.emplace(name, open[i]).second)
          for (auto [x, end] = readers.equal_range(name); x != end; ++x)
            open.push_back(x->second);
  }

  void run() {
    if (matching_.empty())
      return;
    for (const auto* map : http_.own("map"))
      for (const auto& x : map->children)
        read(*x, nullptr);
    for (const auto* block : everywhere(http_, "server location")) {
      const auto* lost_to = read_steps(*block, nullptr);
      read_rest(*block, lost_to);
      for (const auto* x : block->own("if"))
        read_rest(*x, lost_to);
    }
  }

private:
  // These take and return the map that may have replaced the groups, or null.

  const directive* read(const directive& x, const directive* lost_to) {
    const auto names = variables_in(x);
    for (const auto& name : names)
      if (auto* found = find_or_null(matching_, name))
        lost_to = *found;

    const auto is_entry = x.parent->name == "map";
    for (const auto& name : names)
      if (lost_to != nullptr && name[0] >= '1' && name[0] <= '9')
        verdicts_.refuse(
          is_entry ? *x.parent : x,
          "nginx loses $" + name.substr(0, 1) + " when the map at " + lost_to->place()
            + " matches an expression; name the group, as in (?<name>...)");
      else if (
        !is_entry && by_group_.contains(name)
        && (lost_to != nullptr || sets_variable(http_, name)))
        verdicts_.refuse(
          x, "the map at " + by_group_.at(name)->place() + " sets $" + name
               + " when it matches; rename its group");
    return lost_to;
  }

  const directive* read_steps(const directive& block, const directive* lost_to) {
    for (const auto& x : block.children) {
      if (!x->is_valid || !is_among(x->name, "if set rewrite return"))
        continue;
      lost_to = read(*x, x->name == "rewrite" ? nullptr : lost_to);
      if (x->name != "if")
        continue;
      if (const auto words = condition_words(*x);
          words.size() == 3 && words[1].find('~') != std::string::npos)
        lost_to = nullptr;
      if (const auto* inner = read_steps(*x, lost_to);
          inner != nullptr && x->own("return").empty())
        lost_to = inner;
    }
    return lost_to;
  }

  void read_rest(const directive& block, const directive* lost_to) {
    for (const std::string kind : {"limit_req", "limit_conn"})
      for (const auto* x : block.inherited(kind))
        if (const auto* zone = find_zone(http_, *x))
          lost_to = read(*zone, lost_to);
    for (const auto name : late_readers)
      // nginx measures all fields of a request before it writes the first.
      for (auto round = name == "proxy_set_header" ? 2 : 1; round > 0; --round)
        for (const auto* x : block.inherited(name))
          lost_to = read(*x, lost_to);
  }

  const directive& http_;
  verdict_table& verdicts_;
  std::map<std::string, const directive*> matching_; // Maps that may run an expression.
  std::map<std::string, const directive*> by_group_;
};

} // namespace

void refuse_lost_groups(const directive& http, verdict_table& verdicts) {
  group_watch{http, verdicts}.run();
}

} // namespace troupe::router::front::nginx
