#include "router/front/import/translate.hpp"

#include "actors/base/text.hpp"
#include "router/front/import/context.hpp"
#include "router/front/import/passes.hpp"
#include "router/front/routes/front_file.hpp"

#include <array>

namespace troupe::router::front::nginx {

namespace {

// In the order of `general`.
constexpr auto differences = std::to_array<std::string_view>({
  "servers always get X-Forwarded-For, -Proto, -Host, X-Real-IP and traceparent; what a client "
  "says in such fields is replaced, unless it is a trusted proxy or proxy_set_header passes it on",
  "a path gets 400 if it has ..; or meets other guards without its ;parameters",
  "a redirect to a path stays relative",
  "Server and Date are not those of nginx",
  "the bodies of errors and redirects are not those of nginx",
});

// The work of an import is at most proportional to its input (import_context::spend).
constexpr auto steps_of_import = std::size_t{500'000};

/// What `front set` would refuse, each as "routes:LINE: sentence".
std::vector<std::string> mistakes_in(const std::string& routes) {
  const auto rules = parse_front_rules(routes, "routes");
  return rules ? rules->doubts : std::vector{sentence_of(rules.error())};
}

/// Refuses the directive behind a line that the reader of routes does not accept.
void refuse_mistake(
  const std::string& mistake, const routes_text& text, verdict_table& verdicts) {
  const auto parts = split(mistake, ':');
  const auto line = parts.size() > 2 ? number_of(parts[1]) : std::nullopt;
  const auto* origin = line ? text.origin_of(*line) : nullptr;
  if (origin == nullptr)
    return;
  const auto why
    = "the routes file cannot have this:" + mistake.substr(mistake.find(' '));
  if (is_among(origin->name, "server location upstream limit_req_zone limit_conn_zone"))
    verdicts.refuse_block(*origin, why);
  else
    verdicts.refuse(*origin, why);
}

} // namespace

expected<translation>
translate(std::string_view text, const std::string& path, const import_options& options) {
  const auto files = parse(text, path, options.files);
  if (!files)
    return files.error();
  auto verdicts = verdict_table{};
  auto& root = *files->root;
  survey(root, verdicts);
  const auto blocks
    = root.name == "http" ? std::vector<const directive*>{&root} : root.own("http");
  if (blocks.empty())
    return translation{"", verdicts.all()};
  verdicts.keep(*blocks[0]);
  refuse_lost_groups(*blocks[0], verdicts);
  for (std::size_t i = 1; i < blocks.size(); ++i)
    verdicts.refuse(*blocks[i], "there can be only one; join them");
  auto steps_left = steps_of_import + steps_of_directive * verdicts.all().size();
  // A refusal closes a block, which changes routes that are written already. So the translation
  // is repeated until it closes nothing more.
  for (;;) {
    const auto closed_before = verdicts.closed_count();
    auto context = import_context{*files, options, *blocks[0], verdicts, steps_left};
    auto routes = routes_text{};
    try {
      write_sites(context, routes);
    } catch (const known_failure& x) {
      return x.why();
    }
    if (verdicts.closed_count() > closed_before)
      continue;
    const auto mistakes = mistakes_in(routes.text());
    if (mistakes.empty()) {
      auto result = translation{routes.text(), verdicts.all()};
      for (const auto x : context.differences)
        result.general_differences.push_back(differences.at(static_cast<std::size_t>(x)));
      return result;
    }
    for (const auto& x : mistakes)
      refuse_mistake(x, routes, verdicts);
    if (verdicts.closed_count() == closed_before)
      return fail(
        ec::invalid_config,
        printable(path + " gives routes that cannot be used: " + mistakes[0]));
  }
}

} // namespace troupe::router::front::nginx
