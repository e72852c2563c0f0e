#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/answers.hpp"
#include "router/front/routes/static_file.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace troupe::router::front::nginx {

namespace {

using location_kind = location_info::kind;

std::string default_type_of(import_context& context, const directive& block) {
  if (const auto* x = context.use(block, "default_type"))
    return x->arguments[0];
  // A part of a configuration belongs into an nginx.conf like that of each distribution.
  return context.files.root->name == "main" ? "text/plain" : "application/octet-stream";
}

/// Types by ending.
std::map<std::string, std::string>
types_of(import_context& context, const directive& block) {
  auto result = std::map<std::string, std::string>{};
  const auto all = block.inherited("types");
  // A part of a configuration adds to mime.types. That file may also be unreadable.
  const auto includes_types
    = [](const auto& x) { return x->name == "include" && !x->problem.empty(); };
  const auto has_usual
    = all.empty() ? context.http.parent == nullptr
                      || std::ranges::any_of(context.http.children, includes_types)
                  : all[0]->parent->parent == nullptr;
  const auto otherwise = default_type_of(context, block);
  for (const auto& [ending, type] : usual_file_types())
    result.emplace(
      ending, (has_usual ? !is_among(ending, "csv map md mjs")
                         : all.empty() && is_among(ending, "gif html jpg"))
                ? type
                : otherwise);
  if (has_usual) {
    result["js"] = "application/javascript";
    result["xml"] = "text/xml";
  }
  for (const auto* types : all) {
    context.verdicts.keep(*types);
    for (const auto& x : types->children)
      for (const auto& ending : x->arguments)
        if (x->is_valid)
          result[lower_case(ending)] = x->name;
  }
  return result;
}

void add_file_options(
  symbolic_request& request, const directive& block, route_draft& route) {
  auto& context = request.context;
  auto index = std::vector<std::string>{};
  for (const auto* x : block.inherited("index")) {
    context.verdicts.keep(*x);
    for (const auto& word : x->arguments) {
      index.push_back(request.chosen(*x, request.evaluate(*x, word)));
      if (!is_constant(index.back()) || index.back().find('/') != std::string::npos)
        context.verdicts.refuse(
          *x, "write names of files, and use try_files for other paths");
    }
  }
  const auto is_usual = index.empty() || index == std::vector<std::string>{"index.html"};
  route.set("index", is_usual ? "" : toml_texts(index));
  note_relative_redirects(context, block);
  const auto* zipped = context.use(block, "gzip_static");
  const auto sends_zipped = zipped != nullptr && zipped->arguments[0] != "off";
  route.set("precompressed", sends_zipped ? "" : "false");
  if (sends_zipped)
    context.verdicts.differ(
      *zipped, "FILE.br is sent too, and only to clients that accept it");
  auto& types = route.tables["file_types"];
  for (const auto& [ending, type] : types_of(context, block))
    if (type_of_file("x." + ending) != type)
      types[ending] = toml_text(type);
  if (const auto type = default_type_of(context, block);
      type != "application/octet-stream")
    types["*"] = toml_text(type);
}

/// The innermost `root` or `alias`, or null.
const directive* folder_directive(import_context& context, const directive& block) {
  for (const auto* level = &block; level != nullptr; level = level->parent)
    for (const auto* name : {"alias", "root"})
      if (!level->own(name).empty())
        return context.use(*level, name);
  return nullptr;
}

/// The entries of `try_files` but the last one. Empty without `try_files`.
std::vector<std::string> tried_paths(symbolic_request& request, const directive& block) {
  auto result = std::vector<std::string>{};
  for (const auto* x : block.own("try_files"))
    for (std::size_t i = 0; i + 1 < x->arguments.size(); ++i)
      result.push_back(request.evaluate(*x, x->arguments[i]));
  return result;
}

struct folder_choice {
  std::string key;
  std::string folder;
  std::vector<std::string> tried;
};

/// An alias that stands for the whole path.
folder_choice aliased_file(
  symbolic_request& request, const directive& alias, const std::string& pattern,
  const std::vector<std::string>& tried) {
  if (!std::ranges::all_of(tried, [&](const auto& x) {
        return x.empty() || x == request.path() || x == request.path() + "/";
      }))
    request.context.verdicts.refuse(
      alias, "with try_files, use `root` or a plain prefix");
  const auto slash = constant_start(pattern).rfind('/');
  const auto name = pattern.substr(slash == std::string::npos ? 0 : slash);
  if (!request.path().ends_with(std::filesystem::path{name}.extension().string()))
    request.context.verdicts.differ(
      alias, "the type is that of the file, not that of the path");
  if (!is_constant(name))
    request.context.verdicts.differ(alias, "a folder is 404");
  return {"root", pattern.substr(0, std::max<std::size_t>(slash, 1)), {name}};
}

/// An alias that stands for the prefix of its location.
folder_choice aliased_folder(
  symbolic_request& request, const directive& alias, const std::string& folder,
  std::vector<std::string> tried) {
  const auto& prefix = alias.parent->arguments.back();
  if (prefix.ends_with('/') && !folder.ends_with('/'))
    request.context.verdicts.refuse(
      alias, "nginx looks beside this folder; end it with /, as the prefix");
  else if (prefix.ends_with('/') != folder.ends_with('/'))
    request.context.verdicts.differ(
      alias,
      "only one of prefix and folder ends with /; paths name files within the folder");
  const auto is_own = request.location.block == alias.parent;
  if (is_own) {
    // Here, each entry is a whole path. In nginx, only those with variables can be.
    const auto stem = prefix.substr(0, prefix.size() - (prefix.ends_with('/') ? 1 : 0));
    for (auto& x : tried)
      if (is_constant(x))
        x.insert(0, x.starts_with('/') ? stem : stem + "/");
    return {"directory", folder, std::move(tried)};
  }
  if (!std::ranges::all_of(tried, [&](const auto& x) { return x == request.path(); }))
    request.context.verdicts.refuse(
      alias, "with try_files in a nested location, use `root`");
  return {"root", folder, {"/" + request.path_after(alias, prefix)}};
}

folder_choice choose_folder(
  symbolic_request& request, const directive& x, std::vector<std::string> tried) {
  auto& verdicts = request.context.verdicts;
  auto pattern = request.chosen(x, request.evaluate(x, x.arguments[0]));
  if (!pattern.starts_with('/'))
    pattern.insert(0, request.context.options.prefix + "/");
  const auto is_alias = x.name == "alias";
  const auto& words = x.parent->arguments;
  if (is_alias && request.is_rewritten())
    verdicts.refuse(
      x, "nginx cannot use it after `rewrite ... break` either; use `root`");
  else if (is_alias && (words[0].starts_with('~') || words[0].starts_with('=')))
    return aliased_file(request, x, pattern, tried);
  else if (!is_constant(pattern))
    verdicts.refuse(
      x, "a folder cannot have variables; write one server or location for each");
  else if (is_alias)
    return aliased_folder(request, x, pattern, std::move(tried));
  return {"root", pattern, std::move(tried)};
}

} // namespace

