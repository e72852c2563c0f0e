#include "actors/base/text.hpp"
#include "router/front/import/answers.hpp"
#include "router/front/import/passes.hpp"
#include "router/front/import/request.hpp"
#include "router/front/import/steps.hpp"
#include "router/front/routes/path.hpp"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

namespace troupe::router::front::nginx {

namespace {

bool is_step(const directive& x) {
  return x.is_valid && is_among(x.name, "if set rewrite return break");
}

bool tests_missing_file(const directive& x) {
  const auto words = condition_words(x);
  return words.size() == 2 && is_among(words[0], "!-f !-e")
         && is_among(words[1], "$request_filename $document_root$uri");
}

/// Source: nginx's ngx_http_rewrite_module.c and ngx_http_script.c.
class script_run {
public:
  explicit script_run(symbolic_request& request)
      : request_{request}, verdicts_{request.context.verdicts},
        block_{request.location.block}, is_early_{
                                          request.location.how
                                          == location_info::kind::server} {
    route_.origin = block_;
  }

  std::optional<route_draft> result() {
    // The steps of a location do not run for methods that its `limit_except` has.
    const auto has_steps = is_early_ || (block_->name == "location" && !enter_limit());
    const auto end = has_steps ? run(*block_) : flow::on;
    const auto jumps
      = end != flow::answered && (is_early_ ? request_.is_rewritten() : jumps_);
    if (is_early_ && end != flow::answered && !jumps)
      return std::nullopt;
    if (jumps && request_.raw_rewrite != nullptr) {
      verdicts_.differ(
        *request_.raw_rewrite, "the answer is 500 unless a `break` follows");
      route_.add("status", "500");
    } else if (jumps) {
      route_.add("go_to", toml_text(template_of(request_.target(*route_.origin))));
      route_.add("skip_first", "true");
      route_.may_jump = true;
    }
    choose_block();
    add_response_options(request_, *block_, route_);
    if (end == flow::answered || jumps)
      finish_early();
    else
      answer();
    if (request_.raw_rewrite != nullptr && end != flow::answered && !jumps)
      verdicts_.refuse(
        *request_.raw_rewrite,
        "nginx would encode the query as a part of the path; use $uri");
    route_.groups_from = request_.groups_from();
    return std::move(route_);
  }

private:
  enum class flow : std::uint8_t { on, stopped, answered };

  bool enter_limit() {
    for (const auto* x : block_->own("limit_except")) {
      verdicts_.keep(*x);
      auto methods = std::vector<std::string>{};
      for (const auto& word : x->arguments)
        methods.push_back(upper_case(word));
      if (std::ranges::count(methods, "GET") > std::ranges::count(methods, "HEAD"))
        methods.emplace_back("HEAD");
      if (!request_.equals(*x, placeholder("method"), methods)) {
        route_.origin = block_ = x;
        return true;
      }
    }
    return false;
  }

  flow run(const directive& block) {
    for (auto rest = std::span{block.children}; !rest.empty(); rest = rest.subspan(1)) {
      rest = rest.subspan(passed_rewrites(rest));
      if (rest.empty())
        break;
      if (const auto next = is_step(*rest[0]) ? step(*rest[0]) : flow::on;
          next != flow::on)
        return next;
    }
    return flow::on;
  }

  /// Counts the directives at the beginning that are rewrites of other paths.
  std::size_t passed_rewrites(std::span<const std::unique_ptr<directive>> all) {
    const auto is_rewrite
      = [](const directive& x) { return is_step(x) && x.name == "rewrite"; };
    if (!is_rewrite(*all[0]))
      return 0;
    return request_.ways().first_of(all[0].get(), all.size(), [&](std::size_t i) {
      return !is_rewrite(*all[i]) || rewrite_applies(*all[i]);
    });
  }

  flow step(const directive& x) {
    if (x.name == "if")
      return run_if(x);
    if (x.name == "rewrite")
      return run_rewrite(x);
    if (x.name == "return")
      return run_return(x);
    if (x.name == "set") {
      request_.assign(x);
      return flow::on;
    }
    verdicts_.keep(x);
    jumps_ = false;
    return flow::stopped;
  }

