#include "actors/toml/reader.hpp"

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/nearest.hpp"
#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"
#include "actors/base/text_gate.hpp"

#include <algorithm>
#include <sstream>

#include <fmt/format.h>
#include <toml++/toml.h>

namespace troupe {

struct toml_entry::file {
  std::string_view text;
  toml_report report;
  mutable std::vector<std::size_t> line_starts{}; // Indexes of `characters`.
  mutable std::vector<std::size_t> characters{};  // Their offsets, and that of the end.

  /// toml++ counts characters, and not the byte order mark.
  [[nodiscard]] std::size_t offset_of(const toml::source_position& at) const {
    if (line_starts.empty()) {
      line_starts.push_back(0);
      for (auto rest = without_byte_order_mark(text); !rest.empty();
           rest.remove_prefix(std::max<std::size_t>(utf8_size(rest), 1))) {
        characters.push_back(text.size() - rest.size());
        if (rest.front() == '\n')
          line_starts.push_back(characters.size());
      }
      characters.push_back(text.size());
    }
    const auto line = std::clamp<std::size_t>(at.line, 1, line_starts.size());
    return characters[std::min(
      line_starts[line - 1] + at.column - 1, characters.size() - 1)];
  }
};

namespace {

/// Leaves the function that reads a file.
struct toml_mistake {
  error why;
};

toml_place place_of(const toml::source_region& x) {
  return {x.begin.line, x.begin.column};
}

std::string place_text(const toml_report& report, toml_place at) {
  return report.with_column ? fmt::format("{}:{}:{}", report.path, at.line, at.column)
                            : fmt::format("{}:{}", report.path, at.line);
}

error mistake_at(const toml_report& report, toml_place at, std::string_view sentence) {
  return fail(report.code, fmt::format("{}: {}", place_text(report, at), sentence));
}

// toml++ refuses these files too, but names neither the cause nor always the right line.
error check_encoding(std::string_view text, const toml_report& report) {
  const auto found = find_other_encoding(text);
  return found ? mistake_at(report, {found->line, found->column}, found->sentence)
               : error{};
}

std::string_view form_of(key_kind x) {
  switch (x) {
    case key_kind::text:
      return "a string in quotes";
    case key_kind::time:
      return R"(a time in quotes, with its unit: "250 ms")";
    case key_kind::bytes:
      return R"(a size in quotes, with its unit: "4 MiB")";
    case key_kind::number:
      return "a whole number without quotes";
    case key_kind::truth:
      return "true or false, without quotes";
    case key_kind::ratio:
      return "a number without quotes";
    case key_kind::list:
      return R"(a list of strings: ["a", "b"])";
  }
  return "something else";
}

[[noreturn]] void reject_kind(const toml_entry& x, std::string_view name, key_kind kind) {
  x.reject(fmt::format("{} must be {}", name, form_of(kind)));
}

template <class T>
T exactly(const toml_entry& x, const toml::node& value, key_kind kind) {
  if (auto result = value.value_exact<T>())
    return std::move(*result);
  reject_kind(x, x.key(), kind);
}

const toml::table& table_of(const toml_entry& x, const toml::node& value) {
  if (const auto* result = value.as_table())
    return *result;
  x.reject(fmt::format("{} must be a table", x.key()));
}

std::optional<toml_entry::names> texts_of(const toml::node& value) {
  const auto* items = value.as_array();
  if (items == nullptr)
    return std::nullopt;
  auto result = toml_entry::names{};
  for (const auto& item : *items) {
    if (!item.is_string())
      return std::nullopt;
    result.push_back(item.as_string()->get());
  }
  return result;
}

std::optional<std::string> joined_texts_of(const toml::node& value) {
  const auto items = texts_of(value);
  if (!items)
    return std::nullopt;
  auto result = std::string{};
  for (const auto& item : *items)
    result.append(result.empty() ? "" : ",").append(item);
  return result;
}

} // namespace

toml_place toml_entry::place() const { return place_of(value_->source()); }

std::string_view toml_entry::source() const {
  const auto begin = file_->offset_of(value_->source().begin);
  return file_->text.substr(begin, file_->offset_of(value_->source().end) - begin);
}

toml_place toml_entry::content_place() const {
  const auto at = place();
  auto rest = source();
  if (!rest.starts_with(R"(""")") && !rest.starts_with("'''"))
    return {at.line, at.column + 1};
  // A line break directly after three quotes does not belong to the content.
  rest.remove_prefix(3);
  if (rest.starts_with('\n') || rest.starts_with("\r\n"))
    return {at.line + 1, 1};
  return {at.line, at.column + 3};
}

std::string toml_entry::origin() const { return place_text(file_->report, key_place_); }

std::string toml_entry::text() const {
  return exactly<std::string>(*this, *value_, key_kind::text);
}

bool toml_entry::truth() const { return exactly<bool>(*this, *value_, key_kind::truth); }

std::int64_t toml_entry::whole_number() const {
  return exactly<std::int64_t>(*this, *value_, key_kind::number);
}

std::int64_t toml_entry::whole_number(std::int64_t low, std::int64_t high) const {
  const auto result = value_->value_exact<std::int64_t>();
  if (!result || *result < low || *result > high)
    reject(fmt::format("{} must be a whole number from {} to {}", key_, low, high));
  return *result;
}

toml_entry::names toml_entry::texts() const {
  auto result = texts_of(*value_);
  if (!result)
    reject_kind(*this, key_, key_kind::list);
  if (result->empty())
    reject(fmt::format("{} must be a list of at least one string", key_));
  return std::move(*result);
}

std::optional<std::string> toml_entry::as_setting(key_kind kind) const {
  switch (kind) {
    case key_kind::text:
    case key_kind::time:
    case key_kind::bytes:
      return value_->value_exact<std::string>();
    case key_kind::ratio:
      if (const auto x = value_->value_exact<double>())
        return to_text(*x);
      [[fallthrough]];
    case key_kind::number:
      if (const auto x = value_->value_exact<std::int64_t>())
        return to_text(*x);
      return std::nullopt;
    case key_kind::truth:
      if (const auto x = value_->value_exact<bool>())
        return *x ? "true" : "false";
      return std::nullopt;
    case key_kind::list:
      return joined_texts_of(*value_);
  }
  return std::nullopt;
}

std::string toml_entry::setting(key_kind kind, std::string_view name) const {
  if (auto result = as_setting(kind))
    return std::move(*result);
  reject_kind(*this, name, kind);
}

std::string toml_entry::json() const {
  using flags = toml::format_flags;
  auto out = std::ostringstream{};
  out << toml::json_formatter{
    table_of(*this, *value_), flags::quote_infinities_and_nans
                                | flags::allow_unicode_strings
                                | flags::terse_key_value_pairs};
  auto result = out.str();
  std::erase(result, '\n'); // Those within texts are escaped.
  return result;
}

bool toml_entry::is_table() const { return value_->is_table(); }
bool toml_entry::is_list() const { return value_->is_array(); }
bool toml_entry::is_text() const { return value_->is_string(); }

std::vector<toml_entry> toml_entry::entries() const {
  auto result = std::vector<toml_entry>{};
  for (const auto& [name, value] : table_of(*this, *value_))
    result.push_back({*file_, value, name.str(), place_of(name.source())});
  return result;
}

std::vector<toml_entry> toml_entry::elements() const {
  const auto* items = value_->as_array();
  if (items == nullptr)
    reject(fmt::format("{0} must be written as [[{0}]]", key_));
  auto result = std::vector<toml_entry>{};
  for (const auto& item : *items)
    result.push_back({*file_, item, key_, key_place_});
  return result;
}

std::optional<toml_entry> toml_entry::find(std::string_view name) const {
  const auto& table = table_of(*this, *value_);
  const auto found = table.find(name);
  if (found == table.end())
    return std::nullopt;
  return toml_entry{
    *file_, found->second, found->first.str(), place_of(found->first.source())};
}

toml_entry toml_entry::need(std::string_view name) const {
  if (const auto result = find(name))
    return *result;
  reject(fmt::format("{} is missing", name));
}

std::vector<toml_entry> toml_entry::tables(std::string_view name) const {
  const auto found = find(name);
  if (!found)
    return {};
  if (found->is_table())
    return {*found};
  if (!found->value_->is_array_of_tables())
    found->reject(fmt::format("{0} must be a table: [{0}]", name));
  return found->elements();
}

std::vector<toml_entry>
toml_entry::only_tables(std::string_view name, std::string_view sentence) const {
  for (const auto& x : entries())
    if (x.key_ != name || !x.value_->is_array_of_tables())
      x.reject_key(sentence);
  return tables(name);
}

std::optional<toml_entry> toml_entry::find_unknown(const names& known) const {
  for (const auto& x : entries())
    if (std::ranges::find(known, x.key_) == known.end())
      return x;
  return std::nullopt;
}

void toml_entry::allow_only(const names& known) const {
  if (const auto x = find_unknown(known))
    x->reject_key(unknown_key(x->key_, known));
}

void toml_entry::reject(std::string_view sentence) const {
  throw toml_mistake{mistake_at(file_->report, place(), sentence)};
}

void toml_entry::reject_key(std::string_view sentence) const {
  throw toml_mistake{mistake_at(file_->report, key_place_, sentence)};
}

void toml_entry::reject_content(const error& why) const {
  const auto& report = file_->report;
  throw toml_mistake{
    fail(report.code, fmt::format("{}:{}", report.path, sentence_of(why)))};
}

void toml_entry::check(
  std::string_view name, bool good, std::string_view sentence) const {
  if (!good)
    find(name).value_or(*this).reject(fmt::format("{} {}", name, sentence));
}

error read_toml(
  std::string_view text, const toml_report& report, const toml_entry::reader& read) {
  if (auto failure = check_encoding(text, report))
    return failure;
  auto place = toml_place{};
  if (const auto why = check_toml(text, place.line, {.bytes_max = std::size_t{64} << 20}))
    return mistake_at(report, place, sentence_of(why));
  try {
    const auto root = toml::parse(text);
    const auto in = toml_entry::file{text, report};
    read(toml_entry{in, root, {}, {}});
    return {};
  } catch (const toml_mistake& x) {
    return x.why;
  } catch (const toml::parse_error& x) {
    auto sentence = std::string{x.description()};
    if (has_substring(sentence, "unknown escape sequence"))
      sentence += "; a string with backslashes needs single quotes";
    else if (has_substring(sentence, "decimal integer: expected digit"))
      sentence += "; a size or a time needs quotes, as in \"10 MiB\"";
    return mistake_at(report, place_of(x.source()), sentence);
  }
}

std::string normalised_text(std::string_view text) {
  auto result = std::string{};
  for (auto rest = without_byte_order_mark(text); !rest.empty(); rest.remove_prefix(1))
    if (!rest.starts_with("\r\n"))
      result += rest.front();
  return result;
}

expected<std::string> checked_text(std::string_view text, const toml_report& report) {
  if (auto failure = check_encoding(text, report))
    return failure;
  return normalised_text(text);
}

std::string unknown_key(
  std::string_view key, const toml_entry::names& known, std::string_view quote) {
  const auto guess = nearest(key, known);
  const auto hint = guess.empty() ? fmt::format("use one of {}", fmt::join(known, ", "))
                                  : fmt::format("did you mean {0}{1}{0}?", quote, guess);
  return fmt::format("unknown key {0}{1}{0}; {2}", quote, key, hint);
}

} // namespace troupe
