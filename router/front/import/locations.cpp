// Source: ngx_http_core_find_location in nginx. It takes the longest prefix of a level, and goes
// on within it. On the way back, it tries the expressions of each level, unless the prefix that it
// took there has ^~.
#include "router/front/import/answers.hpp"
#include "router/front/import/choices.hpp"
#include "router/front/import/passes.hpp"
#include "router/front/import/request.hpp"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

namespace troupe::router::front::nginx {

namespace {

using match_kind = location_info::kind;

constexpr auto steps_of_way = std::size_t{100}; // For import_context::spend.

struct location_node {
  location_info info;
  const location_node* outer = nullptr; ///< The location around it.
  bool has_expressions = false;         ///< Directly within it.
};

std::optional<location_info> read_location(import_context& context, const directive& x) {
  auto sign = x.arguments.size() == 2 ? x.arguments[0] : "";
  auto result = location_info{&x, match_kind::prefix, x.arguments.back()};
  for (const auto* joined : {"=", "^~", "~*", "~"})
    if (sign.empty() && result.text.starts_with(joined)) {
      sign = joined;
      result.text.erase(0, sign.size());
    }
  result.skips_regex = sign == "^~";
  if (sign.starts_with('~') && is_among(sign, "~ ~*")) {
    result.how = match_kind::regex;
    result.regex = context.compile(x, result.text, sign == "~*");
    if (result.regex == nullptr)
      return std::nullopt;
    result.text = result.regex->text;
  } else if (sign == "=")
    result.how = match_kind::exact;
  else if (sign.empty() && result.text.starts_with('@') && x.parent->name == "server")
    result.how = match_kind::named;
  else if (!sign.empty() && !result.skips_regex) {
    context.verdicts.refuse(x, "write =, ^~, ~ or ~* before the path");
    return std::nullopt;
  }
  return result;
}

class route_builder {
public:
  route_builder(import_context& context, server_info& server)
      : context_{context}, verdicts_{context.verdicts}, server_{server} {}

  std::vector<route_draft> routes() {
    refuse_methods(R"(methods = ["TRACE"])", "405");
    refuse_methods(R"(when = {"{method}" = "[^A-Z_-]"})", "400");
    const auto is_answered = add_early_routes();
    if (is_answered && std::ranges::none_of(routes_, &route_draft::may_jump))
      return std::move(routes_);
    has_expressions_ = collect(*server_.block, nullptr);
    if (find(match_kind::prefix, "/") == nullptr)
      nodes_.push_back({{server_.block, match_kind::prefix, "/"}});
    for (const auto& x : nodes_)
      if (x.info.how != match_kind::regex)
        add_static(x);
    add_expressions(nullptr);
    if (nodes_.size() > 1 || std::ranges::any_of(routes_, &route_draft::may_jump))
      context_.differences.insert(general::parameters);
    return std::move(routes_);
  }

private:
  /// Returns whether the block has expressions.
  bool collect(const directive& block, const location_node* outer) {
    auto level = std::vector<location_node*>{};
    auto has_expressions = false;
    for (const auto* x : block.own("location"))
      if (const auto info = read_location(context_, *x);
          info && is_reachable(*info, outer)) {
        verdicts_.keep(*x);
        level.push_back(&nodes_.emplace_back(location_node{*info, outer}));
        has_expressions = has_expressions || info->how == match_kind::regex;
      }
    for (auto* x : level)
      x->has_expressions = collect(*x->info.block, x);
    return has_expressions;
  }

  /// @pre all locations of the outer levels are collected.
  bool is_reachable(const location_info& x, const location_node* outer) {
    const auto is_path = x.how == match_kind::prefix || x.how == match_kind::exact;
    const auto fits_outer
      = outer == nullptr
        || (outer->info.how == match_kind::prefix
            && (!is_path || x.text.starts_with(outer->info.text)))
        || (outer->info.how == match_kind::regex && !is_path);
    const auto* same = x.how == match_kind::regex ? nullptr : find(x.how, x.text);
    if (!fits_outer || (same != nullptr && (same->outer == outer || same == outer))) {
      verdicts_.refuse(
        *x.block, "it is a duplicate, or outside of its location; correct it");
      return false;
    }
    auto is_hidden = same != nullptr || (is_path && !x.text.starts_with('/'));
    for (const auto* level = outer; is_path && level != nullptr; level = level->outer)
      for (const auto& y : nodes_)
        is_hidden = is_hidden
                    || (y.outer == level->outer && y.info.how == match_kind::prefix
                        && y.info.text.size() > level->info.text.size()
                        && x.text.starts_with(y.info.text));
    if (is_hidden)
      verdicts_.judge(
        *x.block, verdict_kind::not_needed, "no request reaches it in nginx");
    return !is_hidden;
  }

