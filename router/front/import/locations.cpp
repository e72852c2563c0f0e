// Source: ngx_http_core_find_location in nginx. It takes the longest prefix of a level, and goes
// on within it. On the way back, it tries the expressions of each level, unless the prefix that it
// took there has ^~.
#include "router/front/import/locations.hpp"

#include "router/front/import/choices.hpp"
#include "router/front/import/request.hpp"
#include "router/front/import/script.hpp"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

namespace troupe::nginx {

namespace {

using match_kind = location_facts::kind;

constexpr auto steps_of_way = std::size_t{100}; // For import_context::spend.

struct location_node {
  location_facts facts;
  const location_node* outer = nullptr; ///< The location around it.
  bool has_expressions = false;         ///< Directly within it.
};

std::optional<location_facts> read_location(import_context& context, const directive& x) {
  auto sign = x.arguments.size() == 2 ? x.arguments[0] : "";
  auto result = location_facts{&x, match_kind::prefix, x.arguments.back()};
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
    result.text = result.regex->text();
  } else if (sign == "=")
    result.how = match_kind::exact;
  else if (sign.empty() && result.text.starts_with('@') && x.parent->name == "server")
    result.how = match_kind::named;
  else if (!sign.empty() && !result.skips_regex) {
    context.book.refuse(x, "write =, ^~, ~ or ~* before the path");
    return std::nullopt;
  }
  return result;
}

class route_builder {
public:
  route_builder(import_context& context, server_facts& server)
      : context_{context}, book_{context.book}, server_{server} {}

  std::vector<route_draft> routes() {
    const auto is_answered = add_early_routes();
    if (is_answered && std::ranges::none_of(routes_, &route_draft::may_jump))
      return std::move(routes_);
    has_expressions_ = collect(*server_.block, nullptr);
    if (find(match_kind::prefix, "/") == nullptr)
      nodes_.push_back({{server_.block, match_kind::prefix, "/"}});
    for (const auto& x : nodes_)
      if (x.facts.how != match_kind::regex)
        add_static(x);
    add_expressions(nullptr);
    warn_of_internal_targets();
    return std::move(routes_);
  }

private:
  /// Returns whether the block has expressions.
  bool collect(const directive& block, const location_node* outer) {
    auto level = std::vector<location_node*>{};
    auto has_expressions = false;
    for (const auto* x : block.own("location"))
      if (const auto facts = read_location(context_, *x);
          facts && is_reachable(*facts, outer)) {
        book_.keep(*x);
        level.push_back(&nodes_.emplace_back(location_node{*facts, outer}));
        has_expressions = has_expressions || facts->how == match_kind::regex;
      }
    for (auto* x : level)
      x->has_expressions = collect(*x->facts.block, x);
    return has_expressions;
  }

  /// @pre all locations of the outer levels are collected.
  bool is_reachable(const location_facts& x, const location_node* outer) {
    const auto is_path = x.how == match_kind::prefix || x.how == match_kind::exact;
    const auto fits_outer
      = outer == nullptr
        || (outer->facts.how == match_kind::prefix
            && (!is_path || x.text.starts_with(outer->facts.text)))
        || (outer->facts.how == match_kind::regex && !is_path);
    const auto* same = x.how == match_kind::regex ? nullptr : find(x.how, x.text);
    if (!fits_outer || (same != nullptr && (same->outer == outer || same == outer))) {
      book_.refuse(*x.block, "it is a duplicate, or outside of its location; correct it");
      return false;
    }
    auto is_hidden = same != nullptr || (is_path && !x.text.starts_with('/'));
    for (const auto* level = outer; is_path && level != nullptr; level = level->outer)
      for (const auto& y : nodes_)
        is_hidden = is_hidden
                    || (y.outer == level->outer && y.facts.how == match_kind::prefix
                        && y.facts.text.size() > level->facts.text.size()
                        && x.text.starts_with(y.facts.text));
    if (is_hidden)
      book_.judge(*x.block, verdict_kind::not_needed, "no request reaches it in nginx");
    return !is_hidden;
  }