  flow run_if(const directive& x) {
    if (tests_missing_file(x) && !is_early_)
      return run_without_file(x);
    const auto acts = [](const auto& y) { return is_step(*y) && y->name != "set"; };
    if (std::ranges::none_of(x.children, acts)) {
      request_.assign(x);
      if (!is_early_)
        undecided_.push_back(&x);
      return flow::on;
    }
    if (!holds(request_, x))
      return flow::on;
    undecided_.clear();
    if (!is_early_)
      route_.origin = block_ = &x;
    return run(x);
  }

  /// The last true `if` replaces the location's block, so a search from the end asks least.
  void choose_block() {
    const auto& location = *request_.location.block;
    const auto matters = [&](const directive* x) {
      return block_ != &location || !location.own("try_files").empty()
             || x->own("set").size() < x->children.size();
    };
    for (; std::ranges::any_of(undecided_, matters); undecided_.pop_back())
      if (const auto* x = undecided_.back(); request_.has_held(*x)) {
        route_.origin = route_.origin == block_ ? x : route_.origin;
        block_ = x;
        break;
      }
    undecided_.clear();
  }

  /// `if (!-e $request_filename)` at the end of a location is `try_files`.
  flow run_without_file(const directive& x) {
    const auto& location = *request_.location.block;
    auto has_later_steps = false;
    for (const auto& y : location.children)
      if (is_step(*y))
        has_later_steps = y.get() != &x;
    if (
      has_later_steps || request_.is_rewritten() || !location.own("try_files").empty()
      || !location.own("proxy_pass").empty()) {
      verdicts_.refuse(x, "a condition cannot look at files; use try_files");
      return flow::on;
    }
    verdicts_.differ(
      x, "it becomes `try`, so checks and fields apply with and without a file");
    choose_block();
    if (add_folder(request_, *block_, route_)) {
      if (!has_substring(route_.answer, "\ntry = "))
        route_.add(
          "try",
          condition_words(x)[0] == "!-e" ? R"(["{path}", "{path}/"])" : R"(["{path}"])");
      has_files_ = true;
    }
    file_test_ = &x;
    route_.origin = block_ = &x;
    return run(x);
  }

  bool rewrite_applies(const directive& x) {
    verdicts_.keep(x);
    const auto flag = x.arguments.size() == 3 ? x.arguments[2] : "";
    if (
      x.arguments[1].empty()
      || (!flag.empty() && !is_among(flag, "last break redirect permanent")))
      verdicts_.refuse(
        x, "write an expression, a path, and last, break, redirect or permanent");
    const auto* test = request_.context.compile(x, x.arguments[0]);
    return test != nullptr && request_.matches(request_.path(), *test);
  }

  flow run_rewrite(const directive& x) {
    if (!rewrite_applies(x))
      return flow::on;
    auto text = x.arguments[1];
    const auto flag = x.arguments.size() == 3 ? x.arguments[2] : "";
    route_.origin = &x;
    note_new_target(verdicts_, x);
    const auto keeps_query = !text.ends_with('?');
    text.resize(text.size() - (keeps_query ? 0 : 1));
    if (is_url(text) || is_among(flag, "redirect permanent")) {
      auto url = request_.evaluate(x, text);
      if (keeps_query && text.find('?') == std::string::npos)
        url += request_.evaluate(x, "$is_args$args");
      else if (keeps_query && !request_.equals(x, request_.query(x), {""}))
        url += "&" + request_.query(x);
      return redirect(x, url, flag == "permanent" ? 301 : 302);
    }
    const auto mark = std::min(text.find('?'), text.size());
    auto path = request_.evaluate(x, text.substr(0, mark));
    const auto query = request_.evaluate(x, text.substr(std::min(mark + 1, text.size())));
    if (
      path.find(placeholder("target")) != path.npos
      || path.find(marked_query) != path.npos)
      request_.raw_rewrite = &x;
    request_.rewrite(x, std::move(path), query, keeps_query);
    jumps_ = flag != "break";
    return flag.empty() ? flow::on : flow::stopped;
  }