  [[nodiscard]] const location_node* find(match_kind how, const std::string& text) const {
    const auto found = std::ranges::find_if(
      nodes_, [&](const auto& x) { return x.info.how == how && x.info.text == text; });
    return found != nodes_.end() ? &*found : nullptr;
  }

  template <class Follow>
  std::optional<branch_list> ways_of(const location_info& x, Follow follow) {
    auto is_first = true;
    return explore([&](choices& ways) {
      if (!std::exchange(is_first, false))
        context_.spend(*x.block, steps_of_way);
      auto request = symbolic_request{context_, server_, x, ways};
      return follow(request);
    });
  }

  branch_list branches_of(const location_info& x) {
    auto result = ways_of(x, route_of);
    if (!result)
      verdicts_.refuse_block(
        *x.block,
        "its conditions give more than 1,000 ways, or its lists more than 20,000; simplify them");
    if (!result || (x.how != match_kind::server && verdicts_.is_closed(*x.block)))
      return {{branch{{}, closed_route(*x.block)}}, true};
    return std::move(*result);
  }

  void add(const location_info& place, const std::string& path_lines, branch x) {
    const auto is_own
      = path_lines.ends_with(toml_line("pcre", toml_text(x.route.groups_from)));
    x.route.selection
      = path_lines + condition_lines(x.conditions, is_own ? "" : x.route.groups_from);
    if (place.how != match_kind::named && place.block->name == "location")
      if (const auto* internal = context_.use(*place.block, "internal")) {
        x.route.selection += toml_line("internal", "true");
        if (x.route.tables["error_pages"].contains("404"))
          verdicts_.differ(*internal, "a client gets 404 even if its body is too large");
      }
    routes_.push_back(std::move(x.route));
  }

  /// nginx does so before all steps of a server.
  void refuse_methods(const std::string& test, std::string_view status) {
    auto& route = routes_.emplace_back(route_draft{
      server_.block, "first = true\nprefix = \"/\"\n" + test + "\n",
      toml_line("status", status)});
    add_no_checks(route);
  }

  /// Returns whether they take all requests.
  bool add_early_routes() {
    const auto place = location_info{server_.block};
    const auto all = branches_of(place);
    for (auto x : all.branches) {
      auto regex = x.route.groups_from;
      for (const auto& y : x.conditions)
        if (regex.empty() && y.holds && y.subject == placeholder("path"))
          regex = y.regex;
      std::erase_if(x.conditions, [&](const condition& y) {
        return y.subject == placeholder("path") && y.regex == regex;
      });
      const auto path = regex.empty() ? toml_line("prefix", "\"/\"")
                                      : toml_line("pcre", toml_text(regex));
      add(place, "first = true\nagain = true\n" + path, std::move(x));
    }
    return all.is_complete;
  }

  void add_static(const location_node& x) {
    const auto& place = x.info;
    auto lines
      = place.how == match_kind::named
          ? toml_line("name", toml_text(place.text.substr(1)))
          : toml_line(
            place.how == match_kind::exact ? "exact" : "prefix", toml_text(place.text));
    if (place.how == match_kind::prefix && has_any_expression() && !tries_expressions(x))
      lines += toml_line("before_regex", "true");
    auto all = branches_of(place).branches;
    const auto has_slash = place.how != match_kind::named && place.text.size() > 1
                           && place.text.ends_with('/');
    const auto redirects = has_slash && !place.block->own("proxy_pass").empty();
    const auto is_built_in = redirects && place.how == match_kind::prefix
                             && all.size() == 1 && all[0].route.uses_servers
                             && place.block->inherited("internal").empty();
    for (auto& y : all) {
      if (y.route.uses_servers && has_slash)
        y.route.set("slash_redirect", is_built_in ? "" : "false");
      add(place, lines, std::move(y));
    }
    if (redirects && !is_built_in)
      add_slash_redirect(place);
  }

  void add_slash_redirect(const location_info& place) {
    const auto path = place.text.substr(0, place.text.size() - 1);
    if (
      find(match_kind::exact, path) != nullptr || find(match_kind::prefix, path) != nullptr
      || (place.how == match_kind::prefix && find(match_kind::exact, place.text) != nullptr
          && !find(match_kind::exact, place.text)->info.block->own("proxy_pass").empty()))
      return;
    if (const auto all = ways_of(place, redirect_to_slash))
      for (const auto& x : all->branches)
        add(place, toml_line("exact", toml_text(path)), x);
  }