  [[nodiscard]] const location_node* find(match_kind how, const std::string& text) const {
    const auto found = std::ranges::find_if(
      nodes_, [&](const auto& x) { return x.facts.how == how && x.facts.text == text; });
    return found != nodes_.end() ? &*found : nullptr;
  }

  template <class Follow>
  std::optional<branch_list> ways_of(const location_facts& x, Follow follow) {
    auto is_first = true;
    return explore([&](choices& ways) {
      if (!std::exchange(is_first, false))
        context_.spend(*x.block, steps_of_way);
      auto request = symbolic_request{context_, server_, x, ways};
      return follow(request);
    });
  }

  branch_list branches_of(const location_facts& x) {
    auto result = ways_of(x, route_of);
    if (!result)
      book_.refuse_block(
        *x.block,
        "its conditions give more than 1,000 ways, or its lists more than 20,000; simplify them");
    if (!result || (x.how != match_kind::server && book_.is_closed(*x.block)))
      return {{branch{{}, closed_route(*x.block)}}, true};
    return std::move(*result);
  }

  void add(const location_facts& place, const std::string& path_lines, branch x) {
    const auto is_own
      = path_lines.ends_with(toml_line("regex", toml_text(x.route.groups_from)));
    auto lines = condition_lines(x.conditions, is_own ? "" : x.route.groups_from);
    if (is_own && lines && lines->find("when_path = ") != std::string::npos)
      lines.reset(); // It would hide the groups of the location.
    if (!lines)
      book_.refuse_block(
        *place.block, "it has too many conditions for one value; join them");
    x.route.selection = path_lines + lines.value_or("");
    if (place.how != match_kind::named && place.block->name == "location")
      if (context_.use(*place.block, "internal") != nullptr)
        x.route.selection += toml_line("internal", "true");
    routes_.push_back(std::move(x.route));
  }

  /// Returns whether they take all requests.
  bool add_early_routes() {
    const auto place = location_facts{server_.block};
    const auto all = branches_of(place);
    early_ = all.branches;
    for (auto x : all.branches) {
      auto regex = x.route.groups_from;
      for (const auto& y : x.conditions)
        if (regex.empty() && y.holds && y.subject == placeholder("path"))
          regex = y.regex;
      std::erase_if(x.conditions, [&](const condition& y) {
        return y.subject == placeholder("path") && y.regex == regex;
      });
      const auto path = regex.empty() ? toml_line("prefix", "\"/\"")
                                      : toml_line("regex", toml_text(regex));
      add(place, toml_line("first", "true") + path, std::move(x));
    }
    return all.is_complete;
  }

  /// nginx runs the steps of the server again for an index file, an error page, and the last
  /// path of `try_files`. Routes with `first` apply only once.
  void warn_of_internal_targets() {
    for (const auto& x : early_)
      if (const auto target = target_that_may_fit(x); !target.empty())
        book_.differ(
          *x.route.origin, "it does not apply when a request goes on to " + target
                             + "; if it must, move it into a location");
  }

  /// Describes where a request can go on to so that it fits `x` only then. Empty if nowhere.
  std::string target_that_may_fit(const branch& x) {
    auto tests = std::vector<condition>{};
    if (!x.route.groups_from.empty())
      tests.push_back({placeholder("path"), x.route.groups_from});
    auto tests_query = false;
    for (const auto& y : x.conditions) {
      const auto subject = template_of(y.subject);
      const auto has
        = [&](const char* part) { return subject.find(part) != subject.npos; };
      if (has("{path}"))
        tests.push_back(y);
      tests_query = tests_query || has("query}") || has("{argument.");
    }
    for (const auto& path : server_.internal_targets) {
      const auto may_hold = [&](const condition& y) {
        const auto* test = context_.compile(*x.route.origin, y.regex);
        return y.subject != placeholder("path") || test == nullptr
               || test->match(path).has_value() == y.holds;
      };
      if ((tests_query || !tests.empty()) && std::ranges::all_of(tests, may_hold))
        return path;
    }
    if (server_.has_variable_target && (tests_query || !tests.empty()))
      return "a path of try_files or error_page";
    return server_.has_index && !tests.empty() ? "the index file of a folder" : "";
  }

