#include "router/front/import/syntax.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/expression.hpp"
#include "router/front/import/values.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::front::nginx {

namespace {

constexpr auto nesting_max = std::size_t{50}; // Of blocks and includes together.
constexpr auto directives_max = std::size_t{200'000};
constexpr auto inclusions_max = std::size_t{20'000};
constexpr auto text_bytes_max = std::size_t{64} << 20;

bool is_blank(char x) { return x == ' ' || x == '\t' || x == '\r' || x == '\n'; }

std::string_view without_mark(std::string_view text) {
  return text.substr(text.starts_with("\xEF\xBB\xBF") ? 3 : 0);
}

/// Splits one file into statements. Throws known_failure.
class word_reader {
public:
  word_reader(std::string_view text, std::string file)
      : text_{without_mark(text)}, file_{std::move(file)} {
    if (text_.find('\0') != std::string_view::npos)
      reject("this is not a text in UTF-8; if it is UTF-16, save it as UTF-8");
  }

  struct statement {
    std::vector<std::string> words{};
    std::size_t line = 0;
    std::size_t offset = 0;
    char end = 0; ///< One of ; { } or 0 at the end of the file.
  };

  statement next() {
    auto result = statement{};
    while (skip_blanks()) {
      const auto x = text_[at_];
      if (x == ';' || x == '{' || x == '}') {
        if (x == '}' && !result.words.empty())
          reject("unexpected }; is a ; missing before it?");
        if (x != '}' && result.words.empty())
          reject(fmt::format("unexpected {}", x));
        result.end = take();
        return result;
      }
      if (result.words.empty()) {
        result.line = line_;
        result.offset = at_;
      }
      result.words.push_back(x == '"' || x == '\'' ? quoted_word() : plain_word());
    }
    if (!result.words.empty())
      reject("unexpected end of the file; is a ; missing?");
    return result;
  }

  /// Skips the rest of a block of Lua.
  void skip_script() {
    for (auto depth = 1; depth > 0;) {
      if (at_ == text_.size())
        reject("unexpected end of the file; is a } missing?");
      const auto rest = text_.substr(at_);
      if (rest.starts_with("[[") || rest.starts_with("--[["))
        skip_to("]]");
      else if (rest.starts_with("--"))
        skip_to("\n");
      else if (rest[0] == '"' || rest[0] == '\'')
        quoted_text();
      else if (const auto x = take(); x == '{' || x == '}')
        depth += x == '{' ? 1 : -1;
    }
  }

  [[noreturn]] void reject(const std::string& why) const {
    throw known_failure{
      fail(ec::invalid_config, fmt::format("{}:{}: {}", file_, line_, why))};
  }

  [[nodiscard]] const std::string& file() const { return file_; }

private:
  char take() {
    if (text_[at_] == '\n')
      ++line_;
    return text_[at_++];
  }

  void skip_to(std::string_view end) {
    while (at_ < text_.size() && !text_.substr(at_).starts_with(end))
      take();
  }

  bool skip_blanks() {
    while (at_ < text_.size() && (is_blank(text_[at_]) || text_[at_] == '#'))
      if (take() == '#')
        skip_to("\n");
    return at_ < text_.size();
  }

  void append_next(std::string& word) {
    const auto x = take();
    if (x != '\\' || at_ == text_.size()) {
      word += x;
      return;
    }
    const auto escaped = take();
    if (const auto i = std::string_view{"\"'\\trn"}.find(escaped); i != std::string::npos)
      word += "\"'\\\t\r\n"[i];
    else
      word.append({x, escaped});
  }

  std::string quoted_text() {
    const auto quote = take();
    const auto first_line = line_;
    auto result = std::string{};
    while (at_ < text_.size() && text_[at_] != quote)
      append_next(result);
    if (at_ == text_.size()) {
      line_ = first_line;
      reject("this quotation mark is never closed");
    }
    take();
    return result;
  }

  std::string quoted_word() {
    auto result = quoted_text();
    if (const auto x = at_ < text_.size() ? text_[at_] : ' ';
        !is_blank(x) && x != ';' && x != '{' && x != ')')
      reject("a blank or a ; must follow a quotation mark");
    return result;
  }

  std::string plain_word() {
    auto result = std::string{};
    for (auto after_dollar = false; at_ < text_.size();) {
      const auto x = text_[at_];
      if (is_blank(x) || x == ';' || (x == '{' && !after_dollar))
        break;
      after_dollar = x == '$';
      append_next(result);
    }
    return result;
  }

  std::string_view text_;
  std::string file_;
  std::size_t at_ = 0;
  std::size_t line_ = 1;
};

class tree_reader {
public:
  tree_reader(const file_source& files, std::string folder)
      : files_{files}, folder_{std::move(folder)} {}

  void read_file(std::string_view text, const std::string& path, directive& into) {
    const auto inside = folder_ + "/";
    auto words = word_reader{
      text, printable(path.starts_with(inside) ? path.substr(inside.size()) : path)};
    if ((bytes_ += text.size()) > text_bytes_max)
      words.reject("all files together have more than 64 MiB");
    open_.push_back(path);
    if (read_block(words, into) != 0)
      words.reject("unexpected }");
    open_.pop_back();
  }

private:
  /// Returns the sign that has ended the block.
  char read_block(word_reader& words, directive& into) {
    if (++depth_ > nesting_max)
      words.reject("blocks and includes are nested too deeply");
    auto next = words.next();
    for (; !next.words.empty(); next = words.next()) {
      if (++count_ > directives_max)
        words.reject(fmt::format("there are more than {} directives", directives_max));
      auto& x = *into.children.emplace_back(std::make_unique<directive>());
      x.name = next.words.front();
      x.arguments.assign(next.words.begin() + 1, next.words.end());
      x.file = words.file();
      x.line = next.line;
      x.number
        = numbers_.try_emplace({x.file, next.offset}, numbers_.size() + 1).first->second;
      x.is_block = next.end == '{';
      x.parent = &into;
      if (x.is_block && x.name.ends_with("_by_lua_block"))
        words.skip_script();
      else if (x.is_block && read_block(words, x) != '}')
        words.reject(fmt::format("the block of line {} is never closed", x.line));
      else if (!x.is_block && x.name == "include" && x.arguments.size() == 1)
        include(words, x, into);
    }
    --depth_;
    return next.end;
  }

  void include(const word_reader& words, directive& x, directive& into) {
    const auto pattern = path_in(folder_, x.arguments[0]);
    const auto is_pattern = x.arguments[0].find_first_of("*?[") != std::string::npos;
    const auto found = is_pattern
                         ? files_.find(pattern)
                         : expected<std::vector<std::string>>{std::vector{pattern}};
    if (!found) {
      x.problem = problem_of(found.error());
      return;
    }
    const auto& paths = *found;
    if ((inclusions_ += paths.size() + 1) > inclusions_max)
      words.reject("too many files are included");
    x.finds_nothing = paths.empty();
    for (const auto& path : paths) {
      if (has_element(open_, path))
        x.problem = path + " includes itself; remove the cycle";
      else if (const auto text = files_.read(path))
        read_file(*text, path, into);
      else
        x.problem = problem_of(text.error());
    }
  }

  static std::string problem_of(const error& x) {
    return sentence_of(x) + "; import the output of nginx -T, which has all files";
  }

  const file_source& files_;
  std::string folder_;
  std::vector<std::string> open_;
  std::map<std::pair<std::string, std::size_t>, std::size_t> numbers_;
  std::size_t depth_ = 0;
  std::size_t count_ = 0;
  std::size_t inclusions_ = 0;
  std::size_t bytes_ = 0;
};

/// The files in the output of `nginx -T`.
struct dumped_files {
  std::string first;
  std::map<std::string, std::string> texts;
  std::set<std::string> unread;   ///< No `include` has reached them yet.
  std::set<std::string> repeated; ///< They have several headings.
};

std::optional<dumped_files> files_in_dump(std::string_view text) {
  constexpr auto heading = std::string_view{"# configuration file "};
  auto result = dumped_files{};
  std::string* current = nullptr;
  for (text = without_mark(text); !text.empty();) {
    const auto whole = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
    const auto line = whole.substr(0, whole.find_last_not_of("\r\n") + 1);
    text.remove_prefix(whole.size());
    if (line.starts_with(heading) && line.ends_with(':')) {
      const auto path = path_in(
        "", std::string{line.substr(heading.size(), line.size() - heading.size() - 1)});
      result.first = current == nullptr ? path : result.first;
      if (result.texts.contains(path))
        result.repeated.insert(path);
      else if (current != nullptr)
        result.unread.insert(path);
      current = &result.texts[path];
    } else if (line.starts_with("nginx: "))
      continue; // From its standard error.
    else if (current != nullptr)
      *current += whole;
    else if (!line.empty() && !has_substring(line, "] "))
      return std::nullopt; // Only warnings can come before the first file.
  }
  return current != nullptr ? std::optional{result} : std::nullopt;
}

std::string expression_of_glob(std::string_view pattern) {
  auto result = std::string{"^"};
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    const auto end = pattern.find(']', i);
    if (pattern[i] == '*' || pattern[i] == '?')
      result += pattern[i] == '*' ? "[^/]*" : "[^/]";
    else if (pattern[i] == '[' && end != std::string_view::npos) {
      const auto is_negated = pattern[i + 1] == '!';
      i += is_negated ? 2 : 1;
      result.append(is_negated ? "[^" : "[").append(pattern.substr(i, end + 1 - i));
      i = end;
    } else
      result += literally(pattern.substr(i, 1));
  }
  return result + "$";
}

file_source source_of(dumped_files& dump) {
  return {
    .read = [&dump](const std::string& path) -> expected<std::string> {
      dump.unread.erase(path);
      if (auto* found = find_or_null(dump.texts, path))
        return *found;
      return fail(ec::not_found, "the text has no file " + path);
    },
    .find =
      [&dump](const std::string& pattern) {
        auto result = std::vector<std::string>{};
        const auto fits = expression::of_pcre(expression_of_glob(pattern));
        for (const auto& file : dump.texts)
          if (fits && fits->compiled.matches(file.first))
            result.push_back(file.first);
        return result;
      }};
}

/// The folder of nginx.conf.
std::string main_folder(const std::string& path) {
  const auto folder = std::filesystem::path{path}.parent_path();
  const auto is_below = is_among(
    folder.filename().string(), "conf.d http.d sites-enabled sites-available vhosts");
  return (is_below ? folder.parent_path() : folder).string();
}

expected<configuration>
parse_files(std::string_view text, const std::string& path, const file_source& files) {
  auto result = configuration{std::make_unique<directive>(), main_folder(path)};
  auto& root = *result.root;
  try {
    tree_reader{files, result.folder}.read_file(text, path, root);
  } catch (const known_failure& x) {
    return x.why();
  }
  const auto is_whole = std::ranges::any_of(root.children, [](const auto& x) {
    return is_among(x->name, "http events stream mail");
  });
  root.name = is_whole ? "main" : "http";
  root.is_block = root.is_valid = true;
  return result;
}

} // namespace

std::string directive::place() const { return fmt::format("{}:{}", file, line); }

std::vector<const directive*> directive::own(std::string_view wanted) const {
  auto result = std::vector<const directive*>{};
  for (auto i = by_name.size(); i < children.size(); ++i)
    by_name.emplace(children[i]->name, children[i].get());
  for (auto [x, end] = by_name.equal_range(wanted); x != end; ++x)
    if (x->second->is_valid)
      result.push_back(x->second);
  return result;
}

std::vector<const directive*> directive::inherited(std::string_view wanted) const {
  auto result = own(wanted);
  return result.empty() && parent != nullptr ? parent->inherited(wanted) : result;
}

expected<configuration>
parse(std::string_view text, const std::string& path, const file_source& files) {
  auto dump = files_in_dump(text);
  if (!dump)
    return parse_files(text, path_in("", path), files);
  // A comment that looks like a heading would hide the rest of its file.
  const auto doubt = [](const std::string& file, std::string_view why) {
    return fail(
      ec::invalid_config,
      printable(fmt::format(
        "the line '# configuration file {}:' {}; if it is a comment in a file, remove it",
        file, why)));
  };
  if (!dump->repeated.empty())
    return doubt(*dump->repeated.begin(), "comes twice");
  auto result = parse_files(dump->texts.at(dump->first), dump->first, source_of(*dump));
  if (result && !dump->unread.empty())
    return doubt(*dump->unread.begin(), "names a file that nothing includes");
  return result;
}

} // namespace troupe::router::front::nginx
