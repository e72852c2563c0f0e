#include "router/front/routes/re2_pattern.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <mutex>
#include <utility>

#include <re2/re2.h>

namespace troupe::router::front {

namespace {

re2::StringPiece piece_of(std::string_view text) { return {text.data(), text.size()}; }

thread_local pattern_budget* budget_of_thread = nullptr;

/// The expressions that are in use. One may take a tenth of a second to compile, and the same
/// routes are read when they are checked, when they are stored, and when a server registers.
class known_expressions {
public:
  using key = std::pair<RE2::Options::Encoding, std::string>;

  std::shared_ptr<const RE2> find(const key& x) {
    const auto lock = std::lock_guard{mutex_};
    return find_or(all_, x).lock();
  }

  void add(key x, const std::shared_ptr<const RE2>& compiled) {
    const auto lock = std::lock_guard{mutex_};
    if (all_.size() > 2 * used_count_) {
      std::erase_if(all_, [](const auto& each) { return each.second.expired(); });
      used_count_ = all_.size();
    }
    all_.insert_or_assign(std::move(x), compiled);
  }

private:
  std::mutex mutex_;
  std::map<key, std::weak_ptr<const RE2>> all_;
  std::size_t used_count_ = 0;
};

std::shared_ptr<const RE2>
compiled_as(RE2::Options::Encoding encoding, std::string_view expression) {
  static auto known = known_expressions{};
  auto key = known_expressions::key{encoding, expression};
  if (auto found = known.find(key))
    return found;
  auto options = RE2::Options{RE2::Quiet};
  options.set_encoding(encoding);
  options.set_dot_nl(true); // Otherwise %0A would lead a path past ^/admin/.*$.
  auto result = std::make_shared<const RE2>(piece_of(expression), options);
  known.add(std::move(key), result);
  return result;
}

bool has_only_characters(std::string_view text) {
  while (!text.empty()) {
    const auto size
      = static_cast<unsigned char>(text.front()) < 128 ? 1 : utf8_size(text);
    if (size == 0)
      return false;
    text.remove_prefix(size);
  }
  return true;
}

} // namespace

error text_pattern::make_program() {
  if (expression_.starts_with(pcre_mark)) {
    auto pattern = pcre2_pattern::compile(expression_.substr(pcre_mark.size()));
    if (!pattern)
      return pattern.error();
    pcre_ = std::move(*pattern);
    return {};
  }
  for_characters_ = compiled_as(RE2::Options::EncodingUTF8, expression_);
  if (!for_characters_->ok())
    return fail(
      ec::invalid_config,
      for_characters_->error()
        + (pcre2_pattern::compile(expression_) ? "; begin it with (*PCRE) for the syntax of PCRE2" : ""));
  if (auto bytes = compiled_as(RE2::Options::EncodingLatin1, expression_); bytes->ok())
    for_bytes_ = std::move(bytes);
  return {};
}

std::size_t text_pattern::instruction_count() const {
  constexpr auto instruction_bytes = 8;
  return pcre_ ? pcre_->code_bytes() / instruction_bytes
               : static_cast<std::size_t>(for_characters_->ProgramSize());
}

expected<text_pattern> text_pattern::compile(std::string_view expression) {
  auto result = text_pattern{};
  result.expression_ = expression;
  if (const auto wrong = result.make_program())
    return fail(
      ec::invalid_config,
      "'" + result.expression_ + "' is no regular expression: " + sentence_of(wrong));
  auto* budget = budget_of_thread;
  if (budget == nullptr)
    return result;
  if (const auto [known, is_new] = budget->patterns->emplace(expression, result); !is_new)
    return known->second;
  // The small ones of our own code must never fail, and a file has room for only so many.
  constexpr auto small_size_max = std::size_t{1'000};
  const auto size = result.instruction_count();
  budget->size += size;
  if (size <= small_size_max || budget->size <= budget->size_max)
    return result;
  return fail(
    ec::invalid_config,
    "with '" + std::string{expression} + "', the regular expressions exceed "
      + std::to_string(budget->size_max)
      + " instructions together; write + instead of a large count such as {1,200}");
}

pattern_budget::pattern_budget(std::size_t most) : size_max{most} {
  budget_of_thread = this;
}

pattern_budget::~pattern_budget() { budget_of_thread = nullptr; }

const RE2& text_pattern::compiled_for(std::string_view text) const {
  return !for_bytes_ || has_only_characters(text) ? *for_characters_ : *for_bytes_;
}

bool text_pattern::matches(std::string_view text, match_budget& budget) const {
  if (pcre_)
    return pcre_->match(text, nullptr, budget);
  const auto& compiled = compiled_for(text);
  return RE2::PartialMatch(piece_of(text), compiled)
         || (text.ends_with('\n') && RE2::PartialMatch(piece_of(text.substr(0, text.size() - 1)), compiled));
}

bool text_pattern::capture(
  std::string_view text, std::vector<std::string>& groups, match_budget& budget) const {
  if (pcre_)
    return pcre_->match(text, &groups, budget);
  auto found = std::array<re2::StringPiece, 10>{};
  const auto count = std::min(found.size(), group_count() + 1);
  const auto finds_in = [&](std::string_view part) {
    return compiled_for(text).Match(
      piece_of(part), 0, part.size(), RE2::UNANCHORED, found.data(),
      static_cast<int>(count));
  };
  if (
    !finds_in(text)
    && !(text.ends_with('\n') && finds_in(text.substr(0, text.size() - 1))))
    return false;
  groups.clear();
  for (std::size_t i = 0; i < count; ++i)
    groups.emplace_back(found[i].begin(), found[i].end());
  return true;
}

bool text_pattern::matches(std::string_view text) const {
  auto budget = match_budget{};
  return matches(text, budget);
}

bool text_pattern::capture(
  std::string_view text, std::vector<std::string>& groups) const {
  auto budget = match_budget{};
  return capture(text, groups, budget);
}

std::size_t text_pattern::group_count() const {
  return pcre_ ? pcre_->group_count()
               : static_cast<std::size_t>(for_characters_->NumberOfCapturingGroups());
}

std::map<std::string, std::size_t> text_pattern::group_names() const {
  if (pcre_)
    return pcre_->group_names();
  const auto& names = for_characters_->NamedCapturingGroups();
  return {names.begin(), names.end()};
}

} // namespace troupe::router::front
