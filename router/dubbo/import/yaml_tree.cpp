#include "router/dubbo/import/yaml_tree.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/dubbo/import/sanitize.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <utility>

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

namespace troupe::dubbo {

namespace {

constexpr auto depth_max = std::size_t{16};
constexpr auto expanded_bytes_max = std::size_t{8} << 20U;
constexpr auto scalar_bytes_max = std::size_t{16} * 1'024;

std::size_t line_of(const YAML::Mark& x) {
  return static_cast<std::size_t>(std::max(x.line, 0)) + 1;
}

const char* likely_cause(const std::string& text) {
  if (has_substring(text, "```"))
    return "; remove the ``` of Markdown";
  if (has_substring(text, "\u00a0"))
    return "; replace the no-break spaces (U+00A0) with blanks";
  return !has_substring(text, "\n\t") ? "" : "; indent with blanks, not tabs";
}

/// The library's own tree has cycles and no limits. Only an exception stops its parser.
class tree_builder : public YAML::EventHandler {
public:
  std::vector<yaml_value> documents;

  void OnDocumentStart(const YAML::Mark& at) override {
    // The parser returns empty documents without end for a stray comma.
    if (std::exchange(document_at_, at.pos) == at.pos)
      throw YAML::ParserException{at, "a rule cannot begin with this character"};
    anchors_.clear();
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& at, YAML::anchor_t anchor) override {
    add(make(at, kind::null), anchor);
  }
  void OnAlias(const YAML::Mark& at, YAML::anchor_t anchor) override {
    at_ = at;
    const auto* found = find_or_null(anchors_, anchor);
    if (found == nullptr)
      stop("an alias is inside of its own anchor");
    count(*found, open_.size());
    add(*found, YAML::NullAnchor);
  }
  void OnScalar(
    const YAML::Mark& at, const std::string&, YAML::anchor_t anchor,
    const std::string& text) override {
    auto x = make(at, kind::text, text);
    auto flat = text;
    std::erase_if(flat, [](char y) { return y == '\n' || y == '\r' || y == '\t'; });
    if (text.size() > scalar_bytes_max)
      stop("a value has more than 16 KiB");
    if (printable(flat) != flat)
      stop("a value has control characters, or the file is not saved as UTF-8");
    add(std::move(x), anchor);
  }
  void OnSequenceStart(
    const YAML::Mark& at, const std::string&, YAML::anchor_t anchor,
    YAML::EmitterStyle::value) override {
    open_.emplace_back(make(at, kind::list), anchor);
  }
  void OnMapStart(
    const YAML::Mark& at, const std::string&, YAML::anchor_t anchor,
    YAML::EmitterStyle::value) override {
    open_.emplace_back(make(at, kind::map), anchor);
  }
  void OnSequenceEnd() override { close(); }
  void OnMapEnd() override {
    auto& pairs = open_.back().first.items;
    auto flat = std::exchange(pairs, {});
    auto seen = std::set<std::string>{};
    for (auto i = std::size_t{0}; i + 1 < flat.size(); i += 2) {
      const auto& key = flat[i];
      at_.line = static_cast<int>(key.line) - 1;
      if (key.what != kind::text)
        stop("a key must be a string");
      if (!seen.insert(key.text).second)
        stop(fmt::format(
          "'{}' appears twice; a line with --- separates two rules", key.text));
      auto& value = pairs.emplace_back(std::move(flat[i + 1]));
      value.key = key.text;
      value.line = key.line;
    }
    close();
  }

private:
  using kind = yaml_value::kind;

  [[noreturn]] void stop(const std::string& why) const {
    throw YAML::ParserException{at_, why};
  }

  yaml_value make(const YAML::Mark& at, kind what, std::string text = {}) {
    at_ = at;
    auto result = yaml_value{what, line_of(at), std::move(text)};
    count(result, open_.size());
    return result;
  }

  void count(const yaml_value& x, std::size_t depth) {
    bytes_ += sizeof(x) + x.text.size() + x.key.size();
    if (depth > depth_max)
      stop(fmt::format("values are nested more than {} deep", depth_max));
    if (bytes_ > expanded_bytes_max)
      stop("the values and their aliases need more than 8 MiB");
    for (const auto& item : x.items)
      count(item, depth + 1);
  }

  void add(yaml_value x, YAML::anchor_t anchor) {
    if (anchor != YAML::NullAnchor) {
      count(x, 0);
      anchors_[anchor] = x;
    }
    if (!open_.empty())
      open_.back().first.items.push_back(std::move(x));
    else if (!x.is_null())
      documents.push_back(std::move(x));
  }

  void close() {
    auto last = std::move(open_.back());
    open_.pop_back();
    add(std::move(last.first), last.second);
  }

  std::vector<std::pair<yaml_value, YAML::anchor_t>> open_;
  std::map<YAML::anchor_t, yaml_value> anchors_;
  YAML::Mark at_;
  int document_at_ = -1;
  std::size_t bytes_ = 0;
};

} // namespace

const yaml_value& yaml_value::operator[](std::string_view name) const {
  static const auto none = yaml_value{};
  const auto found = std::ranges::find(items, name, &yaml_value::key);
  return found == items.end() ? none : *found;
}

expected<std::vector<yaml_value>>
read_yaml(std::string_view text, const std::string& path) {
  const auto wrong = [&path](std::size_t line, const std::string& why) {
    return fail(
      ec::invalid_argument, printable(fmt::format("{}:{}: {}", path, line, why)));
  };
  if (text.size() > yaml_bytes_max)
    return wrong(1, "the file has more than 256 KiB; split it");
  auto lines = std::string{text};
  if (
    lines.find('\n') == std::string::npos) // The library takes no lone CR for a line end.
    std::ranges::replace(lines, '\r', '\n');
  auto input = std::istringstream{lines};
  auto tree = tree_builder{};
  try {
    for (auto parser = YAML::Parser{input}; parser.HandleNextDocument(tree);) {
    }
  } catch (const YAML::Exception& x) {
    return wrong(line_of(x.mark), "cannot read the YAML: " + x.msg + likely_cause(lines));
  }
  return std::move(tree.documents);
}

} // namespace troupe::dubbo