  void add_static(const location_node& x) {
    const auto& place = x.facts;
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

  void add_slash_redirect(const location_facts& place) {
    const auto path = place.text.substr(0, place.text.size() - 1);
    if (
      find(match_kind::exact, path) != nullptr || find(match_kind::prefix, path) != nullptr
      || (place.how == match_kind::prefix && find(match_kind::exact, place.text) != nullptr
          && !find(match_kind::exact, place.text)->facts.block->own("proxy_pass").empty()))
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
        return !level->facts.skips_regex;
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
        &y != &x && y.facts.how == match_kind::prefix
        && x.facts.text.starts_with(y.facts.text)
        && (result == nullptr || y.facts.text.size() > result->facts.text.size()))
        result = &y;
    return result;
  }

  /// Prefixes with `before_regex` never reach an expression, so they count as the shorter one.
  [[nodiscard]] bool is_within(const location_node* x, const location_node* owner) const {
    if (x == nullptr)
      return false;
    if (tries_expressions(*x))
      return tries(*x, owner);
    return x->facts.text == "/" ? owner == nullptr : is_within(shorter_prefix(*x), owner);
  }

  /// The paths for which nginx tries the expressions within `owner`. Each element has the
  /// conditions for a part of them.
  [[nodiscard]] std::vector<std::vector<condition>>
  regions_of(const location_node* owner) const {
    auto result = std::vector<std::vector<condition>>{};
    const auto starts = [](const location_node& x, bool holds) {
      return condition{placeholder("path"), "^" + literally(x.facts.text), {}, holds};
    };
    const auto is_border = [&](const location_node& x, bool inward) {
      return x.facts.how == match_kind::prefix && is_within(&x, owner) == inward
             && is_within(shorter_prefix(x), owner) != inward;
    };
    for (const auto& x : nodes_) {
      if (!is_border(x, true))
        continue;
      auto& region = result.emplace_back();
      if (x.facts.text != "/")
        region.push_back(starts(x, true));
      for (const auto& y : nodes_)
        if (y.facts.text.starts_with(x.facts.text) && is_border(y, false))
          region.push_back(starts(y, false));
    }
    return result;
  }

  /// Inner expressions come first.
  void add_expressions(const location_node* owner) {
    for (const auto& x : nodes_)
      if (x.outer == owner && x.facts.how == match_kind::prefix)
        add_expressions(&x);
    if (owner != nullptr ? owner->has_expressions : has_expressions_)
      for (const auto& region : regions_of(owner))
        add_expressions_within(owner, region);
  }

  void add_expressions_within(
    const location_node* owner, const std::vector<condition>& region) {
    for (const auto& x : nodes_) {
      if (x.outer != owner || x.facts.how != match_kind::regex)
        continue;
      // The inner ones apply only if this is the first expression that matches.
      auto inner = region;
      inner.push_back({placeholder("path"), x.facts.text});
      add_expressions_within(&x, inner);
      auto all = branches_of(x.facts);
      for (auto& y : all.branches) {
        y.conditions.insert(y.conditions.end(), region.begin(), region.end());
        add(x.facts, toml_line("regex", toml_text(x.facts.text)), std::move(y));
      }
    }
  }

  import_context& context_;
  verdict_book& book_;
  server_facts& server_;
  std::deque<location_node> nodes_;
  bool has_expressions_ = false; // Directly within the server.
  std::deque<branch> early_;
  std::vector<route_draft> routes_;
};

} // namespace

std::vector<route_draft> routes_of_server(import_context& context, server_facts& server) {
  auto result = route_builder{context, server}.routes();
  if (!context.book.is_closed(*server.block))
    return result;
  auto closed = closed_route(*server.block);
  closed.selection = toml_line("prefix", "\"/\"");
  return {closed};
}

} // namespace troupe::nginx
