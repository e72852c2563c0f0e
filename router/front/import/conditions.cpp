#include "actors/base/text.hpp"
#include "router/front/import/request.hpp"
#include "router/front/import/steps.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::front::nginx {

namespace {

/// What an entry of `valid_referers` accepts. Source: ngx_http_referer_module.c.
std::string referer_expression(const std::string& word) {
  if (word == "blocked")
    return "^(?!https?://.)";
  if (word.starts_with("~^"))
    return "^https?://(?:" + word.substr(2) + ")";
  if (word.starts_with('~'))
    return "^https?://.*(?:" + word.substr(1) + ")";
  const auto slash = std::min(word.find('/'), word.size());
  auto host = replace_all(literally(word.substr(0, slash)), "\\*", "[^/:]+");
  if (word.starts_with('.'))
    host.replace(0, 2, "(?:[^/:]+\\.)?");
  const auto path = word.substr(slash);
  return "^https?://" + host
         + (path.empty() ? "(?:[/:]|$)" : "(?::[^/]*)?(?-i:" + literally(path) + ")");
}

/// nginx asks only the entry whose host fits best, so a wider one does not make up for its path.
/// Returns the lookaheads that keep `entry` from such hosts.
std::string hosts_taken_from(
  import_context& context, const directive& by, const std::string& entry,
  const std::vector<std::string>& all) {
  const auto host_of = [](const std::string& x) { return x.substr(0, x.find('/')); };
  auto result = std::string{};
  for (const auto& x : all) {
    if (x == entry || x.starts_with('~') || x == host_of(x))
      continue;
    const auto url = "http://" + replace_all(host_of(x), "*", "x");
    const auto* own = entry.starts_with('~')
                        ? nullptr
                        : context.compile(by, referer_expression(host_of(entry)), true);
    // A wildcard at the beginning wins over one at the end, and some host fits both.
    const auto is_outranked
      = host_of(entry).ends_with('*') && (x.starts_with('*') || x.starts_with('.'));
    if (
      own == nullptr || is_outranked || own->compiled.matches(url)
      || own->compiled.matches(replace_all(url, "/.", "/x.")))
      result += "(?!" + referer_expression(host_of(x)) + ")";
  }
  return result;
}

/// nginx keeps the first value of $invalid_referer, whatever list a later block has.
void check_referer_lists(symbolic_request& request, const directive& by) {
  const auto& here = *request.location.block;
  for (const auto* x : everywhere(*request.server.block, "if set"))
    if (
      reads_variable(*x, "invalid_referer") && may_precede(*x, here)
      && x->inherited("valid_referers") != here.inherited("valid_referers"))
      request.context.verdicts.refuse(
        by, "$invalid_referer may still have its value from " + x->place()
              + "; use one valid_referers for the server");
}

} // namespace

std::vector<std::string> condition_words(const directive& x) {
  auto result = x.arguments;
  if (!result.front().starts_with('(') || !result.back().ends_with(')'))
    return {};
  result.back().pop_back();
  if (result.size() > 1 && result.back().empty())
    result.pop_back();
  result.front().erase(0, 1);
  if (result.front().empty())
    result.erase(result.begin());
  return result;
}

condition condition_of(symbolic_request& request, const directive& x) {
  auto& context = request.context;
  context.verdicts.keep(x);
  const auto words = condition_words(x);
  if (words.size() == 1 && words[0].starts_with('$'))
    return {request.subject(x, words[0]), exactly({"", "0"}), {"", "0"}, false};
  if (words.size() == 3 && is_among(words[1], "= !=")) {
    auto left = request.subject(x, words[0]);
    auto right = request.evaluate(x, words[2]);
    if (!is_constant(right))
      std::swap(left, right);
    if (is_constant(right))
      return {left, exactly({right}), {right}, words[1] == "="};
    context.verdicts.refuse(x, "a condition can only compare with a constant");
  } else if (words.size() == 3 && is_among(words[1], "~ ~* !~ !~*")) {
    const auto regex = (words[1].ends_with('*') ? "(?i)" : "") + words[2];
    return {request.subject(x, words[0]), regex, {}, words[1].starts_with('~')};
  } else
    context.verdicts.refuse(
      x, words.size() == 2 ? "a condition cannot look at files; use try_files"
                           : "nginx does not accept this condition either");
  return {"", "", {}, false};
}

bool holds(symbolic_request& request, const directive& x) {
  const auto [subject, regex, values, wanted] = condition_of(request, x);
  const auto* test = request.context.compile(x, regex);
  return test != nullptr
         && wanted
              == (values.empty() ? request.matches(subject, *test) : request.fits(subject, *test, values));
}

bool has_valid_referer(symbolic_request& request, const directive& by) {
  auto& context = request.context;
  const auto all = request.location.block->inherited("valid_referers");
  check_referer_lists(request, by);
  auto entries = std::vector<std::string>{};
  auto accepts_none = false;
  for (const auto* x : all) {
    context.verdicts.keep(*x);
    for (const auto& word : x->arguments)
      if (word == "none")
        accepts_none = true;
      else
        for (const auto& y :
             word == "server_names" ? request.server.hosts : std::vector{word})
          entries.push_back(y);
  }
  if (all.empty())
    return true;
  auto any = std::string{};
  for (const auto& x : entries)
    any += (any.empty() ? "" : "|") + hosts_taken_from(context, by, x, entries)
           + referer_expression(x);
  if (!request.equals(by, placeholder("has_field.referer"), {"1"}))
    return accepts_none;
  const auto* test = any.empty() ? nullptr : context.compile(by, any, true);
  return test != nullptr && request.fits(placeholder("field.referer"), *test);
}

} // namespace troupe::router::front::nginx