bool add_folder(symbolic_request& request, const directive& block, route_draft& route) {
  auto& context = request.context;
  const auto* x = folder_directive(context, block);
  auto tried = tried_paths(request, block);
  if (block.own("try_files").empty() && request.is_rewritten()) {
    const auto& path = request.path();
    tried = {path};
    if (!path.ends_with('/') && !std::filesystem::path{path}.has_extension()) {
      tried.push_back(path + "/");
      context.verdicts.differ(
        *route.origin, "a folder without the last slash gets its index instead of a 301");
    }
  }
  auto choice = x != nullptr
                  ? choose_folder(request, *x, tried)
                  : folder_choice{"root", context.options.prefix + "/html", tried};
  // Without a slash, the name would lie beside the folder.
  std::erase_if(choice.tried, [](const std::string& y) {
    return !y.starts_with('/') && (y.empty() || !constant_start(y).empty());
  });
  if (choice.tried.empty() && !tried.empty())
    return false;
  choice.folder = path_in("", choice.folder);
  if (choice.folder.size() > 1 && choice.folder.ends_with('/'))
    choice.folder.pop_back();
  if (!context.options.exists(choice.folder)) {
    if (x == nullptr) {
      context.verdicts.differ(
        *request.location.block,
        "without `root`, no files are sent, because this machine has no "
        "folder "
          + choice.folder + "; see --prefix");
      return false;
    }
    context.verdicts.differ(
      *x, "this machine has no folder " + choice.folder
            + "; `front set` needs it on the node");
  }
  for (const auto* how :
       {"files have another ETag", "a 405 has Allow",
        "a 416 gets only the fields of errors",
        "Accept-Ranges, Last-Modified and Vary differ in 206 and error pages"})
    context.verdicts.differ(x != nullptr ? *x : *request.location.block, how);
  route.add(choice.key, toml_text(choice.folder));
  for (auto& y : choice.tried)
    y = template_of(y);
  if (!choice.tried.empty())
    route.add("try", toml_texts(choice.tried));
  add_file_options(request, block, route);
  route.may_jump = true;
  return true;
}

void answer_with_files(
  symbolic_request& request, const directive& block, route_draft& route) {
  const auto has_folder = add_folder(request, block, route);
  const auto* x
    = block.own("try_files").empty() ? nullptr : request.context.use(block, "try_files");
  const auto last = x != nullptr ? x->arguments.back() : "=404";
  if (last.starts_with('=') && number_of(last.substr(1))) {
    if (x != nullptr || !has_folder)
      route.add("status", std::to_string(*number_of(last.substr(1))));
    return;
  }
  const auto target = internal_target(request, *x, last);
  if (
    !constant_start(target).empty() && !target.starts_with('/')
    && !target.starts_with('@'))
    request.context.verdicts.refuse(
      *x, "the last entry must be a path, a @name, or =404");
  route.add("go_to", toml_text(template_of(target)));
  route.may_jump = true;
}

std::string text_type(symbolic_request& request, const directive& block) {
  const auto ending = std::filesystem::path{request.path()}.extension().string();
  if (request.location.how == location_kind::exact && !ending.empty()) {
    const auto types = types_of(request.context, block);
    if (auto* found = find_or_null(types, lower_case(ending.substr(1))))
      return *found;
  }
  return default_type_of(request.context, block);
}

} // namespace troupe::router::front::nginx
