#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/answers.hpp"
#include "router/front/import/posix_networks.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::front::nginx {

namespace {

void add_response_fields(
  symbolic_request& request, const directive& block, route_draft& route) {
  auto& verdicts = request.context.verdicts;
  auto values = std::map<std::pair<bool, std::string>, std::vector<std::string>>{};
  auto& replacing = route.tables["response_fields"];
  for (const auto* x : block.inherited("add_header")) {
    verdicts.keep(*x);
    const auto key = lower_case(x->arguments[0]);
    const auto& name = request.context.field_name(x->arguments[0]);
    const auto value = request.field_value(*x, x->arguments[1]);
    const auto is_always = x->arguments.size() == 3;
    if (!consists_of(key, "-_.") || (is_always && x->arguments[2] != "always"))
      verdicts.refuse(
        *x, "write a name without a colon, one value in quotes, and `always`");
    else if (is_among(key, "content-length transfer-encoding connection keep-alive"))
      verdicts.differ(*x, "the load balancer writes this field itself");
    else if (value && is_among(key, "etag last-modified content-type")) {
      verdicts.differ(*x, "it replaces this field in each response, whatever the status");
      replacing[name] = toml_text(template_of(*value));
    } else if (value && !value->empty())
      values[{is_always, name}].push_back(template_of(*value));
  }
  auto& always = route.tables["add_response_fields"];
  auto& on_success = route.tables["add_success_fields"];
  for (const auto& [key, all] : values)
    (key.first ? always : on_success)[key.second]
      = all.size() == 1 ? toml_text(all[0]) : toml_texts(all);
}

std::string expiry_of(symbolic_request& request, const directive& block) {
  const auto* x = request.context.use(block, "expires");
  const auto value = x != nullptr
                       ? request.chosen(*x, request.evaluate(*x, x->arguments.back()))
                       : "off";
  if (value == "off" || value.empty())
    return {};
  if (value == "max")
    return "\"never\"";
  const auto has_sign = value[0] == '+' || value[0] == '-';
  const auto time = milliseconds_of(value.substr(has_sign ? 1 : 0));
  if (value == "epoch" || (time && value[0] == '-' && *time > 0)) {
    if (time)
      request.context.verdicts.differ(*x, "Expires is in 1970, as with `epoch`");
    return "\"now\"";
  }
  if (!time || x->arguments.size() > 1)
    request.context.verdicts.refuse(
      *x, "write a time that counts from the response, such as 7d");
  return toml_time(time.value_or(0));
}

void add_compression(
  import_context& context, const directive& block, route_draft& route) {
  const auto is_on = context.is_on(block, "gzip", false);
  route.set("gzip", is_on ? "" : "false");
  if (!is_on)
    return;
  const auto& gzip = *context.use(block, "gzip");
  context.verdicts.differ(
    gzip, "a response to HEAD has the fields of the body without gzip");
  context.verdicts.differ(gzip, "a file supports ranges also if the client accepts gzip");
  if (!context.is_on(block, "gzip_vary", false))
    context.verdicts.differ(
      gzip, "Vary: Accept-Encoding is sent, as with `gzip_vary on`");
  if (const auto all = block.inherited("gzip_proxied");
      all.empty() || all[0]->arguments[0] != "any")
    context.verdicts.differ(
      gzip, "requests with Via get gzip too, as with `gzip_proxied any`");
  auto types = std::vector<std::string>{"text/html"};
  for (const auto* x : block.inherited("gzip_types")) {
    context.verdicts.keep(*x);
    for (const auto& type : x->arguments)
      if (!has_element(types, type))
        types.push_back(type);
  }
  route.set("gzip_types", toml_texts(types));
  route.set("gzip_min", toml_size(context.amount(block, "gzip_min_length", 20)));
  route.set("gzip_level", std::to_string(context.amount(block, "gzip_comp_level", 1)));
}

/// `change` is the word with `=`, or empty.
std::string
error_page_of(symbolic_request& request, const directive& x, const std::string& change) {
  const auto& target = x.arguments.back();
  const auto status = number_of(change.substr(change.empty() ? 0 : 1));
  auto page = toml_entries{};
  if (change.size() > 1 && !status)
    request.context.verdicts.refuse(x, "write a status after =");
  if (target.starts_with('/') || target.starts_with('@') || target.starts_with("$uri")) {
    auto path = internal_target(request, x, target);
    if (path.ends_with('?')) // An error page drops the query anyway.
      path.pop_back();
    page["go_to"] = toml_text(template_of(path));
    if (status)
      page["status"] = std::to_string(*status);
    else if (!change.empty())
      page["own_status"] = "true";
  } else {
    page["redirect"] = toml_text(template_of(request.evaluate(x, target)));
    if (status && is_among(change, "=301 =303 =307 =308"))
      page["status"] = std::to_string(*status);
  }
  return toml_table(page);
}

void add_error_pages(
  symbolic_request& request, const directive& block, route_draft& route) {
  auto& verdicts = request.context.verdicts;
  auto& pages = route.tables["error_pages"];
  for (const auto* x : block.inherited("error_page")) {
    verdicts.keep(*x);
    auto codes = std::vector(x->arguments.begin(), x->arguments.end() - 1);
    const auto change = codes.back().starts_with('=') ? codes.back() : "";
    codes.resize(codes.size() - (change.empty() ? 0 : 1));
    if (is_among(x->parent->name, "http server") && has_element(codes, "405"))
      verdicts.differ(*x, "TRACE may get the plain 405");
    const auto page = error_page_of(request, *x, change);
    for (const auto& code : codes)
      if (const auto status = number_of(code).value_or(0); status >= 494 && status <= 497)
        verdicts.differ(
          *x, "a request with the error " + code + " gets the plain answer");
      else if (status < 400 || status > 599)
        verdicts.refuse(
          *x, "only the statuses 400 to 599 can have a page; remove " + code);
      else
        pages.try_emplace(std::to_string(status), page);
    route.may_jump = true;
  }
}

std::string password_lines(import_context& context, const directive& block) {
  const auto* realm = context.use(block, "auth_basic");
  if (realm == nullptr || realm->arguments[0] == "off")
    return {};
  const auto* file = context.use(block, "auth_basic_user_file");
  if (file == nullptr) {
    context.verdicts.refuse(
      *realm, "add auth_basic_user_file; without it, nginx lets all pass");
    return {};
  }
  for (const auto* x : {realm, file})
    if (x->arguments[0].empty() || x->arguments[0].find('$') != std::string::npos)
      context.verdicts.refuse(*x, "write a text without variables");
  const auto path = path_in(context.files.folder, file->arguments[0]);
  if (!context.options.exists(path))
    context.verdicts.differ(
      *file, "this machine has no file " + path + "; `front set` needs it on the node");
  return toml_line("passwords", toml_text(path))
         + toml_line("realm", toml_text(realm->arguments[0]));
}

} // namespace