  flow run_return(const directive& x) {
    verdicts_.keep(x);
    route_.origin = &x;
    const auto& words = x.arguments;
    const auto status = number_of(words[0]);
    if (words.size() == 1 && is_url(words[0]))
      return redirect(x, request_.evaluate(x, words[0]), 302);
    const auto text = words.size() == 2 ? request_.evaluate(x, words[1]) : "";
    const auto is_redirect = is_among(words[0], "301 302 303 307 308");
    if (!status || *status < 200 || *status > 599 || (is_redirect && text.empty())) {
      verdicts_.refuse(x, "write a status from 200 to 599, and a URL for a redirect");
      return flow::answered;
    }
    if (is_redirect)
      return redirect(x, text, *status);
    route_.add("status", std::to_string(*status));
    if (text.empty() || *status == 204 || *status == 304)
      return flow::answered;
    route_.add("text", toml_text(template_of(text)));
    if (request_.location.how != location_info::kind::exact)
      verdicts_.differ(x, "the text has one type, whatever the ending of the path");
    route_.add("content_type", toml_text(text_type(request_, *block_)));
    return flow::answered;
  }

  flow redirect(const directive& by, const std::string& url, std::uint64_t status) {
    const auto text = template_of(url);
    // Such a route would be left out with TLS, and another one would answer.
    const auto loops = text == "https://{host}{target}" && request_.may_have_tls(by);
    if (loops)
      verdicts_.differ(by, "clients with TLS get 500 instead of an endless redirect");
    route_.add(loops ? "status" : "redirect", loops ? "500" : toml_text(text));
    if (by.name == "rewrite" && !loops)
      route_.add("decode_redirect", "true");
    if (!is_url(url) && !url.starts_with(placeholder("scheme")))
      note_relative_redirects(request_.context, *block_);
    for (const auto* part : {"{path}", "{1}", "{2}", "{map.", "{field.", "{cookie."})
      if (text.find(part) != text.npos)
        note_new_target(verdicts_, by);
    if (status != 301 && !loops)
      route_.add("redirect_status", std::to_string(status));
    return flow::answered;
  }

  void finish_early() {
    if (has_files_)
      add_checks(request_, *block_, route_);
    else
      add_no_checks(route_);
  }

  void answer() {
    add_checks(request_, *block_, route_);
    const auto& owner
      = block_->own("proxy_pass").empty() ? *request_.location.block : *block_;
    if (!owner.own("proxy_pass").empty())
      answer_with_servers(
        request_, *block_, *request_.context.use(owner, "proxy_pass"), route_);
    else if (file_test_ == nullptr)
      answer_with_files(request_, *block_, route_);
    else if (request_.is_rewritten()) {
      verdicts_.differ(*file_test_, "the route of the new path sends its file");
      route_.add("go_to", toml_text(template_of(request_.target(*file_test_))));
      route_.add("skip_first", "true");
    } else if (!has_files_)
      route_.add("status", "404");
  }

  symbolic_request& request_;
  verdict_table& verdicts_;
  const directive* block_;                  // Whose settings apply.
  std::vector<const directive*> undecided_; // The `if` after that block.
  bool is_early_;
  route_draft route_;
  bool jumps_ = false;
  bool has_files_ = false;
  const directive* file_test_ = nullptr;
};

} // namespace

std::optional<route_draft> route_of(symbolic_request& request) {
  return script_run{request}.result();
}

route_draft redirect_to_slash(symbolic_request& request) {
  const auto& place = request.location;
  if (request.context.verdicts.is_closed(*place.block))
    return closed_route(*place.block);
  auto result = route_draft{.origin = place.block};
  auto path = std::string{};
  append_encoded(place.text, path);
  result.add("redirect", toml_text(path + "{?query}"));
  add_response_options(request, *place.block, result);
  add_no_checks(result);
  return result;
}

} // namespace troupe::router::front::nginx