  [[nodiscard]] bool has_any_expression() const {
    return has_expressions_
           || std::ranges::any_of(nodes_, &location_node::has_expressions);
  }

  /// Whether nginx tries the expressions within `owner` if `x` is the longest prefix. `owner` is
  /// null for those of the server.
  static bool tries(const location_node& x, const location_node* owner) {
    for (const auto* level = &x; level != owner; level = level->outer)
      if (level == nullptr)
        return false;
      else if (level->outer == owner)
        return !level->info.skips_regex;
    return true;
  }

  [[nodiscard]] bool tries_expressions(const location_node& x) const {
    for (const auto* level = &x; level != nullptr; level = level->outer)
      if (level->has_expressions && tries(x, level))
        return true;
    return has_expressions_ && tries(x, nullptr);
  }

  /// The longest other prefix with which that of `x` begins.
  [[nodiscard]] const location_node* shorter_prefix(const location_node& x) const {
    const location_node* result = nullptr;
    for (const auto& y : nodes_)
      if (
        &y != &x && y.info.how == match_kind::prefix
        && x.info.text.starts_with(y.info.text)
        && (result == nullptr || y.info.text.size() > result->info.text.size()))
        result = &y;
    return result;
  }

  /// Prefixes with `before_regex` never reach an expression, so they count as the shorter one.
  [[nodiscard]] bool is_within(const location_node* x, const location_node* owner) const {
    if (x == nullptr)
      return false;
    if (tries_expressions(*x))
      return tries(*x, owner);
    return x->info.text == "/" ? owner == nullptr : is_within(shorter_prefix(*x), owner);
  }

  /// The paths for which nginx tries the expressions within `owner`. Each element has the
  /// conditions for a part of them.
  [[nodiscard]] std::vector<std::vector<condition>>
  regions_of(const location_node* owner) const {
    auto result = std::vector<std::vector<condition>>{};
    const auto starts = [](const location_node& x, bool holds) {
      return condition{placeholder("path"), "^" + literally(x.info.text), {}, holds};
    };
    const auto is_border = [&](const location_node& x, bool inward) {
      return x.info.how == match_kind::prefix && is_within(&x, owner) == inward
             && is_within(shorter_prefix(x), owner) != inward;
    };
    for (const auto& x : nodes_) {
      if (!is_border(x, true))
        continue;
      auto& region = result.emplace_back();
      if (x.info.text != "/")
        region.push_back(starts(x, true));
      for (const auto& y : nodes_)
        if (y.info.text.starts_with(x.info.text) && is_border(y, false))
          region.push_back(starts(y, false));
    }
    return result;
  }

  /// Inner expressions come first.
  void add_expressions(const location_node* owner) {
    for (const auto& x : nodes_)
      if (x.outer == owner && x.info.how == match_kind::prefix)
        add_expressions(&x);
    if (owner != nullptr ? owner->has_expressions : has_expressions_)
      for (const auto& region : regions_of(owner))
        add_expressions_within(owner, region);
  }

  void add_expressions_within(
    const location_node* owner, const std::vector<condition>& region) {
    for (const auto& x : nodes_) {
      if (x.outer != owner || x.info.how != match_kind::regex)
        continue;
      // The inner ones apply only if this is the first expression that matches.
      auto inner = region;
      inner.push_back({placeholder("path"), x.info.text});
      add_expressions_within(&x, inner);
      auto all = branches_of(x.info);
      for (auto& y : all.branches) {
        y.conditions.insert(y.conditions.end(), region.begin(), region.end());
        add(x.info, toml_line("pcre", toml_text(x.info.text)), std::move(y));
      }
    }
  }

  import_context& context_;
  verdict_table& verdicts_;
  server_info& server_;
  std::deque<location_node> nodes_;
  bool has_expressions_ = false; // Directly within the server.
  std::vector<route_draft> routes_;
};

} // namespace

std::vector<route_draft> routes_of_server(import_context& context, server_info& server) {
  auto result = route_builder{context, server}.routes();
  if (!context.verdicts.is_closed(*server.block))
    return result;
  auto closed = closed_route(*server.block);
  closed.selection = toml_line("prefix", "\"/\"");
  return {closed};
}

} // namespace troupe::router::front::nginx