void add_response_options(
  symbolic_request& request, const directive& block, route_draft& route) {
  auto& context = request.context;
  const auto body_max = request.location.how == location_info::kind::server
                          ? 0
                          : context.amount(block, "client_max_body_size", 1 << 20);
  route.set("body_max", body_max == 0 ? "" : toml_size(body_max));
  route.set("expires", expiry_of(request, block));
  route.set("charset", "");
  if (const auto* x = context.use(block, "charset");
      x != nullptr && x->arguments[0] != "off") {
    route.set("charset", toml_text(x->arguments[0]));
    if (consists_of(x->arguments[0], "-_"))
      context.verdicts.differ(
        *x, "all texts get it, also those that charset_types lacks");
    else
      context.verdicts.refuse(*x, "write the name of a charset");
  }
  add_response_fields(request, block, route);
  add_compression(context, block, route);
  add_error_pages(request, block, route);
}

void add_checks(symbolic_request& request, const directive& block, route_draft& route) {
  auto& context = request.context;
  for (const auto* name : {"allow", "deny"})
    for (const auto* x : block.inherited(name))
      if (x->arguments[0] != "all")
        request.server.need_address(context.verdicts, *x);
  auto lists = access_lists_of(block, context.verdicts);
  const auto passwords = password_lines(context, block);
  const auto* satisfy = context.use(block, "satisfy");
  const auto suffices
    = satisfy != nullptr && satisfy->arguments[0] == "any" && !passwords.empty();
  if (suffices ? lists.allow.empty() : lists.deny.empty())
    lists = {};
  else if (!suffices && !lists.covers_all && !lists.allow.empty())
    lists.allow.emplace_back("all"); // nginx lets clients pass that no entry has.
  const auto limits = context.limits.add(request, block);
  route.set("limits", limits.empty() ? "" : toml_texts(limits));
  route.options["allow"]
    = (lists.allow.empty() ? "" : toml_line("allow", toml_texts(lists.allow)))
      + (lists.deny.empty() ? "" : toml_line("deny", toml_texts(lists.deny)));
  route.options["passwords"] = passwords;
  route.set("allow_suffices", suffices && !lists.allow.empty() ? "true" : "");
}

void add_no_checks(route_draft& route) {
  for (const auto* key : {"limits", "allow", "passwords"})
    route.set(key, "");
}

std::string
internal_target(symbolic_request& request, const directive& by, const std::string& word) {
  auto result = request.evaluate(by, word);
  if (
    std::ranges::any_of(
      request.context.maps.values_of(result),
      [](const auto& x) { return x.starts_with('@'); })
    || result.starts_with('@'))
    result = request.chosen(by, result);
  if (result.starts_with('@')) {
    const auto locations = request.server.block->own("location");
    if (request.is_rewritten())
      request.context.verdicts.refuse(
        by, "the path has changed before; use `rewrite ... last`");
    else if (std::ranges::none_of(
               locations, [&](const auto* x) { return x->arguments[0] == result; }))
      request.context.verdicts.refuse(
        by, "the server has no location " + word + "; add it");
    return result;
  }
  return whole_target(request.context.verdicts, by, std::move(result));
}

void note_new_target(verdict_table& verdicts, const directive& by) {
  verdicts.differ(by, "the new URL may be percent-encoded in another way");
  verdicts.differ(by, "a ? without a query may stay or vanish");
}

void note_relative_redirects(import_context& context, const directive& block) {
  if (context.is_on(block, "absolute_redirect", true))
    context.differences.insert(general::relative_redirects);
}

std::string
whole_target(verdict_table& verdicts, const directive& by, std::string pattern) {
  if (!is_constant(pattern))
    note_new_target(verdicts, by);
  if (pattern.find(placeholder("target")) != std::string::npos)
    verdicts.differ(by, "the path of $request_uri is in its normal form");
  pattern = replace_all(
    pattern, placeholder("target"), placeholder("path") + std::string{marked_query});
  if (const auto tail = "?" + placeholder("query"); pattern.ends_with(tail))
    pattern.replace(pattern.size() - tail.size(), tail.size(), marked_query);
  const auto has_query = pattern.find(marked_query) != std::string::npos
                         || pattern.find(placeholder("query")) != std::string::npos;
  return has_query || pattern.ends_with('?') ? pattern : pattern + "?";
}

} // namespace troupe::router::front::nginx
